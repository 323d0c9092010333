"""What a server process uses, for benchmarks."""

import time
import urllib.error
from pathlib import Path

from fleet import Server


def cpu_s(server: Server) -> float:
    return time.clock_gettime(~server.process.pid << 3 | 2)  # the clock that clock_getcpuclockid(3) returns


def memory_mb(server: Server, field: str = "VmRSS") -> float:
    status = Path(f"/proc/{server.process.pid}/status").read_text()
    return int(status.partition(f"{field}:")[2].split()[0]) * 1024 / 1e6


def is_ready(server: Server) -> bool:
    try:
        return bool(server.get("monitors"))
    except urllib.error.URLError:
        return False
