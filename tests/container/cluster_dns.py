"""cluster_dns.py ADDRESS: the DNS server of `kubernetes_cluster.sh`, which runs it in the cluster's state directory.

It serves the A records of Services, and of the pods behind headless ones, from a view that is about a second old.
"""

import http.client
import json
import socket
import ssl
import struct
import sys
import threading
import time
from pathlib import Path
from typing import Any

HEADER_BYTES = 12
TYPE_A = b"\0\1"
NO_ERROR, NO_SUCH_NAME = 0x8580, 0x8583
TTL_SECONDS = 30


class Records:
    """`addresses` is replaced as a whole, so another thread may read it."""

    def __init__(self, address: str) -> None:
        self.addresses: dict[str, list[str]] = {}
        self._token = Path("tokens.csv").read_text().split(",")[0]
        context = ssl.create_default_context(cafile="api.crt")
        self._api = http.client.HTTPSConnection(address, 6443, context=context, timeout=10)

    def follow(self) -> None:
        while True:
            try:
                self.addresses = self._read()
            except (OSError, http.client.HTTPException, KeyError, ValueError) as error:
                print(repr(error), flush=True)
                self._api.close()
            time.sleep(1)

    def _list(self, path: str) -> Any:
        self._api.request("GET", path, headers={"Authorization": f"Bearer {self._token}"})
        return json.load(self._api.getresponse())["items"]

    def _read(self) -> dict[str, list[str]]:
        found = {
            f"{x['metadata']['name']}.{x['metadata']['namespace']}.svc.cluster.local": [x["spec"]["clusterIP"]]
            for x in self._list("/api/v1/services")
        }
        headless = {name for name, addresses in found.items() if addresses == ["None"]}
        found |= {name: [] for name in headless}
        for part in self._list("/apis/discovery.k8s.io/v1/endpointslices"):
            metadata = part["metadata"]
            name = f"{metadata['labels']['kubernetes.io/service-name']}.{metadata['namespace']}.svc.cluster.local"
            for endpoint in part.get("endpoints") or []:
                if name in headless and endpoint["conditions"].get("ready"):
                    found[name] += endpoint["addresses"]
                    found[f"{endpoint.get('hostname')}.{name}"] = endpoint["addresses"]
        return found


def response_to(query: bytes, records: Records) -> bytes:
    end, labels = HEADER_BYTES, []
    while size := query[end]:
        labels.append(query[end + 1 : end + 1 + size].decode().lower())
        end += 1 + size
    found = records.addresses.get(".".join(labels))
    addresses = found if found and query[end + 1 : end + 3] == TYPE_A else []
    header = query[:2] + struct.pack(">5H", NO_ERROR if found else NO_SUCH_NAME, 1, len(addresses), 0, 0)
    record = struct.pack(">3HIH", 0xC000 | HEADER_BYTES, 1, 1, TTL_SECONDS, 4)  # its name points to the question
    return header + query[HEADER_BYTES : end + 5] + b"".join(record + socket.inet_aton(x) for x in addresses)


def serve(address: str) -> None:
    records = Records(address)
    threading.Thread(target=records.follow, daemon=True).start()
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as server:
        server.bind((address, 53))
        while True:
            query, client = server.recvfrom(2048)
            server.sendto(response_to(query, records), client)


if __name__ == "__main__":
    serve(sys.argv[1])
