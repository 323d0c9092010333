"""Nodes and workers as a service manager runs them. Unlike `LocalNode`, they keep their output and exit status."""

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

from balancer import is_ready
from common import WAIT, environment, overwatch, wait_until

HERE = Path(__file__).resolve().parent


def _environment(home, **variables):
    inherited = {name: value for name, value in environment().items() if not name.startswith("OVERWATCH_")}
    return inherited | {"XDG_CONFIG_HOME": str(home)} | {name: str(value) for name, value in variables.items()}


def run(home, *command, **variables):
    """Runs a command that must succeed, and returns its output."""
    command = [str(x) for x in command]
    result = subprocess.run(
        command, env=_environment(home, **variables), capture_output=True, text=True, timeout=WAIT, check=False
    )
    assert result.returncode == 0, f"{' '.join(command)}: status {result.returncode}\n{result.stdout}{result.stderr}"
    return result.stdout


class Service:
    def __init__(self, name, home):
        self.name = name
        self.home = home
        self.log = home / f"{name}.log"
        self._process = None
        home.mkdir(exist_ok=True)

    def _spawn(self, *command, **variables):
        with self.log.open("ab") as log:
            self._process = subprocess.Popen(
                command,
                env=_environment(self.home, **variables),
                cwd=self.home,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
            )

    def check_running(self):
        assert self._process.poll() is None, f"{self.name} has exited with status {self._process.returncode}"

    def terminate(self):
        self.check_running()
        self._process.terminate()

    def send_signal(self, number):
        self._process.send_signal(number)

    def await_exit(self):
        wait_until(f"{self.name} has exited", lambda: self._process.poll() is not None)
        assert self._process.returncode == 0, f"{self.name} has exited with status {self._process.returncode}"

    def kill(self):
        if self._process:
            self._process.kill()
            self._process.wait()


class Node(Service):
    """One machine. `options` become its configuration file; those that are not in it have their defaults."""

    def __init__(self, name, home, http, caf):
        super().__init__(name, home)
        self.http, self.caf = http, caf
        self.program = home / "overwatch"
        self.data = home / "data"
        self.client = overwatch.Client(f"http://{http}", key="", timeout=WAIT)
        self.options = {
            "node": {"name": name},
            "http": {"listen": [http], "certificate": str(home / "node.crt"), "key": str(home / "node.key")},
            "backup": {"roots": [str(home)]},
        }

    def install(self, binary):
        self.program.unlink(missing_ok=True)
        self.program.symlink_to(binary)

    def install_certificate(self, ca):
        files = {"ca.crt": "ca.crt", "node.crt": f"{self.name}.crt", "node.key": f"{self.name}.key"}
        for name, source in files.items():
            shutil.copy(ca / source, self.home / f"{name}.new")
        for name in files:
            os.replace(self.home / f"{name}.new", self.home / name)

    def list_members(self, addresses):
        host, _, port = self.caf.rpartition(":")
        self.options["caf"] = {"address": host, "port": int(port)}
        self.options["cluster"] = {
            "nodes": [f"{name}={address}" for name, address in addresses.items()],
            "certificate": str(self.home / "node.crt"),
            "key": str(self.home / "node.key"),
            "ca": str(self.home / "ca.crt"),
        }
        self.write_configuration()

    def write_configuration(self):
        (self.home / "overwatch.conf").write_text(_configuration_text(self.options))

    def start(self):
        self.write_configuration()
        self._spawn(self.program, "start", "--config-file", self.home / "overwatch.conf", "--data-dir", self.data)

    def await_ready(self):
        wait_until(f"node {self.name} is ready", lambda: self.check_running() or is_ready(self.http))

    def stop(self):
        self.terminate()
        self.await_exit()

    def run(self, *arguments):
        """Runs the command line on this machine."""
        return run(self.home, self.program, *arguments, OVERWATCH_URL=f"http://{self.http}")


def _configuration_text(options):
    return "".join(
        f"{name} {{\n{_configuration_text(value)}}}\n" if isinstance(value, dict) else f"{name} = {json.dumps(value)}\n"
        for name, value in options.items()
    )


class Worker(Service):
    """The library's own worker command, with no option but a name. `node_modules` has the TypeScript library."""

    def start(self, language, node_modules, **variables):
        if language == "python":
            command = sys.executable, "-m", "overwatch", "worker", "handlers:app"
            variables["PYTHONPATH"] = f"{environment()['PYTHONPATH']}:{HERE}"
        else:
            command = "node", node_modules / "@overwatch/client/dist/cli.js", "handlers.mjs"
            shutil.copy(HERE / "handlers.mjs", self.home)
            (self.home / "node_modules").symlink_to(node_modules)
        self._spawn(*command, "--name", self.name, **variables)
