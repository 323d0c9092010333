#!/usr/bin/env python3
"""read_only_test.py OVERWATCH: a node works with the mounts of a read-only pod. Needs root, for a mount namespace."""

import json
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

BINARY = os.environ["OVERWATCH_BINARY"] = sys.argv.pop(1)
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "clients" / "python"))

from support import WAIT, LocalNode, TestCase, overwatch  # noqa: E402

# The node's user has the volumes' group, but does not own their files.
POD = """#!/bin/sh
exec unshare --mount sh -ec '
  for path in {home}/conf.d {home}/secret /tmp; do mount --bind $path $path; mount -o remount,bind,ro $path; done
  exec env -u TMPDIR setpriv --reuid 10001 --regid 10002 --groups 10001 {home}/overwatch "$@"' pod "$@"
"""


class ReadOnlyTest(TestCase):
    def test_commands_and_encrypted_backups_work(self):
        home = Path(self.enter(tempfile.TemporaryDirectory(dir="/var/tmp")))
        home.chmod(0o755)
        subprocess.run(["install", BINARY, home / "overwatch"], check=True)
        for name in "conf.d", "secret", "volume":
            (home / name).mkdir()
            (home / name).chmod(0o777)
        (home / "conf.d" / "commands.conf").write_text('commands { scratch { argv = ["/bin/mktemp"] } }\n')
        (home / "conf.d" / "commands.conf").chmod(0o644)
        key = home / "secret" / "backup.key"
        key.write_bytes(os.urandom(32))
        os.chown(key, 0, 10001)
        key.chmod(0o440)
        (home / "pod").write_text(POD.format(home=home))
        (home / "pod").chmod(0o755)

        options = {
            "node-config-dir": home / "conf.d",
            "backup-sources": home / "conf.d",
            "backup-destination": home / "volume" / "backups",
            "backup-key-file": key,
        }
        arguments = (f"--{name}={value}" for name, value in options.items())
        node = self.enter(LocalNode(*arguments, binary=home / "pod", data_dir=home / "volume" / "data"))
        client = overwatch.Client(node.url, timeout=WAIT)
        command = client.submit("user_task", {"command": "scratch"})
        command.result(WAIT)
        self.assertIn(f"{home}/volume/data/node.tmp/", json.dumps(list(command.logs()), default=str))
        self.assertTrue(client.submit("data_backup", {}).result(WAIT)["complete"])


if __name__ == "__main__":
    if subprocess.run(["unshare", "--mount", "true"], check=False).returncode != 0 or os.geteuid() != 0:
        print("skipped: needs root and mount namespaces")
        sys.exit(77)
    unittest.main()
