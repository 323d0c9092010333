"""Runs the table that the implementations of durable steps share; see `../step_cases.md`."""

import json
import uuid
from concurrent.futures import Future
from datetime import datetime, timedelta, timezone

from support import HERE, TestCase, overwatch

from overwatch._bridge import run_inline  # isort: skip
from overwatch._executor import execute  # isort: skip

TASK_ID = "01a20429-b4f1-7000-8000-0cf1c204a564"
TIME = "2026-01-01T00:00:00.000Z"


class SimulatedNode:
    longest_pause = 1.0

    def __init__(self, history):
        self.records = [{"status": "completed", "result": None, **x, "number": i} for i, x in enumerate(history, 1)]
        self.writes = []

    def task_fields(self, spec):
        return {"task_type": spec.task_type, "payload": spec.payload}

    def send(self, item, stopping, specs):
        writes = json.loads(item).get("steps")
        reply = Future()
        if any(x.get("duration") == "1 month" for x in writes or ()):
            reply.set_exception(overwatch.InvalidRequestError("/duration: expected a duration, got 1 month", "invalid"))
            return reply
        steps = self.records if writes is None else list(filter(None, map(self.write, writes)))
        reply.set_result(json.loads(json.dumps({"steps": steps, "scope": TASK_ID, "next": None, "payload": {}})))
        return reply

    def write(self, write):
        self.writes.append(write)
        kind, operation = write["kind"], write.get("op", "put")
        key = "run" if kind == "undo" else kind, write["name"]
        record = next((x for x in self.records if (x["kind"], x["name"]) == key), None)
        if kind == "rollback" and operation != "begin":
            return None
        if kind == "undo":
            record["undone_at"] = TIME
        elif operation == "update":
            record.update({x: write[x] for x in ("final", "note") if x in write})
        elif operation in ("abandon", "cancel"):
            record["status"] = "cancelled"
        elif kind != "hold" and (not record or kind == "value" or (kind == "run" and record["status"] != "completed")):
            if not record:
                self.records.append(record := {"number": len(self.records) + 1, "result": None, "started_at": TIME})
            record.update({"in_doubt": operation == "begin", **write})
            ended = "started" if operation == "begin" else "failed" if "error" in write else "completed"
            record["status"] = "waiting" if kind in ("sleep", "wait", "child") and write.get("duration") != 0 else ended
            if kind == "child":
                record["child"] = str(uuid.uuid4())
        return record


class Count(int):
    """An annotation that checks its data, which `int` does not."""


overwatch.register_codec(Count, encode=int, decode=Count)


class Handler:
    def __init__(self, calls):
        self.calls, self.effects, self.values = calls, [], []
        self.children = {}

    def run(self, ctx):
        caught = RuntimeError("thrown")
        for call in self.calls:
            if call.get("throw"):
                raise caught
            try:
                self.values.append(self.perform(ctx, call))
            except Exception as error:
                if not call.get("catch"):
                    raise
                caught = error
                self.values.append("caught")

    def perform(self, ctx, call):
        item = call.get("item")
        if "sleep" in call:
            return ctx.sleep(call["sleep"], "1 month" if call.get("refused") else "1h", item=item)
        if "sleep_until" in call:
            return ctx.sleep_until(call["sleep_until"], datetime.now(timezone.utc) + timedelta(seconds=call["seconds"]))
        if "now" in call:
            return ctx.now().isoformat(timespec="milliseconds").replace("+00:00", "Z")
        if "publish" in call:
            return ctx.publish(call["publish"], call["value"])
        if "cancel" in call:
            return ctx.cancel_child(self.children[call["cancel"]])
        if "signal" in call:
            return ctx.wait_for_signal(call["signal"], item=item, type=Count if call.get("integer") else None)
        spec = overwatch.TaskSpec("child", call.get("payload"))
        options = {"item": item, "undo_with_parent": call.get("undo_with_parent", False)}
        if "call" in call:
            return ctx.call(call["call"], spec, **options)
        if "submit" in call:
            self.children[call["submit"]] = ctx.submit(call["submit"], spec, **options)
            return None

        def function():
            self.record("defer " if "defer" in call else "")
            if "error" in call:
                raise overwatch.Refused("declined") if call["error"] == "refused" else OSError("down")
            return call.get("result")

        if "defer" in call:
            return ctx.defer(call["defer"], function, item=item)
        retry = {"max_attempts": 2, "base": "1h"} if call.get("backoff") else None
        undos = {x: lambda *_, x=x: self.record(f"{x} ") for x in ("undo", "undo_by_key") if call.get(x)}
        return ctx.step(call["step"], function, item=item, retry=retry, **undos)

    def record(self, prefix):
        self.effects.append(prefix + overwatch.step_key().removeprefix(f"{TASK_ID}:"))


def as_listed(write):
    derived = {"base": write.get("note", {}).get("base"), "seconds": write.get("duration"), "failed": "error" in write}
    return {"op": "put", "in_doubt": False, "keep_locks": False, **derived, **write}


class StepCasesTest(TestCase):
    def test_every_case(self):
        for case in json.loads((HERE.parent / "step_cases.json").read_text(encoding="utf-8")):
            if not case.get("libraries", True):
                continue
            with self.subTest(case["name"]):
                self.check(case)

    def check(self, case):
        app, node = overwatch.App(), SimulatedNode(case["history"])
        handler = Handler(case["calls"])
        hook = (lambda *_: handler.effects.append("hook")) if case.get("hook") else None
        app.task("case", rollback=hook)(handler.run)
        attempt = {"id": TASK_ID, "attempt": 1, "token": "1.1", "task_type": "case", "name": "case", "payload": {}}
        attempt |= {"subsystem": "core", "priority": "normal", "tags": [], "context": {}, "parents": [], "limit": 60}
        attempt |= {"resumed": True, "on_exhausted": case.get("on_exhausted")}
        attempt["rollback_of"] = TASK_ID if case.get("rollback") else None
        end, message = "completed", ""
        try:
            run_inline(execute(app, overwatch.Context(attempt, lambda *_: None, node)))
        except overwatch.Suspended:
            end = "suspended"
        except Exception as error:
            end, message = "refused" if isinstance(error, overwatch.ReplayError) else "failed", str(error)
        self.assertEqual((end, handler.effects), (case["end"], case["effects"]), message)
        self.assertIn(case.get("message", ""), message)
        self.assertEqual(handler.values, case.get("values", handler.values))
        final = [x["name"] for x in node.records if x.get("final")]
        self.assertEqual(final, case.get("final", final))
        self.assertEqual(any(x["kind"] == "hold" for x in node.writes), case.get("held", False))
        self.assertEqual([x["name"] for x in node.writes if x.get("op") == "unreached"], case.get("unreached", []))
        registrations = [x for x in node.writes if (x["kind"], x.get("op")) == ("rollback", "begin")]
        self.assertEqual(len(registrations), case.get("hook_registered", False))
        writes = [as_listed(x) for x in node.writes if x not in registrations]
        writes = [x for x in writes if x["op"] not in ("update", "unreached") and x["kind"] != "hold"]
        writes = [x for x in writes if x["kind"] != "mark" or (x["name"] == "strict" and not case.get("common"))]
        self.assertEqual(len(writes), len(case["writes"]), writes)
        for write, expected in zip(writes, case["writes"], strict=True):
            self.assertEqual({field: write.get(field) for field in expected}, expected)
