"""One cell of the table: its fresh server, the programs that it runs, and the CPU time that they use."""

import json
import os
import resource
import subprocess
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

from node import MeasuredNode

REDIS_PORT = 6379  # in the benchmark's own network namespace
COMMANDS = {
    "nothing": ["/bin/true"],
    "talk": ["/bin/sh", "-c", 'seq -f "imported row %g of the customer file" "$(cat $HOME/size)"'],
    "steps": ["/bin/sh", "-ec", 'for i in $(seq $(cat $HOME/size)); do "$OVERWATCH_BIN" step "s$i" -- /bin/true; done'],
}


def others_cpu_s() -> float:
    """The CPU time of all processes in this PID namespace, running or ended, except the benchmark itself."""
    total = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    for pid in {int(name) for name in os.listdir("/proc") if name.isdigit()} - {os.getpid()}:
        with suppress(OSError):  # it has just ended
            ticks_of_children = Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2].split()[13:15]
            total += time.clock_gettime(~pid << 3 | 2) + sum(map(int, ticks_of_children)) / os.sysconf("SC_CLK_TCK")
    return total


class Cell(ExitStack):
    """Owns every process of one measurement, and ends them on exit. A load sets `ms_per_unit` once."""

    ms_per_unit: float

    def __init__(self, binary: str, home: Path) -> None:
        super().__init__()
        self.binary, self.home = binary, home

    def start_node(self, size: int) -> MeasuredNode:
        """The named commands read `size` from a file."""
        commands = "\n".join(f"{name} {{ argv = {json.dumps(argv)} }}" for name, argv in COMMANDS.items())
        node = MeasuredNode(self.binary, self.home / "node", 1)
        (node.home / "size").write_text(str(size))
        (node.home / "node.conf").write_text(f"commands {{\n{commands}\n}}\n".replace("$HOME", str(node.home)))
        node.serve()
        self.callback(node.kill)
        node.send("PUT", "task-types/echo", {})
        return node

    def start_redis(self) -> None:
        durable = ["--appendonly", "yes", "--appendfsync", "always", "--save", ""]
        redis = self.spawn("redis-server", "--bind", "127.0.0.1", "--port", REDIS_PORT, *durable)
        assert any("Ready to accept connections" in line for line in redis.stdout), "Redis did not start"

    def spawn(self, *words: object) -> subprocess.Popen[str]:
        pipe = subprocess.PIPE
        child = subprocess.Popen(list(map(str, words)), cwd=self.home, stdin=pipe, stdout=pipe, text=True, bufsize=1)
        self.enter_context(child)
        self.callback(child.terminate)
        return child

    @contextmanager
    def measuring(self, units: int) -> Iterator[None]:
        """First waits for the compactions that the preparation has caused."""
        before = -1.0
        while others_cpu_s() - before > 0.02:
            before = others_cpu_s()
            time.sleep(0.3)
        before = others_cpu_s()
        yield
        self.ms_per_unit = (others_cpu_s() - before) * 1000 / units

    def measure_program(self, *words: object) -> None:
        """The program prepares, prints its units of work and reads a line. Then it works and prints `done`.
        It exits after another line."""
        program = self.spawn(*words)
        with self.measuring(int(program.stdout.readline())):
            program.stdin.write("\n")
            assert program.stdout.readline() == "done\n", f"{words} failed"
        program.communicate("\n")
