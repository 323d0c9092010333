#!/usr/bin/env python3
"""going_back.py CURRENT EARLIER...: each earlier overwatch binary refuses a store and a backup of the current one."""

import os
import subprocess
import sys
import unittest
from pathlib import Path

if len(sys.argv) < 3:
    sys.exit(__doc__)
CURRENT, *EARLIER = sys.argv[1:]
os.environ["OVERWATCH_BINARY"] = CURRENT
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "clients" / "python"))

from support import WAIT, LocalNode, TestCase  # noqa: E402


def run(*command):
    return subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=WAIT, check=False)


def files_in(directory):
    return {path: path.read_bytes() for path in directory.rglob("*") if path.is_file()}


class GoingBackTest(TestCase):
    def assert_refused(self, done):
        self.assertGreater(done.returncode, 0, done.stderr)
        self.assertIn("newer Overwatch", done.stderr)

    def test_a_new_store_and_a_new_backup_are_refused_and_left_unchanged(self):
        home = self.directory()
        with LocalNode(f"--backup-roots={home}", data_dir=home / "data") as node:
            made = run(CURRENT, "--url", node.url, "backup", "create", "--node", "--destination", home / "backups")
            self.assertEqual(made.returncode, 0, made.stderr)
        before = files_in(home)
        for binary in EARLIER:
            with self.subTest(binary):
                self.assert_refused(run(binary, "start", "--data-dir", home / "data", "--http", "127.0.0.1:0"))
                self.assert_refused(run(binary, "restore", "--from", home / "backups", "--data-dir", home / "restored"))
                self.assertEqual(files_in(home), before)

    def test_an_earlier_store_is_marked_only_by_a_start_that_succeeds(self):
        for binary in EARLIER:
            with self.subTest(binary):
                data = self.directory() / "data"
                with LocalNode(binary=binary, data_dir=data):
                    pass
                with LocalNode() as other:
                    failed = run(CURRENT, "start", "--data-dir", data, "--http", other.url.removeprefix("http://"))
                self.assertGreater(failed.returncode, 0, failed.stderr)
                with LocalNode(binary=binary, data_dir=data):
                    pass
                with LocalNode(data_dir=data):
                    pass
                self.assert_refused(run(binary, "start", "--data-dir", data, "--http", "127.0.0.1:0"))


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
