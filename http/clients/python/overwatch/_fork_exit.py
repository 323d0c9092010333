"""Ends a forked child without the interpreter's teardown, which would copy and free all that the app has imported."""

from __future__ import annotations

import atexit
import gc
import io
import os
import threading
import weakref
from collections.abc import Iterable
from contextlib import suppress
from typing import Any, NoReturn

_FILE_BASE = io.IOBase.__mro__[1]  # unlike `io.IOBase`, it is no abstract class, so a check runs no code of the app
# A file is closed before the one that it writes to. Other classes, such as that of gzip, are layer 1.
_LAYERS: dict[type, int] = {io.TextIOWrapper: 0, io.BufferedWriter: 2, io.BufferedRandom: 2, io.FileIO: 3}


def find_files() -> list[weakref.ref[Any]]:
    """Returns the file objects of this process, apart from those that `gc.freeze` has hidden."""
    return [weakref.ref(x) for x in gc.get_objects() if issubclass(type(x), _FILE_BASE)]


def exit_child(frozen_files: Iterable[weakref.ref[Any]]) -> NoReturn:
    """Waits for threads, runs exit handlers and closes written files, as Python does. No destructor runs."""
    threading._shutdown()  # type: ignore[attr-defined]
    atexit._run_exitfuncs()
    files = [file for x in (*frozen_files, *find_files()) if (file := x()) is not None]
    for file in sorted(files, key=lambda x: _LAYERS.get(type(x), 1)):
        with suppress(Exception):  # it is closed, or its disk is full
            if file.writable():
                file.close()
    os._exit(0)
