"""The worker's command line, for `python -m overwatch worker` and for a framework's own command."""

from __future__ import annotations

import argparse
import functools
import importlib.util
import logging
import os
import sys
from collections.abc import Callable
from importlib.machinery import ModuleSpec
from pathlib import Path
from typing import Any, NoReturn

from . import _reload
from ._errors import OverwatchError
from ._executor import LOG_FORMAT
from ._worker import Worker

_RELOAD_DRAIN_SECONDS = 2.0


def add_worker_options(parser: argparse.ArgumentParser) -> None:
    """Adds every flag. One that is not given is absent from the parsed options."""
    add = functools.partial(parser.add_argument, default=argparse.SUPPRESS)
    add("--slots", type=int, metavar="N", help="concurrent attempts per task type (default: the concurrency, or 10)")
    add("--concurrency", type=int, metavar="N", help="concurrent attempts of all task types (default: no limit)")
    add("--process", action="store_true", help="run every handler in a child process")
    add("--max-tasks-per-child", type=int, metavar="N", help="replace a child process after N attempts")
    add("--max-memory-per-child", type=int, metavar="KIB", help="replace a child process that has used more memory")
    add("--no-fork", action="store_false", dest="fork", help="let each child process import the app anew")
    add("--prefetch", type=int, metavar="N", help="attempts per task type to claim beyond the slots (default: 0)")
    add("--task-type", action="append", dest="task_types", metavar="TYPE", help="run only this type; repeatable")
    add("--subsystem", action="append", dest="subsystems", metavar="NAME", help="run only this subsystem; repeatable")
    add("--name", help="name in the list of workers (default: HOST-PID)")
    add("--worker-version", metavar="VERSION", help="version of the app's code (default: OVERWATCH_WORKER_VERSION)")
    add("--drain-timeout", type=float, metavar="SECONDS", help="time for running attempts at shutdown (default: 20)")
    add("--lease", type=float, metavar="SECONDS", help="time without a heartbeat until attempts run elsewhere")
    add("--label", action="append", type=label, dest="labels", metavar="NAME=VALUE", help="for placement; repeatable")
    add("--memory-mb", type=int, metavar="N", help="this machine's memory; task resources then count against it")
    add("--waiting-handlers", type=int, metavar="N", help="long handlers kept in memory while they wait (default: 100)")
    add("--log-level", type=str.upper, choices=["DEBUG", "INFO", "WARNING", "ERROR"], help="default: INFO")
    add("--no-schedules", action="store_false", dest="schedules", help="leave the app's schedules to other workers")
    add("--reload", action="store_true", help="for development: restart when a Python file changes, after a 2 s drain")


def label(text: str) -> tuple[str, str]:
    name, separator, value = text.partition("=")
    if not (name and separator):
        raise argparse.ArgumentTypeError(f"expected NAME=VALUE, not {text!r}")
    return name, value


def run_worker(options: dict[str, Any], usage_error: Callable[[str], NoReturn]) -> int:
    """Returns the exit code. `options` are the parsed flags, and the import string as `app`."""
    options = dict(options)
    if "labels" in options:
        options["labels"] = dict(options["labels"])
    options["version"] = options.pop("worker_version", None)  # Django's commands have a --version of their own
    log_level = options.pop("log_level", None)
    module = options["app"].partition(":")[0]
    package = module.partition(".")[0]
    if not package or not (spec := importlib.util.find_spec(package)):
        usage_error(f"no module named {package!r}; run this in its directory or set PYTHONPATH")
    if options.pop("reload", False):
        options.setdefault("drain_timeout", _RELOAD_DRAIN_SECONDS)
        if not _reload.adopt():
            return _reload.run(_source_folders(spec), options["drain_timeout"])
    importlib.import_module(module)  # an error in the application keeps its traceback
    logging.basicConfig(level=logging.INFO, format=LOG_FORMAT)  # does nothing if the application configured logging
    if log_level:
        logging.root.setLevel(log_level)
    try:
        instance = Worker(**options)
    except ValueError as error:
        usage_error(str(error))
    try:
        instance.run()
    except OverwatchError as error:
        print(f"overwatch worker: {error}", file=sys.stderr)
        return 1
    return 0


def _source_folders(package: ModuleSpec) -> list[str]:
    """Returns the current folder, and those of the app and of the running script if they are elsewhere."""
    folders = [os.getcwd()]
    script = [os.path.dirname(sys.argv[0])] if Path(sys.argv[0]).name == "manage.py" else []
    app = package.submodule_search_locations or [os.path.dirname(package.origin or "")]
    for folder in (os.path.abspath(x) for x in [*script, *([] if package.name == "overwatch" else app)]):
        if not any(Path(folder).is_relative_to(x) for x in folders):
            folders.append(folder)
    return folders
