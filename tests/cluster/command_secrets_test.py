#!/usr/bin/env python3
"""command_secrets_test.py OVERWATCH: the values of an environment file in steps and results."""

import json
import unittest
from typing import Any

from home_node import Node, wait_for

PASSWORD = "correct-horse-42"
VARIABLES = {
    "DB_PASSWORD": PASSWORD,
    "stripeKey": "sk_live_123",
    "DATABASE_URL": "postgres://shop:p%40ss-word@db/shop",
    "LOGIN": "open-sesame",
    "STORAGE_TYPE": "local",
    "AUTH_DRIVER": "file",
    "AUTHOR": "annie",
}


class CommandSecretsTest(unittest.TestCase):
    def start(self, **scripts: str) -> None:
        self.node = Node(self)
        self.node.conf_d.mkdir(parents=True)
        variables = self.node.home / "app.env"
        variables.write_text("".join(f"{name}={value}\n" for name, value in VARIABLES.items()))
        prelude = f'cd {self.node.home}; step() {{ "$OVERWATCH_BIN" step "$@"; }}\n'
        options = f'environment-file = "{variables}"'
        argvs = {name: json.dumps(["/bin/sh", "-c", prelude + script]) for name, script in scripts.items()}
        commands = [f"{name} {{ argv = {argv}, {options} }}" for name, argv in argvs.items()]
        (self.node.conf_d / "commands.conf").write_text("commands {\n" + "\n".join(commands) + "\n}\n")
        self.node.start()

    def run_command(self, name: str, *options: str) -> Any:
        task = self.node.json("create-task", name, "--payload", json.dumps({"command": name}), *options)["id"]
        return wait_for(lambda: (x := self.node.json("show", task))["status"] in ("completed", "failed") and x)

    def steps(self, task: str) -> dict[str, Any]:
        call = {"name": "read_task_steps", "arguments": {"id": task}}
        request = json.dumps({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": call})
        reply = json.loads(self.node.run("mcp", text=request + "\n").stdout)
        return {x["name"]: x for x in json.loads(reply["result"]["content"][0]["text"])["steps"]}

    def read(self, name: str) -> bytes:
        path = self.node.home / name
        return path.read_bytes() if path.exists() else b""

    def test_steps_show_what_the_log_shows_and_replays_and_undos_get_the_exact_output(self) -> None:
        self.start(
            migrate="""
                step text --undo revert -- echo "shop:$DB_PASSWORD@db is $STORAGE_TYPE" >> replayed
                step binary -- printf '\\377%s' "$DB_PASSWORD" >> replayed
                step plain -- echo nothing
                step missing -- "/no/$DB_PASSWORD"
            """,
            revert="cat > undone",
        )
        task = self.run_command("migrate", "--max-attempts", "2", "--backoff", "fixed:1ms")["id"]
        text = f"shop:{PASSWORD}@db is local\n".encode()
        wait_for(lambda: self.read("undone") == text)
        self.assertEqual(self.read("replayed"), (text + b"\xff" + PASSWORD.encode()) * 2)
        self.node.start()
        steps = self.steps(task)
        self.assertEqual(steps["text"]["result"], "shop:***@db is ***\n")
        self.assertEqual(steps["binary"]["result"], {"base64": "/yoqKg=="})
        self.assertEqual(steps["plain"]["result"], "nothing\n")
        self.assertIn('"/no/***" cannot be run', steps["missing"]["error"])
        for each in self.node.json("list-tasks"):  # the rollback task shows the same steps
            shown = self.node.run("show", each["id"]).stdout + str(self.steps(each["id"]))
            self.assertNotIn(PASSWORD, shown)
            self.assertNotIn("overwatch.masked", shown)

    def test_the_largest_output_with_a_secret_is_stored_whole_and_shown_in_part(self) -> None:
        size = 512 << 10
        output = f"{{ echo $DB_PASSWORD; yes; }} | head -c {size}"
        self.start(dump=f"step dump -- sh -c '{output}' > dump; test $OVERWATCH_ATTEMPT = 2")
        task = self.run_command("dump", "--max-attempts", "2", "--backoff", "fixed:1ms")
        self.assertEqual(task["status"], "completed")
        self.assertEqual(self.read("dump"), (f"{PASSWORD}\n" + "y\n" * size).encode()[:size])
        self.assertRegex(self.node.run("show", task["id"]).stdout, r'dump .*"\*\*\*\\ny\\n')

    def test_a_result_keeps_plain_values_and_the_log_still_masks_them(self) -> None:
        result = {"path": "/usr/local/share/profiles.csv", "by": "annie", "word": "open-sesame"}
        self.start(export=f"echo '{json.dumps(result)}'")
        task = self.run_command("export")
        self.assertEqual(task["result"], result)
        log = self.node.run("logs", task["id"]).stdout
        self.assertIn("/usr/***/share/pro***s.csv", log)
        self.assertNotIn("the result was", log)

    def test_a_result_loses_its_secrets_and_the_log_names_their_variables(self) -> None:
        result = [PASSWORD, "sk_live_123", VARIABLES["DATABASE_URL"], "p@ss-word", "ftp://ann:open-sesame@local/"]
        self.start(export=f"echo '{json.dumps(result)}'")
        task = self.run_command("export")
        self.assertEqual(task["result"], ["***", "***", "postgres://shop:***@db/shop", "***", "ftp://ann:***@local/"])
        log = self.node.run("logs", task["id"]).stdout
        self.assertRegex(log, "the result was masked.*: DATABASE_URL, DB_PASSWORD, LOGIN, stripeKey\n")


if __name__ == "__main__":
    unittest.main()
