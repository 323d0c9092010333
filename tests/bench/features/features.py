"""The rows of the table, and their loads through REST, the command line and the web UI."""

import json
import os
import subprocess
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

from cell import REDIS_PORT, Cell
from node import Fields, MeasuredNode
from waiting import eventually

Load = Callable[[Cell, int], None]
CALLS = 300  # of a load whose input is the size of one request; the command line makes a tenth
LOOKUPS = 10
GUARDS_END_S = 1.5  # until idle guards have ended: each reports its commands' CPU time only in whole ticks


@dataclass
class Feature:
    """Each load runs once for each of `sizes`, which count `unit`. The keys of `loads` are interfaces."""

    sizes: tuple[int, int]
    unit: str
    loads: dict[str, Load]
    peer: tuple[str, Load]


def store_orders(node: MeasuredNode, count: int) -> None:
    def order(i: int) -> Fields:
        keys = {"unique_key": f"order:{i}", "fairness_key": f"shop-{i % 500}", "context": {"order": str(i)}}
        return {"name": f"order {i}", "task_type": "echo", "payload": {"invoice": f"no-{i}-x"}, **keys}

    node.submit([order(i) for i in range(count)])


def await_completions(node: MeasuredNode, count: int) -> None:
    eventually(lambda: node.send("GET", "stats")["total_completed"] >= count)


def library(interface: str, feature: str, cell: Cell, size: int) -> None:
    script = ["node", f"{os.environ['BENCH_PROJECT']}/node_loads.mjs", interface]
    if interface == "bullmq":
        cell.start_redis()
        cell.measure_program(*script, feature, size, REDIS_PORT)
        return
    node = cell.start_node(size)
    if feature in ("list", "by-key"):
        store_orders(node, size)
    program = [sys.executable, "-B", "-m", "python_loads"] if interface == "python" else script
    cell.measure_program(*program, feature, size, node.url)


def libraries(feature: str) -> dict[str, Load]:
    return {interface: partial(library, interface, feature) for interface in ("python", "typescript")}


def bullmq(feature: str) -> tuple[str, Load]:
    return "BullMQ", partial(library, "bullmq", feature)


def reply(cell: Cell, size: int) -> None:
    node = cell.start_node(size)
    with cell.measuring(CALLS):
        for _ in range(CALLS):
            node.await_completion(node.submit([{"payload": {"text": "x" * size}}])[0])


def call_cli(words: Callable[[int], list[str]], cell: Cell, size: int) -> None:
    node = cell.start_node(size)
    with cell.measuring(CALLS // 10):
        for _ in range(CALLS // 10):
            node.cli(*words(size))


def reply_words(size: int) -> list[str]:
    return ["create-task", "order", "--type=noop", "--wait", "--payload", json.dumps({"text": "x" * size})]


def put_key(cell: Cell, size: int) -> None:
    node = cell.start_node(size)
    with cell.measuring(CALLS):
        for i in range(CALLS):
            node.send("PUT", f"keys/k{i}", {"value": "x" * size})


def batch(cell: Cell, size: int) -> None:
    node = cell.start_node(size)
    with cell.measuring(size):
        node.submit([{"task_type": "echo"}] * size)


def results(cell: Cell, size: int) -> None:
    node = cell.start_node(size)
    ids = node.submit([{}] * size)
    await_completions(node, size)
    with cell.measuring(size):
        for first in range(0, size, 500):
            node.send("POST", "tasks/wait", {"ids": ids[first : first + 500], "results": True})


def pages(node: MeasuredNode, query: str) -> int:
    """Follows the cursors of a list to its end, and returns the number of tasks."""
    found, cursor = 0, ""
    while cursor is not None:
        found += len(node.send("GET", f"tasks?limit=1000&{query}{cursor and f'&cursor={cursor}'}"))
        cursor = node.connections.headers.get("Overwatch-Next-Cursor")
    return found


def list_all(cell: Cell, size: int) -> None:
    store_orders(node := cell.start_node(size), size)
    with cell.measuring(size):
        assert pages(node, "status=queued") == size


def find(query: str, cell: Cell, size: int) -> None:
    store_orders(node := cell.start_node(size), size)
    with cell.measuring(LOOKUPS):
        for _ in range(LOOKUPS):
            assert pages(node, query) > 0


def find_by_cli(option: str, cell: Cell, size: int) -> None:
    store_orders(node := cell.start_node(size), size)
    with cell.measuring(LOOKUPS):
        for _ in range(LOOKUPS):
            assert json.loads(node.cli("list-tasks", "--json", option))


def find_in_page(query: str, cell: Cell, size: int) -> None:
    """Only the node's time counts, for all requests of a first visit."""
    store_orders(node := cell.start_node(size), size)
    flags = ["--disable-background-networking", f"--user-data-dir={cell.home}/browser", "--timeout=8000"]
    flags += ["--virtual-time-budget=5000", *(["--no-sandbox"] if os.geteuid() == 0 else [])]

    def visit() -> None:
        command = ["chromium-headless-shell", *flags, "--dump-dom", f"{node.url}/#/tasks?{query}"]
        assert "order " in subprocess.run(command, capture_output=True, text=True, check=True).stdout

    node.settle(0, 30)
    cell.ms_per_unit = node.cost_s(visit) * 1000


def lookup(query: str, option: str, more: dict[str, Load] | None = None) -> Feature:
    loads = {"rest": partial(find, query), "cli": partial(find_by_cli, option), "page": partial(find_in_page, query)}
    return Feature((1000, 100_000), "stored", loads | (more or {}), ("by context", partial(find, "context.order=7")))


def change_all(node: MeasuredNode, action: str, status: str) -> int:
    done, request = 0, {"action": action, "filter": {"status": status}}
    while request.get("cursor", True):
        response = node.send("POST", "tasks/bulk", request)
        done, request["cursor"] = done + response["done"], response["next"]
    return done


def bulk(action: str, interface: str, cell: Cell, size: int) -> None:
    node = cell.start_node(size)
    node.submit([{"task_type": "echo"}] * size)
    change_all(node, "cancel", "queued")
    with cell.measuring(size):
        if interface == "cli":
            node.cli("bulk", action, "--status=cancelled")
        else:
            assert change_all(node, action, "cancelled") == size


def bulk_feature(action: str) -> Feature:
    loads: dict[str, Load] = {interface: partial(bulk, action, interface) for interface in ("rest", "cli")}
    return Feature((1000, 50_000), "tasks", loads, ("their submit", batch))


def chain(interface: str, cell: Cell, size: int) -> None:
    node = cell.start_node(size)
    links = [{"name": f"t{i}", "task_type": "noop", "depends_on": [f"t{i - 1}"][:i]} for i in range(size)]
    (path := cell.home / "chain.json").write_text(json.dumps(workflow := {"name": "chain", "tasks": links}))
    with cell.measuring(size):
        if interface == "cli":
            node.cli("workflow", "submit", str(path), "--wait")
        else:
            node.await_completion(node.send("POST", "workflows", workflow)["tasks"][-1]["id"])


def command_task(name: str) -> Fields:
    return {"task_type": "user_task", "payload": {"command": name}}


def one_command(name: str, cell: Cell, size: int) -> None:
    node = cell.start_node(size)
    with cell.measuring(size):
        node.await_completion(node.submit([command_task(name)])[0])
        time.sleep(GUARDS_END_S)


def commands(cell: Cell, size: int) -> None:
    node = cell.start_node(size)
    with cell.measuring(size):
        node.submit([command_task("nothing")] * size)
        await_completions(node, size)
        time.sleep(GUARDS_END_S)


def shell(script: str, cell: Cell, size: int) -> None:
    node = cell.start_node(size)
    with cell.measuring(size):
        subprocess.run(["sh", "-ec", script, "sh", str(size), node.url], stdout=subprocess.DEVNULL, check=True)


def definitions(command: str, cell: Cell, size: int) -> None:
    node = cell.start_node(size)
    daily = {"cron": "0 3 * * *", "task": {"name": "report", "task_type": "noop"}}
    kinds = {"schedules": daily, "gates": {"kind": "manual"}, "monitors": {"kind": "heartbeat", "interval": "1h"}}
    file = {kind: [{"name": f"d{i}", **fields} for i in range(size // len(kinds))] for kind, fields in kinds.items()}
    (path := cell.home / "definitions.json").write_text(json.dumps(file))
    if command == "export":
        node.cli("apply", str(path))
    with cell.measuring(size):
        node.cli(command, *[str(path)] * (command == "apply"))


def rules(cell: Cell, size: int) -> None:
    """No rule fires. The cost is per task and rule, or per task without rules."""
    node, tasks = cell.start_node(size), 2000
    refund = {"on": ["task_completed"], "condition": "event ~= nil and event.task_name == 'refund'"}
    for i in range(size):
        node.send("PUT", f"rules/r{i}", refund | {"make": "return {name = 'ticket', task_type = 'noop'}"})
    with cell.measuring(tasks * max(size, 1)):
        node.submit([{}] * tasks)
        await_completions(node, tasks)
        eventually(lambda: not any(rule.get("waiting_events") for rule in node.send("GET", "rules")["rules"]))


XARGS = 'seq "$1" | xargs -P 10 -n 1 /bin/true'
CURL = 'for i in $(seq "$1"); do /bin/true; curl -sf --noproxy "*" -X PUT -d x "$2/api/overwatch/keys/k"; done'
REPLIES = {"rest": reply, "cli": partial(call_cli, reply_words), **libraries("reply")}
PUTS = {"rest": put_key, "cli": partial(call_cli, lambda size: ["keys", "put", "k", "x" * size]), **libraries("put")}
APPLY, EXPORT = (partial(definitions, command) for command in ("apply", "export"))
CHAINS: dict[str, Load] = {interface: partial(chain, interface) for interface in ("rest", "cli")}

FEATURES = {
    "reply": Feature((150, 30_000), "bytes", REPLIES, bullmq("reply")),
    "batch": Feature((100, 20_000), "tasks", {"rest": batch, **libraries("batch")}, bullmq("batch")),
    "results": Feature((100, 5000), "tasks", {"rest": results, **libraries("results")}, bullmq("results")),
    "chain": Feature((10, 300), "tasks", CHAINS | libraries("chain"), bullmq("chain")),
    "map": Feature((100, 5000), "tasks", libraries("map"), bullmq("map")),
    "log": Feature((100, 50_000), "lines", {"rest": partial(one_command, "talk"), **libraries("log")}, bullmq("log")),
    "put": Feature((100, 100_000), "bytes", PUTS, ("Redis", partial(library, "bullmq", "put"))),
    "list": Feature((1000, 50_000), "tasks", {"rest": list_all, **libraries("list")}, bullmq("list")),
    "by-key": lookup("unique_key=order:7", "--unique-key=order:7", libraries("by-key")),
    "by-tenant": lookup("fairness_key=shop-7", "--fairness-key=shop-7"),
    "search": lookup("search=no-7-x", "--search=no-7-x"),
    "retry": bulk_feature("retry"),
    "delete": bulk_feature("delete"),
    "command": Feature((50, 1000), "commands", {"rest": commands}, ("`xargs`", partial(shell, XARGS))),
    "step": Feature((10, 100), "steps", {"cli": partial(one_command, "steps")}, ("`curl`", partial(shell, CURL))),
    "apply": Feature((30, 3000), "definitions", {"cli": APPLY}, ("`export`", EXPORT)),
    "rule": Feature((1, 20), "rules", {"rest": rules}, ("a task", lambda cell, _: rules(cell, 0))),
}
