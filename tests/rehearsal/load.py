"""Steady work for the handlers of both languages, and the verdict on it. It needs only a client and a ledger."""

import contextlib
import itertools
import threading
import time
from datetime import datetime

from common import TimedOut, overwatch, wait_until

LANGUAGES = ("python", "typescript")

# A long task outlasts `node.drain-timeout` (10 s) even if it began one interval before the stop, and a worker's drain
# (20 s) can finish it. Seven of them run at once, which a worker's 10 slots allow.
LONG_SECONDS = 13
INTERVALS = {"short": 1, "long": 2, "steps": 2, "entity": 1}  # seconds between two submits, for each language
SCHEDULE_SECONDS = 2  # as the handlers declare
KINDS = (*INTERVALS, "schedule", "rule")

BURST = 25
BURST_TASKS = {"task_type": "noop", "status": "pending"}
RULES = {
    # Each short task causes one more.
    "react": (
        "task_completed",
        "^%a+/short/",
        "return {name = 'reaction', task_type = event.task_type,"
        " payload = {effect = (event.task_name:gsub('short', 'rule'))}}",
    ),
    # A rule fires 60 times per minute for tasks that a rule created, so those of `burst` queue events for `follow`.
    # Both take cancels, because nothing else causes those and each event costs each of its rules an evaluation.
    "burst": (
        "task_cancelled",
        "^burst/",
        f"local tasks = {{}} for i = 1, {BURST} do tasks[i] = "
        "{name = 'queued/' .. event.task_name .. '/' .. i, task_type = 'noop', scheduled_at = '+1d'} end return tasks",
    ),
    "follow": (
        "task_cancelled",
        "^queued/",
        "return {name = 'reaction', task_type = 'python_short', payload = {effect = event.task_name}}",
    ),
}


def seconds_of(timestamp):
    return datetime.fromisoformat(timestamp).timestamp()


def is_about_the_machine(alert):
    """The test machine may really be busy or full. Missing values, however, are the node's fault."""
    is_measured = alert["reading"] is not None and alert["metric"] != "report_age" and not alert["no_data"]
    return is_measured and alert["monitor"] in ("system", "disk")


class Load:
    """`client` needs the role `operator`. `pace` multiplies the rate of short tasks."""

    def __init__(self, client, ledger, pace=1):
        self.client = client
        self._ledger = ledger
        self._intervals = INTERVALS | {"short": INTERVALS["short"] / pace}
        self._numbers = itertools.count(1)
        self._stopping = threading.Event()
        self._threads = []
        self._long_tasks = threading.Lock()  # held while one is submitted, and while there must be none
        self._failed_submits = []
        self._began = None

    def start(self):
        """Call it once the workers run, because they declare the task types and the schedules."""
        for name, (kind, pattern, make) in RULES.items():
            condition = f"event ~= nil and event.task_name:find('{pattern}') ~= nil"
            self.client.request("PUT", f"/rules/{name}", {"on": [kind], "condition": condition, "make": make})
        wait_until("the workers have declared their schedules", lambda: len(self._schedules()) == len(LANGUAGES))
        self._began = time.time()
        for language, kind in itertools.product(LANGUAGES, INTERVALS):
            self._threads.append(threading.Thread(target=self._submit_steadily, args=(language, kind), daemon=True))
            self._threads[-1].start()

    def stop(self):
        """Ends the submits."""
        self._stopping.set()
        for thread in self._threads:
            thread.join()

    def await_progress(self):
        """Returns when every kind of work has had a new effect, so that the next operation meets all of them."""
        since = time.time()
        idle = {f"{language}/{kind}" for language in LANGUAGES for kind in KINDS}

        def all_have_advanced():
            recent = (x.effect for x in self._ledger.entries() if x.time > since and not x.effect.endswith("/end"))
            idle.difference_update("/".join(effect.split("/")[:2]) for effect in recent)
            return not idle

        try:
            wait_until("every kind of work has a new effect", all_have_advanced)
        except TimedOut as error:
            raise TimedOut(f"{error}; idle: {', '.join(sorted(idle))}") from None

    @contextlib.contextmanager
    def without_long_tasks(self):
        """They would outlast the time for which a stopping node waits for its workers."""

        def is_long(task):
            return task["task_type"].endswith("_long")

        with self._long_tasks:
            wait_until("the long tasks have finished", lambda: not any(map(is_long, self._unfinished())))
            yield

    def queue_rule_events(self):
        """Returns when a rule is several seconds behind its events."""

        def has_backlog():
            rule = self.client.request("GET", "/rules/follow")
            if rule["error"] and rule["waiting_events"] >= 5:  # the error shows that its limit delays them
                return True
            self.client.submit("noop", name=f"burst/{next(self._numbers)}", scheduled_at="+1d").cancel()
            tasks = wait_until("a rule has created the burst", lambda: list(self.client.list_tasks(**BURST_TASKS)))
            for task in tasks:
                self._ledger.expect(task["name"], time.time())
            self.client.request("POST", "/tasks/bulk", {"action": "cancel", "ids": [task["id"] for task in tasks]})
            return False

        wait_until("rule events are waiting", has_backlog)

    def waiting_rule_events(self):
        return sum(self.client.request("GET", f"/rules/{name}")["waiting_events"] for name in RULES)

    def finish(self):
        """Ends the load, and waits until nothing is left that could still have an effect. Returns what went wrong."""
        self.stop()
        problems = self._finish_schedules()
        with contextlib.suppress(TimedOut):  # the ledger names what is missing
            wait_until("all effects are in the ledger", lambda: not self._ledger.missing())
        with contextlib.suppress(TimedOut):  # a lost outcome repeats its effect only after the lease
            wait_until("all tasks have finished", lambda: not self.waiting_rule_events() and not self._unfinished())
        problems += [f"unfinished: {self._describe(task)}" for task in self._unfinished()]
        return problems + self._ledger.missing() + self._ledger.unexpected() + self.problems()

    def problems(self):
        """What has gone wrong so far."""
        ended = [x for x in self.client.list_tasks(status=["failed", "cancelled"]) if x["task_type"] != "noop"]
        lost = {name: self.client.request("GET", f"/rules/{name}")["lost_events"] for name in RULES}
        alerts = self.client.list_alerts(state=["open", "acknowledged", "resolved"])
        return [
            *self._failed_submits,
            *(f"did not complete: {self._describe(task)}" for task in ended),
            *(f"lost: {count} events of the rule {name}" for name, count in lost.items() if count),
            *(
                f"false alert: {x['message']}, {self._ledger.describe(seconds_of(x['started_at']))}"
                for x in alerts
                if not is_about_the_machine(x)
            ),
        ]

    def _submit_steadily(self, language, kind):
        while not self._stopping.is_set():
            name, now = f"{language}/{kind}/{next(self._numbers)}", time.time()
            try:
                with self._long_tasks if kind == "long" else contextlib.nullcontext():
                    effects = self._submit(f"{language}_{kind}", kind, name)
            except Exception as error:  # the library has already retried
                self._failed_submits.append(f"submit failed: {name}, {self._ledger.describe(now)}: {error!r}")
            else:
                for effect in effects:
                    self._ledger.expect(effect, now)
            self._stopping.wait(now + self._intervals[kind] - time.time())

    def _submit(self, task_type, kind, name):
        """Returns the effects that the acknowledgement promises."""
        if kind == "entity":
            entity = overwatch.TaskSpec(task_type, unique_key=task_type).with_signal("message", name, message_id=name)
            self.client.submit_many([entity])
            return [name]
        payload = {"effect": name} | ({"seconds": LONG_SECONDS} if kind == "long" else {})
        self.client.submit(task_type, payload, name=name)
        if kind == "short":
            return [name, name.replace("short", "rule")]
        return [f"{name}/{part}" for part in (("begin", "end") if kind == "long" else (0, 1, 2, "child", "last"))]

    def _schedules(self):
        return self.client.request("GET", "/schedules")["schedules"]

    def _finish_schedules(self):
        """A handler does not know its scheduled time. So the clock gives the runs, and their tasks give the effects."""
        ended, problems = time.time(), []
        wait_until("the schedules are current", lambda: all(seconds_of(x["next"]) > ended for x in self._schedules()))
        for schedule in self._schedules():
            self.client.request("POST", f"/schedules/{schedule['name']}/pause")
        due = [x for x in range(int(self._began) + 1, int(ended)) if x % SCHEDULE_SECONDS == 0]
        for language in LANGUAGES:
            tasks = self.client.list_tasks(task_type=f"{language}_scheduled")
            runs = {seconds_of(task["scheduled_at"]): task["id"] for task in tasks}  # a second task is unexpected
            for moment, task_id in runs.items():
                self._ledger.expect(f"{language}/schedule/{task_id}", moment)
            missed = (self._ledger.describe(x) for x in due if x not in runs)
            problems += (f"lost: a run of the {language} schedule, due {when}" for when in missed)
        return problems

    def _unfinished(self):
        tasks = self.client.list_tasks(status=["pending", "queued", "running"])
        ours = (x for x in tasks if x["task_type"].startswith(LANGUAGES))
        return [x for x in ours if x["waits_for"] != "signal:message"]

    def _describe(self, task):
        created = self._ledger.describe(seconds_of(task["created_at"]))
        state = task["error"] or task["waits_for"] or ""
        return f"{task['name']} ({task['id']}), created {created}, is {task['status']} {state}"
