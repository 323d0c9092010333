#!/usr/bin/env python3
"""Large notifications, sent to mocks that enforce the limits of each service.
Usage: service_limits_test.py OVERWATCH [TEST...]"""

import json
import random
import shutil
import socket
import ssl
import subprocess
import unittest
import uuid
from collections.abc import Callable
from typing import Any
from urllib.parse import parse_qs

from checks_test import listen
from home_node import Node, wait_for
from monitoring_test import configure, request
from receivers_test import JSON, ROOT

AT_ONCE = "group-wait = 0s, group-interval = 0s"


def form_field(body: bytes, name: str) -> str:
    return parse_qs(body.decode())[name][0]


def fits_ntfy(body: bytes) -> bool:
    return len(body) < 8192 and len(json.loads(body)["message"].encode()) < 4096


def fits_slack(body: bytes) -> bool:
    header, section = (x["text"]["text"] for x in json.loads(body)["blocks"])
    return 0 < len(header) <= 150 and 0 < len(section) <= 3000


def fits_discord(body: bytes) -> bool:
    [embed] = json.loads(body)["embeds"]
    return len(embed["title"]) <= 256 and len(embed["description"]) <= 4096


def fits_opsgenie(body: bytes) -> bool:
    alert = json.loads(body)
    return len(alert["message"]) <= 130 and len(alert["description"]) <= 15000


# By a word of the request line or the host: whether the service accepts a body, and its confirmation.
SERVICES: dict[str, tuple[Callable[[bytes], bool], int, str]] = {
    "ntfy": (fits_ntfy, 200, '{"id": "1"}'),
    "slack": (fits_slack, 200, "ok"),
    "discord": (fits_discord, 200, '{"id": "1"}'),
    "teams": (lambda x: len(x) <= 28000, 202, ""),
    "telegram": (lambda x: len(json.loads(x)["text"].encode("utf-16-le")) <= 2 * 4096, 200, '{"ok": true}'),
    "pagerduty": (lambda x: len(json.loads(x)["payload"]["summary"]) <= 1024, 202, "{}"),
    "opsgenie": (fits_opsgenie, 202, "{}"),
    "pushover": (lambda x: len(form_field(x, "title")) <= 250 and len(form_field(x, "message")) <= 1024, 200, "{}"),
    "twilio": (lambda x: len(form_field(x, "Body")) <= 1600, 201, "{}"),
    "pushbullet": (lambda x: bool(json.loads(x)["body"]), 200, "{}"),  # no limit is known
}
APPRISE_URLS = {
    "pagerduty": "pagerduty://routingkey@apikey",
    "opsgenie": "opsgenie://apikey",
    "pushover": "pover://user@token",
    "twilio": f"twilio://AC{'a' * 32}:{'b' * 32}@15550000001/15550000002",
    "pushbullet": "pbul://token",
}


class ServiceLimitTest(unittest.TestCase):
    def setUp(self) -> None:
        self.node = Node(self)
        pem = self.node.home / "mock.pem"
        key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-keyout", pem]
        subprocess.run(
            ["openssl", "req", "-x509", *key, "-subj", "/CN=x", "-out", pem], check=True, capture_output=True
        )
        self.tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self.tls.load_cert_chain(pem)
        self.accepted: list[tuple[str, bytes]] = []
        self.url = "http://" + listen(self, self.respond)
        self.node.environment |= {"https_proxy": self.url, "no_proxy": "127.0.0.1"}

    def respond(self, peer: socket.socket, host: str = "") -> None:
        """As the proxy of Apprise, it forwards nothing and plays the service itself."""
        stream = peer.makefile("rb")
        head = list(iter(lambda: stream.readline().decode().strip().lower(), ""))
        if head[0].startswith("connect "):
            peer.sendall(b"HTTP/1.1 200 OK\r\n\r\n")
            with self.tls.wrap_socket(peer, server_side=True) as secured:
                self.respond(secured, head[0])
            return
        body = stream.read(next(int(x.split(":")[1]) for x in head if x.startswith("content-length:")))
        name = next(x for x in SERVICES if x in host + head[0])
        fits, status, text = SERVICES[name]
        if fits(body):
            self.accepted.append((name, body))
        else:
            status, text = 400, "too long"
        peer.sendall(f"HTTP/1.1 {status} X\r\nContent-Length: {len(text)}\r\nConnection: close\r\n\r\n{text}".encode())

    def start(self, receivers: dict[str, str]) -> None:
        lines = (f'{name} {{ {text}, monitors = ["orders"], {AT_ONCE} }}' for name, text in receivers.items())
        configure(self.node, "receivers {\n" + "\n".join(lines) + "\n}")
        self.node.start()

    def start_with_apprise(self, *names: str) -> None:
        if not shutil.which("apprise"):
            self.skipTest("apprise is not installed")
        self.start({x: f'kind = "apprise", url = "{APPRISE_URLS[x]}?verify=no&overflow=upstream"' for x in names})

    def send_outages(self, receivers: list[str], counts: list[int], chance: random.Random) -> None:
        for count in counts:
            letters = chance.choice(['"\\', "a <&*_@", "é🔥x"]) if count < 1000 else '"\\<'

            def text(length: int, letters: str = letters) -> str:
                return "".join(chance.choices(letters, k=length))

            alerts = [
                {
                    "id": str(uuid.UUID(int=chance.getrandbits(128))),
                    "resource_type": "heartbeat",
                    "severity": "critical",
                }
                | {"resource_id": text(250), "message": text(600), "description": text(1000), "output": text(1500)}
                for _ in range(min(count, 100))
            ]
            for receiver in receivers:
                payload = {"receiver": receiver, "group": "cluster", "alerts": alerts, "left_out": count - len(alerts)}
                task = {"name": "outage", "task_type": "notification", "payload": payload, "retry": {"max_attempts": 1}}
                body = json.dumps(task, ensure_ascii=False).encode()
                ended = self.wait_for_task(request(self.node, "POST", ROOT + "/tasks", body, JSON)[1]["id"])
                self.assertEqual(ended["status"], "completed", f"{receiver}, {count} alerts: {ended['error']}")
        self.assertEqual(len(self.accepted), len(receivers) * len(counts))

    def wait_for_task(self, task: str) -> Any:
        path = f"{ROOT}/tasks/{task}"
        wait_for(lambda: request(self.node, "GET", path)[1]["status"] in ("completed", "failed"))
        return request(self.node, "GET", path)[1]

    def test_each_kind_accepts_1_to_1000_alerts(self) -> None:
        kinds = {x: f'kind = "{x}", url = "{self.url}/{x}/topic"' for x in SERVICES if x not in APPRISE_URLS}
        kinds["telegram"] += ', token = "1:a", to = ["-100"]'
        self.start(kinds)
        chance = random.Random(92)
        self.send_outages(list(kinds), [1, 1, 1, 2, chance.randrange(3, 100), 1000], chance)

    def test_each_default_scheme_of_apprise_accepts_1_to_1000_alerts(self) -> None:
        self.start_with_apprise(*APPRISE_URLS)
        self.send_outages(list(APPRISE_URLS), [1, 1000], random.Random(92))

    def test_a_recovery_opens_no_incident(self) -> None:
        self.start_with_apprise("pagerduty", "opsgenie")

        def push(accepted: list[str], **values: int) -> None:
            readings = (f"{name}={value}" for name, value in values.items())
            limits = (f"--critical={name}=10" for name in values)
            self.node.run("monitors", "push", "orders", *readings, *limits, code=None)
            path = ROOT + "/alerts?resource_id=orders&state=open,resolved"

            def states() -> list[str]:
                alerts = (
                    request(self.node, "GET", f"{ROOT}/alerts/{x['id']}")[1]
                    for x in request(self.node, "GET", path)[1]["alerts"]
                )
                return sorted(y["accepted"] for x in alerts for y in x["deliveries"] if y["state"] == "delivered")

            wait_for(lambda: states() == sorted(accepted * 2))

        push(["critical", "critical"], waiting=20, late=20)
        incidents = len(self.accepted)
        push(["critical", "resolved"], waiting=1)
        push(["resolved", "resolved"], late=1)
        self.assertEqual(len(self.accepted), incidents)


if __name__ == "__main__":
    unittest.main()
