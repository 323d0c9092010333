#!/usr/bin/env python3
"""The crontab import, export and apply against real nodes. Usage: definitions_test.py OVERWATCH [TEST...]"""

import unittest

from home_node import NOOP, Node, wait_for

DEFINITIONS = {
    "gates": [
        {"name": "calm", "kind": "health", "condition": {"metric": "cpu_percent", "above": 90, "for": "30s"}},
        {"name": "deploy", "kind": "manual"},
        {"name": "night", "kind": "window", "windows": [{"days": ["mon-fri"], "from": "22:00", "to": "06:00"}]},
    ],
    "silences": [{"name": "sunday", "reason": "r", "hours": [{"days": ["sun"], "from": "02:00", "to": "04:00"}]}],
    "monitors": [
        {"name": "a-child", "kind": "heartbeat", "interval": "1d", "depends_on": ["z-parent"]},
        {"name": "z-parent", "kind": "custom", "thresholds": {"n": {"warning": 1.5, "critical": 2}}},
    ],
    "schedules": [{"name": "night ly", "cron": "0 3 1 1 *", "task": {**NOOP, "payload": {"n": 10**30}}}],
    "rules": [{"name": "never", "condition": "false", "cooldown": "10m", "task": NOOP}],
}


class CrontabImportTest(unittest.TestCase):
    def test_three_commands_turn_a_windows_file_into_running_schedules(self):
        node = Node(self).start()
        lines = [
            f"HOME={node.home}",
            "WHO = 'the team'",
            "30 2 1 1 * echo \"$WHO 100\\% $PATH\" | tr a-z A-Z > out",
            "61 * * * * never",
            "@yearly cat >> out%one%two",
            "@yearly tee -a out",
        ]
        (node.home / "mine.cron").write_bytes(("\ufeff" + "\r\n".join(lines)).encode())
        imported = node.run("import", "--from", "crontab", "mine.cron", code=1)
        self.assertIn('mine.cron:4: not converted: minute "61"', imported.stderr)
        self.assertIn(f"  overwatch config reload\n  overwatch apply {node.conf_d}/mine.json\n", imported.stdout)
        self.assertEqual((node.conf_d / "mine.conf").stat().st_mode & 0o777, 0o600)
        self.assertEqual(node.names("schedules"), [])
        node.run("config", "reload")
        self.assertEqual(node.run("apply", node.conf_d / "mine.json").stderr, "")

        for name in ("mine-echo", "mine-cat", "mine-tee"):
            node.run("schedules", "run", name)
            self.assertEqual(node.finished_task(name)["status"], "completed")
        self.assertEqual((node.home / "out").read_text(), "THE TEAM 100% /USR/BIN:/BIN\none\ntwo\n")
        schedule = node.json("schedules", "show", "mine-echo")
        self.assertEqual([schedule[x] for x in ("time_zone", "missed", "overlap")], ["Europe/Berlin", "skip", "allow"])
        self.assertIn("-01-01T01:30:00", schedule["next"])

    def test_a_crontab_in_another_encoding_is_refused(self):
        node = Node(self)
        (node.home / "old.cron").write_bytes("@daily true\n# Büro\n".encode("latin-1"))
        refused = node.run("import", "--from", "crontab", "old.cron", code=2)
        self.assertIn("'old.cron' is not UTF-8 text at line 2: save it as UTF-8", refused.stderr)
        self.assertFalse((node.conf_d / "old.conf").exists())

    def test_a_restart_reruns_nothing_and_only_a_boot_runs_reboot_lines(self):
        node = Node(self)
        crontab = f"HOME={node.home}\n@reboot echo up >> boots\n@yearly date >> starts; sleep 1000\n"
        self.assertIn("overwatch start --daemon", node.run("import", "--from", "crontab", "-", text=crontab).stdout)
        node.start().run("apply", node.conf_d / "cron.json")
        starts = node.home / "starts"
        node.run("schedules", "run", "cron-date")
        wait_for(lambda: starts.exists() and starts.read_text())
        node.stop()
        self.assertIn("was interrupted", node.start().finished_task("cron-date")["error"]["message"])
        self.assertEqual(len(starts.read_text().splitlines()), 1)
        self.assertIsNone(node.last_task("cron-echo"))
        self.assertRegex(node.run("schedules").stdout, r"@reboot +Europe/Berlin +boot")

        node.stop()
        (node.data / "node.boot").write_text("an earlier boot")
        self.assertEqual(node.start().finished_task("cron-echo")["status"], "completed")
        self.assertEqual((node.home / "boots").read_text(), "up\n")
        self.assertNotEqual((node.data / "node.boot").read_text(), "an earlier boot")

    def test_nothing_is_guessed_or_overwritten(self):
        node = Node(self)

        def run(text, *flags, code):
            return node.run("import", "--from", "crontab", "-", *flags, text=text, code=code)

        self.assertIn("pass --system", run("@daily root /bin/a\n@daily /bin/b\n", code=2).stderr)
        self.assertIn("no command", run("# empty\n", code=2).stderr)
        run("@daily /bin/a\n", "--dry-run", code=0)
        self.assertFalse(node.conf_d.exists())
        run("@daily /bin/a\n", code=0)
        run("@daily /bin/a\n", code=0)
        self.assertIn("--force", run("@daily /bin/b\n", code=2).stderr)
        self.assertNotIn("/bin/b", (node.conf_d / "cron.conf").read_text())
        run("@daily /bin/b\n", "--force", code=0)
        self.assertIn("/bin/b", (node.conf_d / "cron.conf").read_text())


class ApplyTest(unittest.TestCase):
    def setUp(self):
        self.node = Node(self).start()
        self.node.apply(DEFINITIONS)
        self.exported = self.node.json("export")

    def test_an_export_changes_nothing_here_and_reproduces_everything_elsewhere(self):
        self.node.run("gates", "close", "deploy", "--reason", "freeze")
        for definitions in (DEFINITIONS, self.exported):
            self.assertRegex(self.node.apply(definitions, "--prune").stdout, "^0 changed")
        self.assertFalse(self.node.json("gates", "show", "deploy")["open"])
        other = Node(self).start()
        other.apply(self.exported)
        self.assertEqual(other.json("export"), self.exported)

    def test_a_pause_ends_only_if_the_file_says_so(self):
        def paused():
            shown = [self.node.json(*x) for x in (("schedules", "show", "night ly"), ("monitors", "show", "a-child"))]
            return [x["paused"] for x in shown] + [not self.node.json("rules", "show", "never")["enabled"]]

        self.node.run("schedules", "pause", "night ly")
        self.node.run("monitors", "pause", "a-child")
        self.node.run("rules", "disable", "never")
        for definitions in (DEFINITIONS, self.exported):
            self.assertRegex(self.node.apply(definitions).stdout, "^0 changed")
        changed = {x: [{**DEFINITIONS[x][0], "description": "new"}] for x in ("schedules", "monitors", "rules")}
        self.assertRegex(self.node.apply(changed).stdout, "\n3 changed")
        self.assertEqual(paused(), [True] * 3)
        with_pauses = self.node.json("export")
        for section, [entry] in changed.items():
            entry.update({"enabled": True} if section == "rules" else {"paused": False})
        self.node.apply(changed)
        self.assertEqual(paused(), [False] * 3)
        self.node.apply(with_pauses)
        self.assertEqual(paused(), [True] * 3)

    def test_a_dry_run_shows_a_diff_and_prune_keeps_other_sections_and_built_ins(self):
        wanted = {"schedules": [{**DEFINITIONS["schedules"][0], "cron": "0 4 1 1 *"}], "monitors": [], "rules": []}
        diff = self.node.apply(wanted, "--dry-run", "--prune").stdout
        self.assertIn('update schedule night ly\n  - cron: "0 3 1 1 *"\n  + cron: "0 4 1 1 *"\n', diff)
        self.assertIn("delete rule never\n", diff)
        self.assertEqual(self.node.json("export"), self.exported)
        self.assertRegex(self.node.apply(wanted).stdout, "\n1 changed")
        self.assertRegex(self.node.apply(wanted, "--prune").stdout, "\n3 changed")
        self.assertEqual(self.node.names("monitors"), ["disk", "node", "system", "task_queue"])
        self.assertEqual(self.node.names("gates"), ["calm", "deploy", "night"])

    def test_a_bad_file_names_every_error_and_changes_nothing(self):
        bad = {
            "gates": [{"name": "good", "kind": "manual"}, {**DEFINITIONS["gates"][2], "time_zone": "Mars"}],
            "silences": [{"name": "s", "ends_at": "+1h"}, {"reason": "r"}],
            "monitors": [
                {"name": "m", "kind": "heartbeat", "depends_on": ["missing"]},
                {"name": "p", "kind": "process"},
                DEFINITIONS["monitors"][0],
                {"name": "z-parent", "kind": "custom", "depends_on": ["a-child"]},
            ],
            "schedules": [
                {"name": "c", "cron": "61 * * * *", "task": NOOP},
                {"name": "t", "interval": 60, "task": {"name": "n", "task_type": "unknown"}},
                {"name": "f", "crom": "@daily", "task": NOOP},
                {"name": "f"},
            ],
            "rules": [{"name": "r", "condition": "1 +", "task": NOOP}],
            "commands": [],
        }
        errors = self.node.apply(bad, "--prune", code=2).stderr
        for expected in (
            "gate night: /time_zone",
            "silence s: /reason",
            'entry 2 of "silences"',
            "monitor m: /depends_on",
            "monitor p: /target",
            "depend on itself",
            "schedule c: /cron",
            "schedule t: /task/task_type",
            "schedule f: /crom",
            "schedule f is already defined",
            "rule r: /condition",
            '"commands" is not a section',
        ):
            self.assertIn(expected, errors)
        repeated = self.node.run("apply", "-", "--prune", text='{"gates": [],\n"gates": []}', code=2)
        self.assertIn('"gates" is repeated at line 2', repeated.stderr)
        self.assertEqual(self.node.json("export"), self.exported)

    def test_a_change_that_the_node_refuses_late_reverts_the_earlier_ones(self):
        late = {
            "gates": [{"name": "new", "kind": "manual"}, {"name": "deploy", "kind": "manual", "description": "d"}],
            "monitors": [{"name": "second", "kind": "system"}],  # conflicts with the built-in monitor
        }
        self.assertIn("All earlier changes were reverted", self.node.apply(late, code=4).stderr)
        self.assertEqual(self.node.json("export"), self.exported)

    def test_hidden_secrets_are_kept_and_never_stored_as_asterisks(self):
        target = f"http://u:s3cret@127.0.0.1:{self.node.port}/"
        web = {"name": "web", "kind": "service", "target": target, "paused": True}
        self.assertNotIn("s3cret", self.node.apply({"monitors": [web]}, "--dry-run").stdout)
        for _ in range(2):
            self.assertRegex(self.node.apply({"monitors": [web]}).stdout, "\n1 changed")
        exported = self.node.json("export", "monitors")
        self.assertRegex(self.node.apply(exported).stdout, "^0 changed")
        renamed = [{**x, "name": "site"} for x in exported["monitors"] if x["name"] == "web"]
        self.assertIn("write the secret itself", self.node.apply({"monitors": renamed}, code=2).stderr)

    def test_schedules_declared_in_code_are_not_pruned_or_exported(self):
        declared = {"name": "shop.report", "cron": "@yearly", "task": {**NOOP, "context": {"overwatch.app": "shop"}}}
        self.node.apply({"schedules": [declared]})
        self.node.apply({"schedules": []}, "--prune")
        self.assertEqual([x["name"] for x in self.node.json("schedules")["schedules"]], ["shop.report"])
        self.assertEqual(self.node.names("schedules"), [])

    def test_a_file_of_many_bad_values_gets_a_short_refusal(self):
        few = self.node.apply({"gates": [0] * 5_000}, code=2).stderr
        self.assertIn("further errors are not shown", few)
        self.assertLess(few.count("\n"), 110)
        self.assertLess(len(self.node.apply({"gates": [0] * 1_000_000}, code=2).stderr), 500)

    def test_a_monitor_is_renamed_with_prune(self):
        web = {"name": "web", "kind": "service", "target": f"http://127.0.0.1:{self.node.port}/", "paused": True}
        self.node.apply({"monitors": [web]})
        renamed = {"monitors": [{**web, "name": "site"}]}
        self.node.apply(renamed, "--prune")
        self.assertNotIn("web", self.node.names("monitors"))
        self.node.apply({"monitors": [web]})
        self.assertLessEqual({"site", "web"}, set(self.node.names("monitors")))

    def test_an_unknown_command_gets_a_warning_at_once(self):
        warning = 'command "nope" is not configured on this node'
        result = self.node.run("schedules", "set", "s", "--cron", "@yearly", "--payload", '{"command": "nope"}')
        self.assertIn(warning, result.stderr)
        repair = {"monitors": [{"name": "m", "kind": "heartbeat", "repair": {"command": "nope"}}]}
        self.assertIn(f"monitor m: {warning}", self.node.apply(repair).stderr)
        self.assertIn(warning, self.node.run("monitors", "set", "m", "--every", "2h").stderr)


def many_names(prefix: str, count: int = 100) -> list[str]:
    return [f"{prefix}{i:04}" for i in range(count)]


def heartbeat(name: str, *parents: str, target: str = "") -> dict[str, object]:
    return {"name": name, "kind": "heartbeat", "interval": "1d", "target": target or name, "depends_on": parents}


class ConcurrentApplyTest(unittest.TestCase):
    """These files are large enough for concurrent requests."""

    def test_changes_follow_their_dependencies_and_are_listed_in_a_stable_order(self):
        node = Node(self).start()
        names = many_names("n")
        families = [(heartbeat(f"{x}-c"), heartbeat(f"{x}-b", f"{x}-c"), heartbeat(f"{x}-a", f"{x}-b")) for x in names]
        definitions = {
            "gates": [{"name": x, "kind": "manual"} for x in names],
            "monitors": [x for family in families for x in family],
            "schedules": [{"name": x, "cron": "@yearly", "task": {**NOOP, "required_gates": [x]}} for x in names],
        }
        expected = [f"created {section[:-1]} {x['name']}" for section, listed in definitions.items() for x in listed]
        self.assertEqual(node.apply(definitions).stdout.splitlines(), [*expected, "500 changed, 0 unchanged"])
        swapped = [y for x in names[:20] for y in (heartbeat(f"{x}-a"), heartbeat(f"{x}-c", f"{x}-a"))]
        self.assertIn("40 changed", node.apply({"monitors": swapped}).stdout)
        self.assertIn("500 changed", node.apply({section: [] for section in definitions}, "--prune").stdout)

    def test_a_monitor_takes_over_the_target_that_another_releases(self):
        node = Node(self).start()
        names = many_names("m", 40)
        node.apply({"monitors": [heartbeat(x, target=f"t{i + 1}") for i, x in enumerate(names)]})
        moved = {"monitors": [heartbeat(x, target=f"t{i}") for i, x in enumerate(names)]}
        self.assertIn("40 changed", node.apply(moved).stdout)

    def test_a_refusal_also_reverts_the_requests_that_were_open(self):
        node = Node(self).start()
        node.apply({"monitors": [heartbeat(x) for x in many_names("a")]})
        before = node.json("export")
        changed = [{**heartbeat(x), "interval": "2d"} for x in many_names("a")]
        refused = [{"name": x, "kind": "system"} for x in ("b", "c")]  # they conflict with the built-in monitor
        late = {
            "gates": [{"name": x, "kind": "manual"} for x in many_names("g")],
            "monitors": [*changed, *refused, *map(heartbeat, many_names("z"))],
        }
        self.assertRegex(node.apply(late, code=4).stderr, "^overwatch: monitor b: .*\nAll earlier changes were rev")
        self.assertEqual(node.json("export"), before)

    def test_the_limit_of_a_section_holds(self):
        node = Node(self).start()
        silences = [{**DEFINITIONS["silences"][0], "name": x} for x in many_names("s", 1001)]
        self.assertIn("the limit of 1000 silences", node.apply({"silences": silences}, code=4).stderr)
        self.assertEqual(node.names("silences"), [])

    def test_a_rate_limit_and_few_threads_only_slow_it_down(self):
        node = Node(self)
        node.arguments += ["--http-rate-limit=600", "--http-threads=4"]
        names = many_names("g", 320)  # each takes two requests
        node.start().apply({"gates": [{"name": x, "kind": "manual"} for x in names]})
        self.assertEqual(node.names("gates"), names)


if __name__ == "__main__":
    unittest.main()
