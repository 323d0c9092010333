#!/usr/bin/env python3
"""Installs the node's wheel and npm package outside the checkout, without a registry, and uses them.

Usage: wrapped_test.py NODE TYPESCRIPT [TEST...]

NODE is a tarball of config/package.sh, or a binary, from which the test assembles a small tarball of the same layout.
TYPESCRIPT is the directory of `tests/clients/typescript/run.sh pack`.
"""

import json
import os
import platform
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
import time
import unittest
import zipfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
WRAP = ROOT / "config/packaging/wrap_tarball.py"
DEBIAN_PYTHON = "/usr/bin/python3"  # it has pip and pytest without a download
WAIT = 120  # seconds; only a failing test waits this long

if len(sys.argv) < 3:
    sys.exit(__doc__)
NODE, TYPESCRIPT = Path(sys.argv.pop(1)).resolve(), Path(sys.argv.pop(1)).resolve()
sys.dont_write_bytecode = True
sys.path.insert(0, str(WRAP.parent))
from wrap_tarball import convert_version  # noqa: E402


def run(*command, **options):
    result = subprocess.run(command, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=WAIT, **options)
    if result.returncode != 0:
        raise AssertionError(f"{command} exited with {result.returncode}:\n{result.stdout}{result.stderr}")
    return result.stdout.strip()


def pack(top):
    path = top.with_name(f"{top.name}.tar.gz")
    with tarfile.open(path, "w:gz", compresslevel=0) as archive:
        archive.add(top, top.name)
    return path


def lay_out(directory, arch, glibc):
    top = directory / f"overwatch-0.0.1+20260101000000-linux-{arch}"
    for folder in ("bin", "lib/overwatch"):
        (top / folder).mkdir(parents=True)
    (top / "README").write_text(f"Overwatch for Linux on {arch}. It needs glibc {glibc} or newer.\n")
    return top


def assemble_tarball(directory):
    """One bundled library is enough to show that the installed program finds its own."""
    top = lay_out(directory, run("dpkg", "--print-architecture"), platform.libc_ver()[1])
    run("strip", "-o", top / "bin/overwatch", NODE)
    shutil.copy(re.search(r"=> (\S+/libcaf_core\S+)", run("ldd", NODE))[1], top / "lib/overwatch")
    run("patchelf", "--force-rpath", "--set-rpath", "$ORIGIN/../lib/overwatch", top / "bin/overwatch")
    return pack(top)


class InstalledTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        directory = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.tarball = NODE if NODE.name.endswith(".tar.gz") else assemble_tarball(directory)

    def setUp(self):
        self.project = Path(self.enterContext(tempfile.TemporaryDirectory(suffix=" a project"))).resolve()
        decoy = self.project / "path/overwatch"  # the installed package must take precedence over the PATH
        decoy.parent.mkdir()
        decoy.write_text("#!/bin/sh\necho the decoy ran\nexit 1\n")
        decoy.chmod(0o755)
        self.environment = {"PATH": f"{decoy.parent}:{os.environ['PATH']}", "HOME": str(self.project)}

    def here(self, *command, **variables):
        return run(*command, cwd=self.project, env=self.environment | variables)

    def check_command(self, command):
        log = self.project / "log"
        with log.open("w") as output:
            arguments = [command, "start", "--data-dir", "data", "--http", "127.0.0.1:0"]
            node = subprocess.Popen(arguments, cwd=self.project, env=self.environment, stdout=output, stderr=output)
        self.addCleanup(node.wait)
        self.addCleanup(node.kill)
        deadline = time.monotonic() + WAIT
        while not (url := re.search(r'"listening".*?"(http://[^"]+)"', log.read_text())):
            self.assertTrue(node.poll() is None and time.monotonic() < deadline, log.read_text())
            time.sleep(0.05)
        task = self.here(command, "create-task", "first", "--type", "noop", "--wait", OVERWATCH_URL=url[1])
        self.assertIn("completed", task)
        libraries = Path(f"/proc/{node.pid}/maps").read_text()
        self.assertRegex(libraries, re.escape(str(self.project)) + ".*/lib/overwatch/libcaf_core")
        node.terminate()
        self.assertEqual(node.wait(WAIT), 0, log.read_text())

    def test_the_wheel_provides_the_command_and_the_pytest_fixture(self):
        wheel = run(WRAP, "wheel", self.tarball, self.project)
        self.here(DEBIAN_PYTHON, "-m", "venv", "--system-site-packages", "--without-pip", "venv")
        python = self.project / "venv/bin/python"
        library = run(WRAP.with_name("make_library.sh"), "python", self.project)
        self.here(python, "-m", "pip", "install", "--no-index", "--no-build-isolation", "--no-compile", wheel, library)
        self.check_command(self.project / "venv/bin/overwatch")

        (self.project / "test_app.py").write_text(
            "import overwatch\n"
            "app = overwatch.App()\n"
            "double = app.task('double')(lambda ctx, n: 2 * n)\n"
            "def test_double(overwatch_worker):\n"
            "    overwatch_worker(app)\n"
            "    assert double.submit(21).result() == 42\n"
        )
        self.assertIn("1 passed", self.here(python, "-m", "pytest", "test_app.py"))
        with self.assertRaisesRegex(AssertionError, "the decoy ran"):
            program = "import overwatch.testing; overwatch.testing.LocalNode().start()"
            self.here(python, "-c", program, OVERWATCH_BINARY="overwatch")

    def test_the_npm_package_provides_the_command_and_local_nodes(self):
        if not any(TYPESCRIPT.glob("overwatch-client-*.tgz")):
            self.skipTest("the TypeScript library is not packed; the test clients.typescript.pack shows why")
        library = run(WRAP.with_name("make_library.sh"), "typescript", self.project)
        package = run(WRAP, "npm", self.tarball, self.project)
        (self.project / "package.json").write_text('{"private": true}')
        self.here("npm", "install", "--offline", "--ignore-scripts", "--no-audit", "--no-fund", package, library)
        self.check_command(self.project / "node_modules/.bin/overwatch")

        (self.project / "program.mjs").write_text(
            "import { readlinkSync } from 'node:fs';\n"
            "import { LocalNode } from '@overwatch/client/testing';\n"
            "const node = await LocalNode.start();\n"
            "console.log(readlinkSync(`/proc/${node.pid}/exe`));\n"
            "await node.stop();\n"
        )
        self.assertEqual(self.here("node", "program.mjs"), f"{self.project}/node_modules/@overwatch/node/bin/overwatch")
        with self.assertRaisesRegex(AssertionError, "the decoy ran"):
            self.here("node", "program.mjs", OVERWATCH_BINARY="overwatch")


class MetadataTest(unittest.TestCase):
    def setUp(self):
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.top = lay_out(self.directory, "arm64", "2.36")
        (self.top / "bin/overwatch").write_text("a program")

    def wrap(self, kind):
        return Path(run(WRAP, kind, pack(self.top), self.directory))

    def test_the_wheel_names_the_platform_of_the_tarball_and_requires_nothing(self):
        wheel = self.wrap("wheel")
        self.assertEqual(wheel.name, "overwatch_node-0.0.1+20260101000000-py3-none-manylinux_2_36_aarch64.whl")
        with zipfile.ZipFile(wheel) as archive:
            self.assertNotIn(b"Requires-Dist", archive.read("overwatch_node-0.0.1+20260101000000.dist-info/METADATA"))
        run(DEBIAN_PYTHON, "-m", "wheel", "unpack", wheel, cwd=self.directory)  # verifies the hashes

    def test_the_npm_package_names_the_platform_of_the_tarball_and_has_no_scripts(self):
        with tarfile.open(self.wrap("npm")) as archive:
            manifest = json.load(archive.extractfile("package/package.json"))
        self.assertEqual(manifest["cpu"], ["arm64"])
        self.assertFalse({"scripts", "dependencies"} & set(manifest))

    def test_a_link_is_refused_because_installers_would_drop_it(self):
        (self.top / "lib/overwatch/liba.so").symlink_to("liba.so.1")
        with self.assertRaisesRegex(AssertionError, "liba.so is not a regular file"):
            self.wrap("npm")

    def test_every_version_of_package_sh_has_a_valid_form(self):
        for version, expected in {
            "1.2.3": ("1.2.3", "1.2.3"),
            "1.02": ("1.2.0", "1.2.0"),
            "1.2.3.4+Site.07": ("1.2.3+4.site.7", "1.2.3+4.site.7"),
            "1.2.0~rc1": ("1.2.0.dev0+rc1", "1.2.0-rc1"),
        }.items():
            self.assertEqual(convert_version(version), expected)


if __name__ == "__main__":
    unittest.main()
