#!/usr/bin/env python3
"""Checks of sockets, bodies and proxies, and who may define them. Usage: checks_test.py OVERWATCH [TEST...]"""

import base64
import json
import socket
import socketserver
import ssl
import subprocess
import threading
import unittest
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from home_node import Node, wait_for
from monitoring_test import alerts_of, request, serve

PROXY_PASSWORD = "planted-password"


def listen(test: unittest.TestCase, talk: Callable[[socket.socket], object], path: str = "") -> str:
    """Serves on a Unix socket, or on a loopback port whose address it returns."""

    class Handler(socketserver.BaseRequestHandler):
        def handle(self) -> None:
            with suppress(OSError):
                talk(self.request)

    server: Any = (
        socketserver.ThreadingUnixStreamServer(path, Handler)
        if path
        else socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler)
    )
    server.daemon_threads = True
    threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
    test.addCleanup(server.server_close)
    test.addCleanup(server.shutdown)
    return path or f"127.0.0.1:{server.server_address[1]}"


def pong(peer: socket.socket) -> None:
    peer.sendall(b"+PO" if peer.recv(100) == b"PING\0\r\n" else b"-ERR\r\n")
    peer.sendall(b"NG\r\n")


class CheckTest(unittest.TestCase):
    def setUp(self) -> None:
        self.node = Node(self).start()

    def call(self, method: str, path: str, body: object = None, key: str = "") -> Any:
        headers = {"Content-Type": "application/json"} | ({"Authorization": "Bearer " + key} if key else {})
        return request(
            self.node, method, "/api/overwatch/monitors" + path, None if body is None else json.dumps(body), headers
        )

    def check(self, target: str, options: dict[str, str], **fields: object) -> tuple[str, dict[str, float]]:
        """The problem, or else the status, and the values."""
        status, result = self.call("POST", "/test", {"kind": "service", "target": target, "options": options, **fields})
        self.assertEqual(status, 200, result)
        resource = result["resources"][0]
        return resource["problem"] or resource["status"], {x["name"]: x["value"] for x in resource["readings"]}

    def test_send_and_expect_work_on_every_kind_of_socket(self) -> None:
        pem = self.node.home / "server.pem"
        options = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=test", "-days", "90"]
        subprocess.run(
            ["openssl", "req", "-x509", *options, "-keyout", pem, "-out", pem], check=True, capture_output=True
        )
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(pem)

        def secure_pong(peer: socket.socket) -> None:
            with tls.wrap_socket(peer, server_side=True) as secured:
                pong(secured)

        for target, more in (
            ("tcp://" + listen(self, pong), {}),
            ("tls://" + listen(self, secure_pong), {"verify": "no"}),
            ("unix:" + listen(self, pong, f"{self.node.home}/socket"), {}),
        ):
            self.assertEqual(self.check(target, {"send": r"PING\x00\r\n", "expect": "+PONG", **more})[0], "healthy")
            self.assertIn(
                r'expected "+PONG", but received "-ERR\r\n',
                self.check(target, {"send": "x", "expect": "+PONG", **more})[0],
            )
            self.assertIn("received nothing within", self.check(target, {"expect": "+PONG", **more}, timeout=1)[0])
        endless = listen(self, lambda x: x.sendall(b"a" * 1_000_000))
        self.assertIn("in the first 64 KiB", self.check("tcp://" + endless, {"expect": "b"})[0])
        self.assertEqual(
            self.call("POST", "/test", {"kind": "service", "target": "tcp://" + endless, "options": {"send": r"\q"}})[
                0
            ],
            422,
        )

    def test_a_unix_socket_needs_a_listener(self) -> None:
        path = f"{self.node.home}/socket"
        self.assertIn("No such file", self.check("unix:" + path, {})[0])
        with socket.socket(socket.AF_UNIX) as abandoned:
            abandoned.bind(path)
            self.assertIn("no program accepts connections", self.check("unix:" + path, {})[0])

    def test_bodies_and_arrays_have_a_length(self) -> None:
        bodies = {"/list": [1, 2, 3], "/object": {"items": [], "n": 5}, "/large": "x" * 3_000_000}
        site = serve(self, lambda path, _: (200, bodies[path]))
        values = self.check(site + "/list", {"metric.entries": "."})[1]
        self.assertEqual((values["entries"], values["body_bytes"]), (3, 7))
        values = self.check(site + "/object", {"metric.items": "items", "metric.body_bytes": "n"})[1]
        self.assertEqual((values["items"], values["body_bytes"]), (0, 5))
        self.assertNotIn("body_bytes", self.check(site + "/large", {})[1])
        status, values = self.check(site + "/large", {}, thresholds={"body_bytes": {"critical": 2_000_000}})
        self.assertEqual((status, values["body_bytes"]), ("critical", 3_000_002))

    def test_a_proxy_is_used_and_never_shown(self) -> None:
        login = base64.b64encode(f"ann:{PROXY_PASSWORD}".encode())

        def answer(peer: socket.socket) -> None:
            head = peer.recv(4096)
            peer.sendall(b"HTTP/1.1 %d X\r\nContent-Length: 0\r\n\r\n" % (200 if login in head else 407))
            if head.startswith(b"CONNECT"):
                pong(peer)

        address = listen(self, answer)
        proxy = f"http://ann:{PROXY_PASSWORD}@{address}"
        broken = listen(self, lambda _: None)
        self.assertEqual(self.check("http://" + broken, {"proxy": proxy})[0], "healthy")
        self.assertEqual(
            self.check("tcp://" + broken, {"proxy": proxy, "send": r"PING\x00\r\n", "expect": "+PONG"})[0], "healthy"
        )
        self.assertIn("HTTP 407", self.check("http://" + broken, {"proxy": "http://" + address})[0])

        monitor = {"kind": "service", "target": "http://" + broken, "options": {"proxy": proxy}}
        shown: list[object] = [self.call("PUT", "/web", monitor), self.call("GET", "")]
        shown.append(self.check("http://" + address, {"proxy": f"socks5h://ann:{PROXY_PASSWORD}@{broken}"}))
        shown.append(self.call("PUT", "/web", {**monitor, "options": {"proxy": "ftp" + proxy}}))
        exported = self.node.json("export", "monitors")
        self.assertNotIn(PROXY_PASSWORD, str([shown, exported, self.node.run("access", "log").stdout]))
        self.node.apply(exported)
        self.node.run("monitors", "test", "web")

    def test_a_new_proxy_gets_no_stored_secret(self) -> None:
        address = listen(self, lambda _: None)
        for secret in (
            {"target": f"http://ann:pw@{address}/"},
            {"target": f"http://{address}/", "options": {"header.X-Key": "k"}},
        ):
            self.assertEqual(self.call("PUT", "/web", {"kind": "service", "paused": True, **secret})[0], 200)
            self.assertEqual(self.call("PUT", "/web", {"options": {"proxy": "http://" + address}})[0], 422)

    def test_only_an_admin_defines_a_check_that_uses_the_privileges_of_the_node(self) -> None:
        key = self.node.run("access", "create", "ops", "--role", "operator").stdout.strip()
        port, file = "tcp://" + listen(self, pong), f"{self.node.home}/file"
        for allowed in (
            {"kind": "file", "target": file, "options": {"mode": "600"}},
            {"kind": "service", "target": port, "options": {"expect": "a"}},
        ):
            self.assertEqual(self.call("PUT", "/own", allowed, key)[0], 200)
        for monitor in (
            {"kind": "file", "target": file, "options": {"absent-text": "a"}},
            {"kind": "file", "target": file, "options": {"sha256": "0" * 64}},
            {"kind": "service", "target": "unix:" + file},
            {"kind": "service", "target": port, "options": {"send": "AUTH hidden"}},
        ):
            self.assertEqual(self.call("PUT", "/own", monitor, key)[0], 403)
            self.assertEqual(self.call("POST", "/test", monitor, key)[0], 403)
            self.assertEqual(self.call("PUT", "/other", monitor)[0], 200)
            status, changed = self.call("PUT", "/other", {"paused": True, "options": {"failures": 2}}, key)
            self.assertEqual(status, 200)
            self.assertNotIn("hidden", str(changed))
            self.assertEqual(self.call("PUT", "/other", {"node": "elsewhere"}, key)[0], 403)

    def test_monitors_of_one_target_have_their_own_alerts(self) -> None:
        site = serve(self, lambda *_: (200, "open"))
        for name, text in (("first", "open"), ("second", "closed")):
            self.node.run(
                "monitors",
                "add",
                name,
                "--kind",
                "service",
                "--target",
                site,
                "--option",
                "text=" + text,
                "--every",
                "1s",
            )
        self.assertEqual(wait_for(lambda: alerts_of(self.node, "second"))[0]["resource_id"], site + " (second)")
        resource = wait_for(lambda: self.call("GET", "/first")[1]["resources"])[0]
        self.assertEqual((resource["resource_id"], resource["status"]), (site, "healthy"))

    def test_an_alert_ends_after_the_last_of_the_good_checks(self) -> None:
        self.node.run("monitors", "add", "queue", "--kind", "custom", "--critical", "depth=10", "--successes", "2")
        statuses = [self.node.json("monitors", "push", "queue", f"depth={x}")["status"] for x in (20, 1, 20, 1, 1)]
        self.assertEqual(statuses, ["critical"] * 4 + ["healthy"])

        file = self.node.home / "ready"
        self.node.run(
            "monitors", "add", "ready", "--kind", "file", "--target", file, "--every", "1s", "--successes", "4"
        )
        wait_for(lambda: alerts_of(self.node, "ready"))
        file.touch()
        wait_for(lambda: "recovering" in str(self.call("GET", "/ready")))
        wait_for(lambda: not alerts_of(self.node, "ready"))

    def test_a_threshold_of_an_unknown_metric_is_never_healthy(self) -> None:
        file = self.node.home / "dump"
        file.touch()
        options = "--kind=file", f"--target={file}", "--every=1s", "--critical=age=9"
        added = self.node.run("monitors", "add", "dump", *options)
        self.assertRegex(added.stderr, 'warning: .*"age".*exists, age_s, size_mb')
        definition = {"name": "disks", "kind": "disk", "thresholds": {"free": {"warning": 1}}}
        self.assertIn("free_mb", self.node.apply({"monitors": [definition]}, "--dry-run").stderr)
        monitor = wait_for(lambda: (x := self.call("GET", "/dump")[1])["resources"] and x)
        self.assertEqual((monitor["status"], monitor["resources"][0]["status"]), ("no_data", "no_data"))
        self.assertEqual(self.call("PUT", "/dump", monitor)[0], 200, "a response is a valid request")
        self.assertIn("age_s", self.node.run("monitors", "test", "dump", code=1).stdout)
        self.assertIn("monitor dump: ", self.node.run("doctor", code=None).stdout)
        self.assertEqual(alerts_of(self.node, "dump"), [])

        self.node.run("monitors", "set", "dump", "--warning=age_s=0")
        self.assertEqual([x["metric"] for x in wait_for(lambda: alerts_of(self.node, "dump"))], ["age_s"])
        self.assertEqual(self.call("GET", "/dump")[1]["status"], "degraded")

    def test_thresholds_of_metrics_that_users_name_get_no_warning(self) -> None:
        service = {"kind": "service", "target": "http://127.0.0.1:1/", "options": {"metric.depth": "queue.depth"}}
        for definition in service, {"kind": "custom"}, {"kind": "heartbeat"}:
            body = {**definition, "thresholds": {"depth": {"warning": 5}}}
            status, monitor = self.call("PUT", "/orders?dry_run=true", body)
            self.assertEqual((status, monitor.get("warnings")), (200, None), monitor)


if __name__ == "__main__":
    unittest.main()
