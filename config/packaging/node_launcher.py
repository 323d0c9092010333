"""The Overwatch node and command line, as installed by the wheel `overwatch-node`."""

import os
import signal
import sys
from pathlib import Path
from typing import NoReturn

BINARY = Path(__file__).resolve().parent / "bin" / "overwatch"
"""The program. It finds its shared libraries relative to this path."""


def main() -> NoReturn:
    """Replaces this process with the program, so that signals and the exit code need no forwarding."""
    for number in (signal.SIGPIPE, signal.SIGXFSZ):  # Python ignores them, and the program would inherit that
        signal.signal(number, signal.SIG_DFL)
    os.execv(BINARY, [str(BINARY), *sys.argv[1:]])
