#!/usr/bin/env python3
"""membership_test.py OVERWATCH: silent TLS peers, unusable keys, and stopped, removed and restored nodes."""

import contextlib
import os
import re
import select
import shutil
import socket
import subprocess
import sys
import unittest
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

BINARY = os.environ["OVERWATCH_BINARY"] = sys.argv.pop(1)
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "clients" / "python"))

from support import WAIT, LocalNode, TestCase, eventually, overwatch  # noqa: E402

TLS_RECORD_HEADER = b"\x16\x03\x01\x3f\x00"  # announces 16,128 bytes of a handshake


def call(url: str, *request: Any) -> Any:
    return overwatch.Client(url, timeout=WAIT).request(*request)


def run(*arguments: object) -> subprocess.CompletedProcess[str]:
    return subprocess.run([BINARY, *map(str, arguments)], capture_output=True, text=True, timeout=WAIT, check=False)


def nodes_of(url: str) -> dict[str, Any]:
    return {x["name"]: x for x in call(url, "GET", "/cluster")["nodes"]}


def resources_of(url: str) -> dict[str, Any]:
    return {x["node"]: x for x in call(url, "GET", "/resources")["nodes"]}


def open_alerts(url: str, resource_type: str) -> list[Any]:
    return [x for x in call(url, "GET", "/alerts")["alerts"] if x["resource_type"] == resource_type]


def doctor(url: str) -> str:
    return " ".join(run("--url", url, "doctor").stdout.split())


def voters(url: str) -> list[str]:
    return sorted(x["node"] for x in call(url, "GET", "/cluster")["partitions"][0]["members"] if x["role"] == "voter")


def read_calls(process: str) -> int:
    return int(re.findall(r"syscr: (\d+)", Path(f"/proc/{process}/io").read_text())[0])


def is_closed(connection: socket.socket) -> bool:
    events = select.poll()
    events.register(connection, select.POLLRDHUP)
    return bool(events.poll(0))


class MembershipTest(TestCase):
    def setUp(self) -> None:
        self.data = self.directory()
        self.peers = {name: self.reserve_address() for name in "abc"}

    def succeed(self, *arguments: object) -> None:
        result = run(*arguments)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)

    def options(self, name: str) -> list[str]:
        members = ",".join(f"{x}={address}" for x, address in self.peers.items())
        own = [f"--name={name}", f"--caf={self.peers[name]}", f"--data-dir={self.data / name}"]
        return [*own, f"--cluster-nodes={members}", f"--backup-roots={self.data}"]

    def start_cluster(self) -> list[LocalNode]:
        nodes = [LocalNode(*self.options(name)) for name in self.peers]
        for node in nodes:
            self.addCleanup(node.stop)
        with ThreadPoolExecutor() as pool:
            list(pool.map(LocalNode.start, nodes))
        eventually(lambda: all(voters(node.url) == list(self.peers) for node in nodes))
        return nodes

    def start_unready(self, name: str, *options: str) -> str:
        """Returns the URL of a node that responds, but need not be ready."""
        address = self.reserve_address()
        command = [BINARY, "start", *self.options(name), f"--http={address}", *options]
        process = self.enter(subprocess.Popen(command, stderr=subprocess.DEVNULL))
        self.addCleanup(process.kill)

        def responds() -> Any:
            with contextlib.suppress(OSError):
                return urllib.request.urlopen(f"http://{address}/api/overwatch/cluster", timeout=WAIT).read()

        eventually(responds)
        return f"http://{address}"

    def connect(self, name: str) -> Any:
        host, port = self.peers[name].split(":")
        return self.enter(socket.create_connection((host, int(port))))

    def test_a_node_that_dials_a_stopped_peer_still_closes_its_store(self) -> None:
        """Closing writes the first SST files. A process that has to force its exit leaves none."""
        for name, node in zip(self.peers, self.start_cluster(), strict=True):
            if name != "a":
                eventually(lambda url=node.url: "refused" in str(nodes_of(url)["a"]["problem"]))
            self.assertEqual(list((self.data / name).glob("rocks/*.sst")), [], name)
            self.succeed("stop", f"--data-dir={self.data / name}")
            self.assertNotEqual(list((self.data / name).glob("rocks/*.sst")), [], name)

    def test_unfinished_tls_handshakes_cause_no_work_and_end(self) -> None:
        ca = self.data / "ca"
        self.succeed("cluster", "init-ca", ca)
        self.succeed("cluster", "issue", ca, "a")
        frozen = self.enter(socket.create_server(("127.0.0.1", 0)))  # the kernel accepts, and nothing responds
        self.peers["b"] = f"127.0.0.1:{frozen.getsockname()[1]}"
        files = {"ca": "ca.crt", "certificate": "a.crt", "key": "a.key"}
        url = self.start_unready("a", *(f"--cluster-{option}={ca / file}" for option, file in files.items()))
        process = (self.data / "a" / "node.pid").read_text().strip()
        before = read_calls(process)
        idle, trickling = self.connect("a"), self.connect("a")
        trickling.sendall(TLS_RECORD_HEADER)

        def both_are_closed() -> bool:
            with contextlib.suppress(OSError):
                trickling.send(b"\0")
            return is_closed(idle) and is_closed(trickling)

        eventually(both_are_closed, 0.2)
        self.assertLess(read_calls(process) - before, 10_000, "a busy loop reads hundreds of thousands of times")
        problem = eventually(lambda: nodes_of(url)["b"]["problem"])
        self.assertIn("handshake timed out", problem)
        self.assertNotIn("certificate", problem)

    def test_a_key_that_cannot_be_loaded_only_refuses_connections(self) -> None:
        ca = self.data / "ca"
        self.succeed("cluster", "init-ca", ca)
        del self.peers["c"]
        nodes = []
        for name in self.peers:
            self.succeed("cluster", "issue", ca, name)
            files = {"ca": "ca.crt", "certificate": f"{name}.crt", "key": f"{name}.key"}
            nodes.append(LocalNode(*self.options(name), *(f"--cluster-{x}={ca / file}" for x, file in files.items())))
            self.addCleanup(nodes[-1].stop)
        with ThreadPoolExecutor() as pool:
            list(pool.map(LocalNode.start, nodes))
        a, b = nodes
        eventually(lambda: voters(a.url) == ["a", "b"])
        call(a.url, "PUT", "/monitors/node", {"interval": "1s"})
        key = (ca / "a.key").read_text()
        (ca / "a.key").write_text((ca / "b.key").read_text())

        refused = self.connect("a")
        eventually(lambda: is_closed(refused))
        alert = eventually(lambda: open_alerts(b.url, "node"))[0]
        self.assertEqual((alert["metric"], alert["severity"]), ("cluster_key_unusable", "degraded"))
        self.assertEqual(nodes_of(a.url)["b"]["status"], "up", "the established connection is unaffected")

        (ca / "a.key").write_text(key)
        eventually(lambda: not open_alerts(b.url, "node"))
        b.stop()
        b.start()
        eventually(lambda: nodes_of(a.url)["b"]["status"] == "up")

    def test_a_home_that_is_no_member_has_an_alert_until_it_joins(self) -> None:
        monitor = {"kind": "file", "target": str(self.data / "flag"), "interval": "1s"}
        (self.data / "flag").touch()
        b = LocalNode("--name=b", f"--data-dir={self.data / 'b'}")
        with b:
            call(b.url, "PUT", "/monitors/flag", monitor)
        nodes = self.start_cluster()  # b is no longer a single server, so no other name may inherit its monitor
        eventually(lambda: len(call(nodes[1].url, "GET", "/monitors/system")["resources"]) == len(nodes))
        backup = self.data / "backup"
        self.succeed("--url", nodes[0].url, "backup", "create", "--node", "--on", "a", "--destination", backup)
        for node, name in zip(nodes, self.peers, strict=True):
            node.stop()
            shutil.rmtree(self.data / name)
        self.succeed("restore", "--from", backup, "--data-dir", self.data / "a", "--new-cluster")
        url = self.start_unready("a")
        eventually(lambda: run("--url", url, "status", "--ready").returncode == 0)
        self.assertEqual([x["resource_id"] for x in eventually(lambda: open_alerts(url, "home"))], ["b"])

        self.start_unready("b")
        eventually(lambda: not open_alerts(url, "home"))
        eventually(lambda: call(url, "GET", "/monitors/flag")["status"] == "healthy")
        self.assertEqual(call(url, "GET", "/monitors/flag")["home"], "b")

    def test_a_removed_node_is_forgotten_and_returns_without_its_drain(self) -> None:
        a, b, c = self.start_cluster()
        for step in "drain", "remove":
            self.succeed("--url", a.url, "cluster", step, "c")
        eventually(lambda: voters(a.url) == voters(b.url) == ["a", "b"])
        eventually(lambda: "this node was removed" in doctor(c.url))
        self.assertNotRegex(doctor(c.url), "cluster remove|store recover")
        eventually(lambda: "c" not in resources_of(a.url))
        c.stop()
        for node in a, b:
            eventually(lambda url=node.url: list(nodes_of(url)) == ["a", "b"])
            self.assertEqual(call(node.url, "GET", "/cluster")["removed"], ["c"])
            self.assertIn("all 2 nodes are up", run("--url", node.url, "doctor").stdout)
            with urllib.request.urlopen(f"{node.url}/metrics", timeout=WAIT) as response:
                self.assertNotIn('node="c"', response.read().decode())

        shutil.rmtree(self.data / "c")
        self.succeed("--url", b.url, "cluster", "add", "c", self.peers["c"])
        self.assertNotIn("c", resources_of(a.url), "its capacity and labels must not return before it does")
        c.start()
        self.succeed("--url", a.url, "backup", "create", "--node", "--on", "c", "--destination", self.data / "by-c")

        self.succeed("--url", a.url, "cluster", "drain", "c")
        self.succeed("--url", a.url, "cluster", "add", "c", self.peers["c"])
        self.assertTrue(nodes_of(a.url)["c"]["draining"], "adding a member again must not resume it")

        self.succeed("--url", a.url, "cluster", "add", "mistyped", self.reserve_address())
        eventually(lambda: all("mistyped" in nodes_of(node.url) for node in (a, b, c)))
        self.succeed("--url", a.url, "cluster", "remove", "mistyped")
        eventually(lambda: all("mistyped" not in nodes_of(node.url) for node in (a, b, c)))

    def test_a_restored_node_is_not_ready_beside_the_old_cluster(self) -> None:
        a, b, c = self.start_cluster()
        backup = self.data / "backup"
        self.succeed("--url", a.url, "backup", "create", "--node", "--destination", backup)
        a.stop()
        shutil.rmtree(self.data / "a")
        self.succeed("restore", "--from", backup, "--data-dir", self.data / "a", "--new-cluster")
        url = self.start_unready("a")

        def names_the_old_nodes() -> bool:
            result = run("--url", url, "status", "--ready")
            self.assertNotEqual(result.returncode, 0)
            return "b, c to leave another cluster" in result.stdout + result.stderr

        eventually(names_the_old_nodes)
        advice = doctor(url)
        self.assertIn("with empty data directories", advice)
        self.assertNotIn("cluster remove", advice)

        b.stop()
        shutil.rmtree(self.data / "b")
        empty = self.start_unready("b")
        eventually(lambda: "different clusters" in str(call(empty, "GET", "/cluster")["waiting_for"]))
        c.stop()
        shutil.rmtree(self.data / "c")
        c.start()
        eventually(lambda: run("--url", url, "status", "--ready").returncode == 0)
        self.assertEqual(len({call(x, "GET", "/cluster")["cluster_id"] for x in (url, empty, c.url)}), 1)


if __name__ == "__main__":
    unittest.main()
