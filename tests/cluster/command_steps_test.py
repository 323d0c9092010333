#!/usr/bin/env python3
"""Durable steps in named commands, the command line and MCP, on a node that requires HTTPS clients to have a key.

Usage: command_steps_test.py OVERWATCH [TEST...]
"""

import json
import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

BINARY = str(Path(sys.argv.pop(1)).resolve())
WAIT_SECONDS = 60
MANUAL = Path(__file__).resolve().parents[2] / "docs/built-in.md"

# Each command's script. `effect` leaves a line in a file that has the name of the task, as its undos do.
PRELUDE = """set -eu
export EFFECTS="$SHARED/${OVERWATCH_ROLLBACK_OF:-$OVERWATCH_TASK_ID}"
effect() { printf '%s\\n' "$*" >> "$EFFECTS"; }
step() { "$OVERWATCH_BIN" step "$@"; }
"""
SCRIPTS = {
    "twice": r"""
        step bytes -- sh -c 'echo "$OVERWATCH_IDEMPOTENCY_KEY" >> "$EFFECTS"; printf "\377\000a\n\n"' > bytes
        effect "$(od -An -tx1 bytes)"
        effect "$(step arguments -- printf '%s|' '[1, 2]' '' -- --help 'ä"')"
        for i in 1 2; do effect "$(step "loop-$i" -- echo "$i.$OVERWATCH_ATTEMPT")"; done
        step flaky -- sh -c 'test "$OVERWATCH_ATTEMPT" = 2 || exit 7'
    """,
    "order": """
        trap 'effect trapped' EXIT TERM
        step charge --undo refund -- sh -c 'echo charged >> "$EFFECTS"; echo receipt 17'
        step reserve --undo refund -- printf '\\377' > /dev/null
        step nap --sleep 50ms
        step never --wait-for-signal --timeout 50ms || test $? = 124
        step 'ship/ped' --wait-for-signal
        trap - EXIT
    """,
    "refund": 'effect "$OVERWATCH_IDEMPOTENCY_KEY $(od -An -c | tr -d " ")"',
    "parallel": """
        step slow -- sh -c 'echo ran >> "$EFFECTS"; until test -e "$EFFECTS.go"; do sleep 0.05; done' &
        until test -e "$EFFECTS"; do sleep 0.05; done
        step go --wait-for-signal
        wait
    """,
    "fan": """
        printf '{"n":1}\\n\\n{"n":2}\\n{"n":3,"command":"refund"}\\n' > payloads
        step part --children child < payloads > "$EFFECTS" || test $? = 1
    """,
    "child": """grep -v '"n":2'""",
    "refusals": """
        try() { step "$@" 2>> "$EFFECTS" > /dev/null || effect "status $?"; }
        try a --undo nope -- true
        try b -- "$OVERWATCH_BIN" step inner -- true
        try c -- no-such-program
        try d -- sh -c 'kill -9 $$'
        echo '[]' | try e --children child
        (OVERWATCH_STEPS="${OVERWATCH_STEPS%:*}:00000000000000000000000000000000" && try f -- true)
        step largest -- head -c 524288 /dev/zero | head -c 1 > /dev/null
        step g -- head -c 524289 /dev/zero > out
    """,
    "fallback": """
        step card -- sh -c 'echo card >> "$EFFECTS"; exit 7' || effect "status $?"
        step nap --sleep 10ms
        flaky='echo try >> "$EFFECTS"; echo out; test "$(grep -c try "$EFFECTS")" = 3'
        effect "$(step flaky --max-attempts 3 --backoff fixed:1ms -- sh -c "$flaky")"
    """,
    "hangs": """
        step charge --undo doubt --timeout 100ms -- sh -c 'sleep 600; true' | cat
        exit 1
    """,
    "doubt": 'effect "in doubt: $OVERWATCH_STEP_IN_DOUBT"',
    "votes": """
        step start --first-of sleep:1h --first-of child:child > "$EFFECTS"
        for i in 1 2; do step vote --wait-for-signal >> "$EFFECTS"; done
        step last --first-of signal:vote --first-of sleep:10ms >> "$EFFECTS"
    """,
    "loop": """
        for customer in ann bob cy; do
            name=charge
            if test -e "$EFFECTS.renamed"; then name="charge-$customer"; fi
            if test -e "$EFFECTS.fixed" && test "$customer" = ann; then name=charge; fi
            step "$name" --undo refund -- sh -c 'echo "$0" >> "$EFFECTS"' "$customer" || effect "went on"
        done
    """,
    "races": 'for i in 1 2; do step race --first-of child:child --first-of child:child > /dev/null; done',
    "sends": """
        . "$SHARED/sender"
        send='for item in tea milk tea; do "$OVERWATCH_BIN" signal "$CART" add "\\"$item\\""; done'
        step send --max-attempts 2 --backoff fixed:1ms -- sh -c "$send"'; ! mkdir "$EFFECTS.sent"'
    """,
    "replayed-sends": """
        . "$SHARED/sender"
        for item in tea tea; do "$OVERWATCH_BIN" signal "$CART" add "\\"$item\\""; done
        if mkdir "$EFFECTS.failed"; then exit 1; fi
        step first --sleep 10ms
        "$OVERWATCH_BIN" signal "$CART" add '"milk"'
        step second --sleep 10ms
    """,
    "counted": "step nap --sleep 1s",
    "confined": """
        step escalate --undo refund -- true 2>&1 || true
        step who -- id -un
        step nap --sleep 10ms
    """,
    "drops": 'setpriv --reuid 65534 "$OVERWATCH_BIN" step who -- true',
}

# The script of the manual. It is killed once after each call, and once between the effect of a charge and its record.
[MANUAL_SCRIPT] = re.findall(r"(?m)^    set -e\n(?:    .*overwatch step.*\n)+", MANUAL.read_text(encoding="utf-8"))
SCRIPTS["manual"] = r"""
    export SCRIPT=$$
    printf '{"parcel":1}\n{"parcel":2}\n' > parcels.jsonl
    cat > charge-card <<'END'
#!/bin/sh
echo "$OVERWATCH_IDEMPOTENCY_KEY" >> "$EFFECTS"
if mkdir "$EFFECTS.charged"; then kill -9 "$SCRIPT" "$PPID"; fi
echo receipt
END
    chmod +x charge-card
    overwatch() {
        "$OVERWATCH_BIN" "$@"
        if mkdir "$EFFECTS.$2"; then kill -9 "$SCRIPT"; fi
    }
""" + MANUAL_SCRIPT.replace("/srv/shop", ".").replace("--sleep 1h", "--sleep 1ms")
SCRIPTS["print-label"] = 'echo "$(cat)" >> "$SHARED/labels"'
SCRIPTS["counted-loop"] = SCRIPTS["loop"]
OPTIONS = dict.fromkeys(("counted", "counted-loop"), 'interrupted = "count"') | {"confined": 'user = "nobody"'}


def wait_for(condition):
    deadline = time.monotonic() + WAIT_SECONDS
    while not (value := condition()):
        assert time.monotonic() < deadline, "the condition never held"
        time.sleep(0.05)
    return value


class CommandStepsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.home = Path(cls.enterClassContext(tempfile.TemporaryDirectory(prefix="overwatch-steps-")))
        cls.home.chmod(0o755)
        cls.binary = cls.home / "overwatch"  # where another user can run it
        try:
            os.link(BINARY, cls.binary)
        except OSError:
            shutil.copy(BINARY, cls.binary)
        reserved = cls.enterClassContext(socket.socket())
        reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reserved.bind(("127.0.0.1", 0))
        port = reserved.getsockname()[1]
        cls.environment = {"PATH": os.environ["PATH"], "HOME": str(cls.home)}
        cls.cli("cluster", "init-ca", "ca")
        cls.cli("cluster", "issue", "ca", "node", "--host", "127.0.0.1")
        cls.environment |= {"OVERWATCH_URL": f"https://127.0.0.1:{port}", "OVERWATCH_CA_FILE": "ca/ca.crt"}

        commands = ""
        for name, script in SCRIPTS.items():
            path = cls.home / f"{name}.sh"
            path.write_text(PRELUDE + script, encoding="utf-8")
            path.chmod(0o644)
            commands += f'{name} {{\nargv = ["/bin/sh", "{path}"]\nenvironment {{ SHARED = "{cls.home}" }}\n'
            commands += f"{OPTIONS.get(name, '')}\n}}\n"
        tls = f'certificate = "{cls.home}/ca/node.crt"\nkey = "{cls.home}/ca/node.key"'
        config = cls.home / "node.conf"
        config.write_text(f"http {{\nport = {port}\n{tls}\n}}\ncommands {{\n{commands}}}\n")
        cls.addClassCleanup(cls.cli, "stop", code=None)
        cls.cli("start", "--daemon", "--config-file", config)
        cls.keys = {x: cls.json("access", "create", x, "--role", x)["secret"] for x in ("operator", "viewer")}
        cls.cli("stop")
        cls.environment["OVERWATCH_KEY"] = cls.keys["operator"]
        cls.cli("start", "--daemon", "--config-file", config, "--http-loopback-role", "none")

    @classmethod
    def cli(cls, *arguments, text="", code=0, **variables):
        result = subprocess.run(
            [cls.binary, *arguments],
            input=text,
            env=cls.environment | variables,
            cwd=cls.home,
            capture_output=True,
            encoding="utf-8",
            timeout=WAIT_SECONDS,
            check=False,
        )
        assert code in (None, result.returncode), f"{arguments}: {result.returncode}\n{result.stdout}{result.stderr}"
        return result

    @classmethod
    def json(cls, *arguments):
        return json.loads(cls.cli("--json", *arguments).stdout)

    def submit(self, command, attempts=1):
        payload = json.dumps({"command": command})
        retry = ["--max-attempts", str(attempts), "--backoff", "fixed:1ms"]
        return self.json("create-task", command, "--payload", payload, *retry)["id"]

    def reaches(self, task, field, *values):
        return wait_for(lambda: (found := self.json("show", task))[field] in values and found)

    def ended(self, task, status="completed"):
        found = self.reaches(task, "status", "completed", "failed", "cancelled")
        self.assertEqual(found["status"], status, found["error"])
        return found

    def effects(self, task):
        return (self.home / task).read_text(encoding="utf-8").splitlines()

    def tool(self, tool, role="operator", **arguments):
        call = {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": tool, "arguments": arguments}}
        reply = self.cli("mcp", text=json.dumps(call) + "\n", OVERWATCH_KEY=self.keys[role])
        return json.loads(reply.stdout)["result"]["content"][0]["text"]

    def steps(self, task):
        return {x["name"]: x for x in json.loads(self.tool("read_task_steps", "viewer", id=task))["steps"]}

    def test_a_retry_prints_stored_output_and_reruns_only_the_failed_step(self):
        task = self.submit("twice", attempts=2)
        first_error = self.ended(task)["attempts"][0]["error"]["message"]
        self.assertRegex(first_error, 'exit status 7: overwatch: step "flaky": "sh" ended with exit status 7')
        each_attempt = [" ff 00 61 0a 0a", '[1, 2]||--|--help|ä"|', "1.1", "2.1"]
        self.assertEqual(self.effects(task), [f"{task}:bytes", *each_attempt, *each_attempt])
        self.assertEqual(self.steps(task)["loop-2"]["result"], "2.1\n")

    def test_a_script_sleeps_and_waits_for_a_signal_without_failing(self):
        task = self.submit("order")
        self.reaches(task, "waits_for", "signal:ship/ped")
        shown = self.cli("show", task).stdout
        self.assertRegex(shown, r"status +pending \(suspended\)")
        self.assertRegex(shown, r"charge +run +completed +1 +20.* [mu]?s +undo: refund; \"receipt 17")
        self.assertRegex(shown, r"never +wait +timed_out")
        send = "signal", "--message-id", "event-17", task, "ship/ped"
        self.assertIn("signal ship/ped sent", self.cli(*send, "-", text='{"parcel": [1.10]}').stdout)
        self.assertIn("already sent", self.cli(*send, "2").stdout)
        self.assertEqual(self.ended(task)["result"], {"parcel": [1.1]})
        self.assertEqual(self.effects(task), ["charged"])
        self.assertRegex(self.cli("show", task).stdout, r"\d+ +\(suspended\)\n")
        self.cli("signal", task, "late", code=4)

    def test_a_cancel_runs_the_undo_commands_newest_first(self):
        task = self.submit("order")
        self.reaches(task, "waits_for", "signal:ship/ped")
        self.cli("cancel", task)
        self.reaches(task, "rollback", "done")
        undos = [f"{task}:reserve:undo 377", f"{task}:charge:undo receipt17\\n"]
        self.assertEqual(self.effects(task), ["charged", *undos])
        rollback = self.cli("show", task).stdout.split("rollback task")[-1].strip()
        self.assertRegex(self.cli("show", rollback).stdout, f"rollback of +{task}")

    def test_the_script_of_the_manual_charges_under_one_key_that_was_not_refunded(self):
        def labels():
            return sorted(json.loads(x)["parcel"] for x in self.effects("labels"))

        first = self.submit("manual", attempts=10)
        self.reaches(first, "waits_for", "signal:shipped")
        self.assertEqual(labels(), [1, 2])
        self.cli("cancel", first)
        self.reaches(first, "rollback", "done")
        self.assertEqual(self.effects(first), [f"{first}:charge"] * 2 + [f"{first}:charge:undo receipt\\n"])
        self.cli("retry", first)
        second = self.json("show", first)["retried_by"]["id"]
        self.cli("signal", second, "shipped")
        self.assertEqual(sum(x["error"] is not None for x in self.ended(second)["attempts"]), 5)
        self.assertEqual(self.effects(second), [f"{second}:charge"] * 2)
        self.assertEqual(labels(), [1, 1, 2, 2], "a script repeats what follows an undone step")

    def test_a_suspension_waits_for_running_steps_and_an_agent_signals_it(self):
        task = self.submit("parallel")
        wait_for(lambda: "go" in self.steps(task))
        self.assertEqual(self.json("show", task)["status"], "running")
        (self.home / f"{task}.go").touch()
        self.reaches(task, "waits_for", "signal:go")
        self.assertIn("requires the role operator", self.tool("signal_task", "viewer", id=task, name="go"))
        self.assertIn("/date", self.tool("signal_task", id=task, name="go", date=1))
        self.assertIn("/name", self.tool("signal_task", id=task))
        self.assertFalse(json.loads(self.tool("signal_task", id=task, name="go", data=["yes"]))["existing"])
        self.ended(task)
        self.assertEqual(self.steps(task)["go"]["result"], ["yes"])
        self.assertEqual(self.effects(task), ["ran"])

    def test_a_handled_failure_is_final_and_a_step_has_its_own_retries(self):
        task = self.submit("fallback")
        self.ended(task)
        effects = self.effects(task)
        self.assertEqual([x for x in effects if x != "status 7"], ["card", "try", "try", "try", "out"])
        self.assertEqual(effects.count("status 7"), 2)

    def test_a_timeout_kills_the_processes_of_a_step_and_its_undo_runs(self):
        task = self.submit("hangs")
        self.reaches(task, "rollback", "done")
        self.assertEqual(self.steps(task)["charge"]["error"], '"sh" timed out')
        self.assertEqual(self.effects(task), ["in doubt: 1"])

    def test_each_wait_takes_the_next_signal(self):
        task = self.submit("votes")
        self.cli("signal", task, "vote", "1", "--message-id", "a")
        self.assertFalse(json.loads(self.tool("signal_task", id=task, name="vote", data=1, message_id="b"))["existing"])
        self.ended(task)
        self.assertEqual(self.effects(task), ["child:child", '{"command":"child"}', "1", "1", "sleep:10ms", "null"])

    def signals(self, task):
        steps = json.loads(self.tool("read_task_steps", "viewer", id=task))["steps"]
        return [x["result"] for x in steps if x["kind"] == "signal"]

    def test_equal_signals_all_arrive(self):
        task = self.submit("order")
        for _ in range(2):
            self.cli("signal", task, "add", '"tea"')
            self.tool("signal_task", id=task, name="add", data="tea")
        self.assertEqual(self.signals(task), ["tea"] * 4)

    def test_a_step_that_runs_twice_sends_each_signal_once(self):
        cart = self.submit("order")
        key, ca = self.keys["operator"], self.home / "ca/ca.crt"
        (self.home / "sender").write_text(f"export CART={cart} OVERWATCH_KEY={key} OVERWATCH_CA_FILE={ca}")
        self.ended(self.submit("sends"))
        self.assertEqual(self.signals(cart), ["tea", "milk", "tea"])

    def test_signals_outside_steps_are_sent_again_only_until_the_task_has_a_step(self):
        cart = self.submit("order")
        key, ca = self.keys["operator"], self.home / "ca/ca.crt"
        (self.home / "sender").write_text(f"export CART={cart} OVERWATCH_KEY={key} OVERWATCH_CA_FILE={ca}")
        self.ended(self.submit("replayed-sends", 2))
        self.assertEqual(self.signals(cart), ["tea"] * 4 + ["milk"])

    def test_a_repeated_name_holds_the_task_until_its_advice_is_followed(self):
        for command in "loop", "counted-loop":
            task = self.submit(command)
            error = self.reaches(task, "held", True)["error"]["message"]
            self.assertRegex(error, "keep its name and make it first. Put the item's id")
            (self.home / f"{task}.renamed").touch()
            self.cli("retry", task)
            self.assertIn("may repeat the stored step", self.reaches(task, "held", True)["error"]["message"])
            self.assertEqual(self.effects(task), ["ann"])
            (self.home / f"{task}.fixed").touch()
            self.cli("retry", task)
            self.ended(task)
            self.assertEqual(self.effects(task), ["ann", "bob", "cy"])

    def test_the_children_of_races_are_numbered(self):
        task = self.submit("races")
        self.ended(task)
        self.assertEqual([x for x in self.steps(task) if "[" not in x], ["race", "race#2", "race#3", "race#4"])

    def test_children_run_a_named_command_for_each_line(self):
        task = self.submit("fan")
        self.ended(task)
        results = [json.loads(line) for line in self.effects(task)]
        self.assertEqual(results, [{"n": 1, "command": "child"}, None, {"n": 3, "command": "child"}])
        self.assertRegex(self.cli("show", self.steps(task)["part#2"]["child"]).stdout, f"parent +{task}")

    def test_refusals_name_their_cause_and_are_not_retried(self):
        task = self.submit("refusals", attempts=2)
        found = self.ended(task, "failed")
        self.assertIn("exceeds the 524288 bytes", found["error"]["message"])
        self.assertEqual(found["attempt"], 1)
        causes = [
            '"nope" is not a named command.*status 125',
            "inside another step.*status 125",
            "cannot be run.*status 127",
            "killed by signal 9.*status 137",
            "line 1 of the input is not a JSON object.*status 125",
            "has ended.*status 125",
        ]
        self.assertRegex(" ".join(self.effects(task)), ".*".join(causes))
        statuses = {name: step["status"] for name, step in self.steps(task).items()}
        self.assertEqual(statuses, {"b": "failed", "c": "failed", "d": "failed", "largest": "completed", "g": "failed"})
        self.assertIn("interrupted = count", self.ended(self.submit("counted"), "failed")["error"]["message"])

    def test_outside_a_task_nothing_runs(self):
        self.assertIn("only in a named command", self.cli("step", "s", "--", "touch", "ran", code=125).stderr)
        self.assertFalse((self.home / "ran").exists())

    @unittest.skipUnless(os.geteuid() == 0, "only root can run a command as another user")
    def test_steps_belong_to_the_user_of_the_command(self):
        task = self.submit("confined")
        self.ended(task)
        self.assertEqual(self.steps(task)["who"]["result"], "nobody\n")
        self.assertIn('"refund" must run as user "nobody"', self.cli("logs", task).stdout)
        self.assertIn("user 65534 cannot use", self.ended(self.submit("drops"), "failed")["error"]["message"])


if __name__ == "__main__":
    unittest.main()
