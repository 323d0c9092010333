#!/usr/bin/env python3
"""local_accounts_test.py OVERWATCH: which accounts of the machine need a key. Needs root, for a mount namespace."""

import http.client
import json
import os
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

BINARY = os.environ["OVERWATCH_BINARY"] = sys.argv.pop(1)
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "clients" / "python"))

from support import WAIT, LocalNode, TestCase, eventually

USERS = {"root": 0, "service": 20001, "ann": 20002, "web": 20003, "jobs": 20004, "helper": 20005}
NAMELESS = 20006
SERVICE_GROUP = 20001
NOOP = {"name": "n", "task_type": "noop"}

# The node sees the test's user database.
LAUNCHER = """#!/bin/sh
exec unshare --mount sh -ec '
  mount --bind {home}/passwd /etc/passwd; mount --bind {home}/group /etc/group
  exec setpriv --reuid {user} --regid {group} --clear-groups {wrapper} {home}/overwatch "$@"' launcher "$@"
"""


class LocalAccountsTest(TestCase):
    def start(self, *arguments: str, user: str = "service", config: str = "", wrapper: str = "") -> None:
        self.home = Path(self.enter(tempfile.TemporaryDirectory(dir="/var/tmp")))
        self.home.chmod(0o777)
        subprocess.run(["install", BINARY, self.home / "overwatch"], check=True)
        groups = {**USERS, "helper": SERVICE_GROUP}
        self.write("passwd", "".join(f"{x}:x:{USERS[x]}:{groups[x]}::/:/bin/sh\n" for x in USERS))
        self.set_members("ann")
        self.write("node.conf", config)
        self.write("launcher", LAUNCHER.format(home=self.home, user=USERS[user], group=groups[user], wrapper=wrapper))
        arguments += (f"--config-file={self.home}/node.conf", f"--node-config-dir={self.home}/conf.d")
        (self.home / "conf.d").mkdir(0o755)
        self.node = self.enter(LocalNode(*arguments, binary=self.home / "launcher", data_dir=self.home / "data"))
        self.port = int(self.node.url.rpartition(":")[2])

    def write(self, name: str, text: str) -> None:
        (self.home / name).write_text(text)
        (self.home / name).chmod(0o755)

    def set_members(self, *names: str) -> None:
        self.write("group", f"root:x:0:\nservice:x:{SERVICE_GROUP}:{','.join(names)}\n")

    def connect(self, user: str | int, device: bytes = b"") -> http.client.HTTPConnection:
        """A socket belongs to the user who has created it."""
        os.seteuid(USERS[user] if isinstance(user, str) else user)
        try:
            own = self.enter(socket.socket())
        finally:
            os.seteuid(0)
        own.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, device)
        own.settimeout(WAIT)
        own.connect(("127.0.0.1", self.port))
        connection = http.client.HTTPConnection("127.0.0.1", self.port)
        connection.sock, connection.auto_open = own, 0
        return connection

    def ask(self, who: Any, path: str, body: object = None, **headers: str) -> tuple[int, Any]:
        """`who` is a user or a connection. A request with a body is a POST."""
        connection = who if isinstance(who, http.client.HTTPConnection) else self.connect(who)
        method, text = ("GET", None) if body is None else ("POST", json.dumps(body))
        connection.request(method, "/api/overwatch" + path, text, headers)
        response = connection.getresponse()
        return response.status, json.load(response)

    def rights(self, user: str | int, **headers: str) -> list[int]:
        """The statuses of a read, of a submit, which takes the fast path, and of an admin's request."""
        requests = (("/tasks",), ("/tasks", NOOP), ("/access",))
        return [self.ask(user, *request, **headers)[0] for request in requests]

    def test_only_root_the_nodes_user_and_its_group_are_trusted(self) -> None:
        self.start()
        for user in "root", "service", "ann", "helper":
            self.assertEqual(self.rights(user), [200, 200, 200], user)
        for other in "web", NAMELESS:
            self.assertEqual(self.rights(other), [401, 401, 401], other)
            self.assertEqual(self.ask(other, "/health/ready")[0], 200)
        self.assertEqual(self.ask("web", "/access/keys", {"name": "web", "role": "admin"})[0], 401)

    def test_a_group_that_is_not_named_after_the_nodes_user_is_not_trusted(self) -> None:
        self.start(user="helper")
        for user, status in ("helper", 200), ("service", 401), ("ann", 401):
            self.assertEqual(self.rights(user), [status] * 3, user)
        self.assertNotIn("usermod", str(self.ask("web", "/tasks")))

    def test_the_overflow_id_of_a_user_namespace_is_not_trusted(self) -> None:
        for own_id, own_status in (1000, 200), (65534, 401):
            self.start("--http-trusted-users=65534", wrapper=f"unshare --map-user={own_id} --map-group={own_id}")
            self.assertEqual(self.rights("service"), [own_status] * 3)
            self.assertEqual(self.rights("web"), [401] * 3)
            self.assertIn("under another id", str(self.ask("web", "/tasks")))

    def test_both_fixes_of_the_error_work(self) -> None:
        self.start()
        command = [self.home / "overwatch", "--url", self.node.url, "list-tasks"]
        refused = subprocess.run(command, user=USERS["web"], env={}, capture_output=True, text=True, check=False)
        self.assertRegex(refused.stderr, "`sudo usermod -aG service web`.*`overwatch access create NAME")
        self.assertIn(f"{NAMELESS} is not trusted. Add it to http.trusted-users", str(self.ask(NAMELESS, "/tasks")))
        key = self.ask("root", "/access/keys", {"name": "web", "role": "operator"})[1]["secret"]
        self.assertEqual(self.rights("web", Authorization=f"Bearer {key}"), [200, 200, 403])
        self.set_members("web")
        self.assertEqual(self.rights("web"), [200, 200, 200])

    def test_leaving_the_group_also_ends_the_rights_of_an_open_connection(self) -> None:
        self.start()
        connection = self.connect("ann")
        self.assertEqual(self.ask(connection, "/tasks", NOOP)[0], 200)
        self.set_members()
        eventually(lambda: self.ask(connection, "/tasks", NOOP)[0] == 401)

    def test_the_setting_lists_further_users(self) -> None:
        self.start(f"--http-trusted-users=web,{NAMELESS}", "--http-loopback-role=operator")
        for user in "web", NAMELESS, "ann":
            self.assertEqual(self.rights(user), [200, 200, 403], user)
        self.assertEqual(self.rights("jobs"), [401, 401, 401])

    def test_the_setting_trusts_all(self) -> None:
        self.start(config='http { trusted-users = ["*"] }')
        self.assertEqual(self.rights(NAMELESS), [200, 200, 200])

    def test_other_accounts_count_as_remote_in_an_open_cluster(self) -> None:
        self.start("--cluster-access=open")
        self.assertEqual(self.rights("web"), [200, 200, 200])
        subprocess.run([BINARY, "--url", self.node.url, "access", "close"], check=True, capture_output=True)
        eventually(lambda: self.rights("web") == [401, 401, 401])

    def test_the_user_of_a_command_is_operator_even_if_it_is_listed(self) -> None:
        commands = "".join(f'{x} {{ argv = ["/bin/true"], user = "{x}" }}\n' for x in ("jobs", "ann"))
        self.start("--http-trusted-users=ann", user="root", config=f"commands {{ {commands} }}")
        for user in "jobs", "ann":
            self.assertEqual(self.rights(user), [200, 200, 403], user)
        self.assertEqual(self.rights("web"), [401, 401, 401])

    def test_a_socket_that_the_kernels_lookup_misses_is_found_in_proc(self) -> None:
        self.start()
        for user, status in ("ann", 200), ("web", 401):
            self.assertEqual(self.ask(self.connect(user, device=b"lo"), "/tasks", NOOP)[0], status, user)


if __name__ == "__main__":
    if subprocess.run(["unshare", "--mount", "true"], check=False).returncode != 0 or os.geteuid() != 0:
        print("skipped: needs root and mount namespaces")
        sys.exit(77)
    unittest.main()
