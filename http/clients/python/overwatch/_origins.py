"""Notes which modules register something, so that a child process can import what its worker has imported."""

from __future__ import annotations

import inspect
import sys


class Origins:
    def __init__(self) -> None:
        self._names: dict[str, None] = {}

    def note(self) -> None:
        """Adds the module whose import is making the current call, even if it does so through another's function."""
        frame = inspect.currentframe()
        while frame and not (frame.f_code.co_name == "<module>" and frame.f_globals.get("__spec__")):
            frame = frame.f_back
        if frame:
            self._names[frame.f_globals.get("__name__", "__main__")] = None

    def modules(self) -> list[str]:
        """Leaves out the script and unfinished imports, because they are what runs the worker."""
        specs = {x: getattr(sys.modules.get(x), "__spec__", None) for x in self._names if x != "__main__"}
        return [name for name, spec in specs.items() if spec and not getattr(spec, "_initializing", False)]


codec_origins = Origins()
