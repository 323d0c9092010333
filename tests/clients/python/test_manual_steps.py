"""Every Python handler with steps in the manual and in `examples/`, under kills, a retry and `replay_task`.

A proxy ends the attempt at each new write of a step, once before and once after that is stored, and accepts nothing
more from it. To the node that is a kill, without the wait for a lease. It also turns the first completion into a
failure. The oracle is a ledger of the steps and undos that ran, by idempotency key, and the writes to the KV store.
"""

import ast
import json
import logging
import os
import re
import sys
import threading
import types
from collections import Counter, defaultdict
from collections.abc import Iterator
from typing import Any
from unittest import mock

from support import ROOT, WAIT, NodeTestCase, Proxy, eventually, overwatch

from overwatch import _step_function, _step_place  # isort: skip
from overwatch.testing import replay_task  # isort: skip

ASK = [("ask", {"id": "1", "text": "hello"}), ("ask", {"id": "2", "text": ""}), ("ask", {"id": "3", "text": "bye"})]

# By file and handler: its arguments and its signals. None: another handler submits it as a child.
CASES: dict[str, tuple[list[Any], list[tuple[str, Any]]] | None] = {
    "README.md order": (["lamp"], [("address", "Oslo")]),
    "docs/guide-workflows.md order": ([["tea", "mug"]], [("shipped", {"tracking": "X1"})]),
    "docs/guide-workflows.md cart": ([[]], [("add", "tea"), ("checkout", None)]),
    "docs/guide-workflows.md subscribe": ([], []),
    "docs/guide-workflows.md with_a_new_name": ([], []),
    "docs/guide-workflows.md with_a_version": ([], []),
    "docs/python.md preview": (["main"], [("reviewed", None)]),
    "docs/steps.md bill": ([["ann", "bob"]], []),
    "docs/steps.md fragment_1": ([], []),
    "docs/steps.md fragment_2": ([], []),
    "docs/steps.md fragment_3": ([], []),
    "docs/steps.md fragment_4": ([], []),
    "docs/tutorial.md order": (["piano"], [("shipped", "X1")]),
    "examples/account.py deposit": (["accounts/ann", 10], []),
    "examples/chat.py chat": ([0], ASK),
    "examples/django_shop/shop/tasks.py confirm_order": ([7], []),
    "examples/shop.py deliver": ([["tea"]], [("shipped", {"tracking": "X1"})]),
    "examples/stream.py story": (["a queue"], []),
    "examples/trip.py book": None,
    "examples/trip.py trip": (["Oslo"], []),
}
KEEP_WAITING = ("chat", "subscribe", "with_a_new_name", "with_a_version")  # these are cancelled instead of failed
HAS_STEPS = re.compile(r"ctx\.(step|call|map|submit|defer|sleep|wait_for_\w+)\(")

# What the fragments of the manual take for granted.
SURROUNDINGS = """
items = customers = ["tea", "mug"]
def charge(customer=None): ...
@app.task
def pack(ctx, item): effect(f"step 'pack {item}'", ctx.id)
@app.task
def book(ctx, what): effect("step 'book'", ctx.id)
"""


def programs() -> Iterator[tuple[str, str]]:
    """Yields each file, code block or fragment with steps. `test_entity_examples` ties `entities.md` to `examples/`."""
    for path in [ROOT / "README.md", *ROOT.glob("docs/*.md"), *ROOT.glob("examples/**/*.py")]:
        text = path.read_text()
        blocks = [text] if path.suffix == ".py" else re.findall(r"```python\n(.*?)```", text, re.DOTALL)
        blocks = [x for x in blocks if "@app.middleware" not in x]  # see `middleware/`
        if path.name != "entities.md":
            yield from ((str(path.relative_to(ROOT)), x) for x in blocks if HAS_STEPS.search(x))
        if path.suffix == ".md":
            indented = re.findall(r"(?<=\n\n)(?:    .*\n)+", re.sub(r"```.*?```", "", text, flags=re.DOTALL))
            for number, lines in enumerate(filter(HAS_STEPS.search, indented), 1):
                yield str(path.relative_to(ROOT)), f"{SURROUNDINGS}@app.task\ndef fragment_{number}(ctx):\n{lines}"


def handlers_with_steps(code: str) -> list[str]:
    functions = (x for x in ast.parse(code).body if isinstance(x, ast.FunctionDef) and x.decorator_list)
    return [x.name for x in functions if HAS_STEPS.search(ast.unparse(x))]


class Killer:
    """The fault of the proxy."""

    def __init__(self, client: overwatch.Client) -> None:
        self.client, self.lock = client, threading.Lock()
        self.seen: Counter[str] = Counter()
        self.killed: set[tuple[str, str]] = set()
        self.worker = ""
        self.to_fail: set[str] = set()

    def __call__(self, method: str, path: str, body: bytes) -> dict[str, Any] | None:
        if path == "/workers/steps":
            return {"attempts": [self.exchange(x) for x in json.loads(body)["attempts"]]}
        if path == "/workers/sync":
            request = json.loads(body)
            self.worker = request["worker"]
            for outcome in request.get("finish", ()):
                if outcome["id"] in self.to_fail and "result" in outcome and not self.is_killed(outcome):
                    self.to_fail.remove(outcome["id"])
                    self.end(outcome, status="failed", message="the test's failure", retryable=False)
        return None

    def is_killed(self, attempt: dict[str, Any]) -> bool:
        return (attempt["id"], attempt["token"]) in self.killed

    def end(self, attempt: dict[str, Any], **outcome: Any) -> None:
        self.killed.add((attempt["id"], attempt["token"]))
        finish = [{"id": attempt["id"], "token": attempt["token"], **outcome}]
        self.client.request("POST", "/workers/sync", {"worker": self.worker, "finish": finish})

    def exchange(self, item: dict[str, Any]) -> Any:
        calls = [x for x in item.get("steps", ()) if x["kind"] != "mark" and x.get("op") not in ("update", "running")]
        labels = [json.dumps([item["id"], x["kind"], x["name"], x.get("op")]) for x in calls]
        with self.lock:
            if not self.is_killed(item):
                times = min((self.seen[x] for x in labels), default=2)
                self.seen.update(labels)
                reply = times and self.client.request("POST", "/workers/steps", {"attempts": [item]})["attempts"][0]
                if times >= 2:
                    return reply
                self.end(item, status="released")
        return {"id": item["id"], "error": {"code": "conflict", "message": "killed", "errors": []}}


class ManualStepsTest(NodeTestCase):
    maxDiff = None

    def setUp(self) -> None:
        self.killer = Killer(self.client)
        self.proxy = self.enter(Proxy(self.node.url, self.killer))
        self.ledger: list[tuple[str, str]] = []  # what ran, and its idempotency key
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(self.directory())
        self.addCleanup(logging.disable, logging.NOTSET)
        logging.disable(logging.ERROR)
        run = _step_function.Execution.run

        def recording_run(*arguments: Any) -> Any:
            if (place := _step_place._place.get()) and place.key:
                self.ledger.append((place.description, place.key))
            return run(*arguments)

        self.enter(mock.patch.object(_step_function.Execution, "run", recording_run))

    def load(self, code: str, number: int) -> tuple[overwatch.App, dict[str, Any]]:
        """Runs only the definitions. Their task types get a prefix, and their outside services are stand-ins."""
        app = overwatch.App(self.proxy.url, timeout=WAIT)

        def task(function: Any = None, **options: Any) -> Any:
            if not callable(function):
                return lambda x: task(x, **options)
            return app.task(f"example{number}.{function.__name__}", **{**options, "process": False})(function)

        module = types.ModuleType(f"example{number}")
        self.enter(mock.patch.dict(sys.modules, {module.__name__: module}))
        names = vars(module)
        names |= dict.fromkeys(("app", "old", "renamed", "versioned"), mock.Mock(task=task, client=app.client))
        services = {x: mock.Mock(**{"create_server.return_value": None}) for x in ("cloud", "Order", "send_mail")}
        names |= {"overwatch": overwatch, "time": mock.Mock(), **services}
        names["bank"] = mock.Mock(**{"charge.return_value": None})
        names["effect"] = lambda *entry: self.ledger.append(entry)
        for node in ast.parse(code).body:
            source = ast.unparse(node)
            is_setup = isinstance(node, ast.Import | ast.ImportFrom | ast.Assign)
            is_replaced = re.search(r"overwatch.App|django|\.models|import time$", source)
            if isinstance(node, ast.FunctionDef) or (is_setup and not is_replaced):
                exec(source, names)
        return app, names

    def run_until_it_rests(self, handle: Any, name: str) -> None:
        def is_idle() -> bool:
            task = handle.info()
            has_replied = name != "chat" or "3" in handle.published_values()
            return task["status"] == "pending" and has_replied

        if name in KEEP_WAITING:
            eventually(is_idle)
        else:
            self.assertNotEqual(handle.wait_for_rollback(WAIT), "failed")

    def retry(self, handle: Any) -> Any:
        try:
            return handle.retry()
        except overwatch.ConflictError as error:
            self.assertEqual([x["field"] for x in error.errors], ["/force"])
            return handle.retry(force=True)

    def check(self, app: overwatch.App, task: Any, name: str, arguments: list[Any], signals: list[Any]) -> None:
        self.ledger.clear()
        first = task.options(resources={"exclusive": [name]}).submit(*arguments)  # the account needs a lock
        self.killer.to_fail.add(first.id)
        for signal in signals:
            first.signal(*signal)
        with overwatch.Worker(app, lease=WAIT, drain_timeout=0):
            self.run_until_it_rests(first, name)
            first.cancel()
            self.assertNotEqual(first.wait_for_rollback(WAIT), "failed")
            self.assertNotEqual(first.info()["status"], "completed")
            second = self.retry(first)
            self.run_until_it_rests(second, name)
            self.assertEqual(second.info()["status"], "pending" if name in KEEP_WAITING else "completed")
        self.assertTrue(any(x == first.id for x, _ in self.killer.killed))

        # The trip has two children with a step of that name.
        undone = {key for what, key in self.ledger if what.startswith("the undo")}
        keys = defaultdict(set)
        for what, key in self.ledger:
            keys[what] |= {key} - undone if what.startswith("step") else set()
        wanted = {x: 2 if x == "step 'reserve'" else 1 for x in keys if x.startswith("step")}
        self.assertEqual({x: len(keys[x]) for x in wanted}, wanted)

        ran, requests = len(self.ledger), len(self.proxy.requests)
        fails_on_purpose = ["the handler raises ConnectionError: the mail server is down"]
        self.assertEqual(replay_task(app, second), fails_on_purpose if name == "bill" else [])
        self.assertEqual(self.ledger[ran:], [])
        self.assertEqual([x for x in self.proxy.requests[requests:] if x[0] != "GET" and "/workers" not in x[1]], [])
        if name == "chat":
            replies = [{"text": "0: you said hello"}, {"error": "the message is empty"}, {"text": "2: you said bye"}]
            self.assertEqual(list(second.published_values().values()), replies)
        second.cancel()

    def test_each_step_has_its_effect_under_one_key_that_was_not_undone(self) -> None:
        found = []
        for number, (path, code) in enumerate(programs()):
            app, names = self.load(code, number)
            for name in handlers_with_steps(code):
                found.append(f"{path} {name}")
                if case := CASES.get(found[-1]):
                    with self.subTest(found[-1]):
                        self.check(app, names[name], name, *case)
        self.assertEqual(sorted(found), sorted(CASES))
        stored = {x.key.partition("/")[0] + " " + x.value.decode() for x in self.client.list_keys()}
        [account] = (x for x in stored if x.startswith("accounts "))
        self.assertEqual(json.loads(account.removeprefix("accounts "))["balance"], 10)
        trip = {f"reservations {x} Oslo" for x in ("payment for", "flight to", "hotel in")}
        self.assertEqual((stored - {account}, len(list(self.client.list_keys()))), (trip, 4))
