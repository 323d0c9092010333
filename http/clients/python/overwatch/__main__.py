"""`python -m overwatch worker MODULE:APP` runs an app's handlers."""

from __future__ import annotations

import argparse
import importlib.util
import logging
import sys

from ._errors import OverwatchError
from ._executor import LOG_FORMAT
from ._worker import Worker


def label(text: str) -> tuple[str, str]:
    name, separator, value = text.partition("=")
    if not (name and separator):
        raise argparse.ArgumentTypeError(f"expected NAME=VALUE, not {text!r}")
    return name, value


def main() -> int:
    parser = argparse.ArgumentParser(prog="python -m overwatch")
    worker = parser.add_subparsers(dest="command", required=True).add_parser(
        "worker",
        help="run an app's handlers",
        description="Runs an app's handlers. SIGTERM or Ctrl-C drains the worker; a second one ends the drain.",
        epilog="Unless the app sets its own, OVERWATCH_URL, OVERWATCH_KEY and OVERWATCH_CA_FILE select the cluster.",
        argument_default=argparse.SUPPRESS,
    )
    add = worker.add_argument
    add("app", metavar="MODULE:APP", help="the app, such as shop:app")
    add("--slots", type=int, metavar="N", help="concurrent attempts per task type (default: 10)")
    add("--task-type", action="append", dest="task_types", metavar="TYPE", help="run only this type; repeatable")
    add("--subsystem", action="append", dest="subsystems", metavar="NAME", help="run only this subsystem; repeatable")
    add("--name", help="name in the list of workers (default: HOST-PID)")
    add("--drain-timeout", type=float, metavar="SECONDS", help="time for running attempts at shutdown (default: 20)")
    add("--lease", type=float, metavar="SECONDS", help="time without a heartbeat until attempts run elsewhere")
    add("--label", action="append", type=label, dest="labels", metavar="NAME=VALUE", help="for placement; repeatable")
    add("--memory-mb", type=int, metavar="N", help="this machine's memory; task resources then count against it")
    add("--log-level", type=str.upper, choices=["DEBUG", "INFO", "WARNING", "ERROR"], help="default: INFO")
    options = vars(parser.parse_args())
    del options["command"]
    if "labels" in options:
        options["labels"] = dict(options["labels"])
    log_level = options.pop("log_level", None)

    package = options["app"].partition(":")[0].partition(".")[0]
    if not package or not importlib.util.find_spec(package):
        worker.error(f"no module named {package!r}; run this in its directory or set PYTHONPATH")
    importlib.import_module(options["app"].partition(":")[0])  # an error in the application keeps its traceback
    logging.basicConfig(level=logging.INFO, format=LOG_FORMAT)  # does nothing if the application configured logging
    if log_level:
        logging.root.setLevel(log_level)
    try:
        instance = Worker(**options)
    except ValueError as error:
        worker.error(str(error))
    try:
        instance.run()
    except OverwatchError as error:
        print(f"overwatch worker: {error}", file=sys.stderr)
        return 1
    return 0


if __name__ == "__main__":
    sys.exit(main())
