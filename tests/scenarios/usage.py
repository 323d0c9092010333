"""What a server process uses, for benchmarks."""

import os
import urllib.error
from pathlib import Path

from fleet import Server


def cpu_s(server: Server) -> float:
    fields = Path(f"/proc/{server.process.pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def memory_mb(server: Server) -> float:
    status = Path(f"/proc/{server.process.pid}/status").read_text()
    return int(status.partition("VmRSS:")[2].split()[0]) * 1024 / 1e6


def is_ready(server: Server) -> bool:
    try:
        return bool(server.get("monitors"))
    except urllib.error.URLError:
        return False
