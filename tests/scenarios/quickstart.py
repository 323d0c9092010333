"""Runs the README's quickstart with the given binary, on a free port."""

import socket
import subprocess
import sys
from pathlib import Path

with socket.socket() as probe:
    probe.bind(("127.0.0.1", 0))
    port = probe.getsockname()[1]
script = Path(__file__).resolve().parents[2] / "examples" / "quickstart.sh"
sys.exit(subprocess.run([script, "--once", "--port", str(port), "--binary", sys.argv[1]], check=False).returncode)
