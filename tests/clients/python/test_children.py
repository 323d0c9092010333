"""The life of a child process: its imports, its hooks, and which tasks it gets."""

import os
import signal
import subprocess
import sys

from support import WAIT, NodeTestCase, Proxy, environment, eventually, is_running, overwatch


def kill_child_for_long(directory):
    """Returns when the worker has noticed it. The next child starts once the file `slow` is removed."""
    (directory / "slow").touch()
    os.kill(pid := int((directory / "hooks").read_text().split()[-2]), signal.SIGKILL)
    eventually(lambda: not os.path.exists(f"/proc/{pid}"))


class ProcessHooksTest(NodeTestCase):
    node_arguments = ("--tasks-task-types=pid,loop,waiter",)

    def events(self, tasks, *arguments):
        """Returns the worker's process id, and the events of each process that ran a hook."""
        directory, events = self.directory(), {}
        worker = self.spawn_worker(self.node.url, *arguments, app="hooks_app", cwd=directory)
        for _ in range(tasks):
            self.client.submit("pid").result(WAIT)
        worker.terminate()
        self.assertEqual(worker.wait(WAIT), 0)
        for pid, event in map(str.split, (directory / "hooks").read_text().splitlines()):
            events.setdefault(int(pid), []).append(event)
        return worker.pid, events

    def test_the_hooks_surround_the_attempts_of_the_main_process(self):
        main, events = self.events(1)
        self.assertEqual(events, {main: ["start", "task", "stop"]})

    def test_a_child_is_replaced_after_its_tasks_and_runs_the_hooks(self):
        main, events = self.events(3, "--process", "--concurrency=1", "--max-tasks-per-child=2")
        self.assertEqual(list(events.values()), [["start", "task", "task", "stop"], ["start", "task", "stop"]])
        self.assertFalse(main in events or any(map(is_running, events)))

    def test_a_stopped_child_runs_the_hooks(self):
        directory = self.directory()
        self.spawn_worker(self.node.url, "--process", "--concurrency=1", app="hooks_app", cwd=directory)
        handle = self.client.submit("pid", {"waits": True})
        eventually(lambda: (directory / "hooks").exists() and "task" in (directory / "hooks").read_text())
        handle.cancel()
        eventually(lambda: "stop" in (directory / "hooks").read_text())

    def test_no_task_is_claimed_until_a_child_has_started(self):
        directory = self.directory()
        for obstacle in ("broken", "slow"):
            (directory / obstacle).touch()
        worker = self.spawn_worker(self.node.url, app="hooks_app", cwd=directory)
        self.assertEqual((worker.wait(WAIT), "no database" in worker.output()), (1, True))
        handle = self.client.submit("pid")
        worker = self.spawn_worker(self.node.url, "--process", app="hooks_app", cwd=directory)
        eventually(lambda: "attached as" in worker.output() and worker.output().count("before it was ready") > 1)
        self.assertIn("no database", worker.output())
        (directory / "broken").unlink()
        self.assertEqual(handle.info()["attempt"], 0)
        (directory / "slow").unlink()
        handle.result(WAIT)
        worker.terminate()
        self.assertEqual((worker.wait(WAIT), handle.info()["attempt"]), (0, 1))

    def test_no_task_is_claimed_for_a_crashed_child_until_it_is_replaced(self):
        directory, running = self.directory(), self.client.submit("pid", {"waits": True})
        worker = self.spawn_worker(self.node.url, "--process", "--concurrency=1", app="hooks_app", cwd=directory)
        eventually(lambda: (directory / "hooks").exists() and "task" in (directory / "hooks").read_text())
        waiting = self.client.submit("pid")
        kill_child_for_long(directory)
        self.assertRaises(overwatch.TaskFailedError, running.result, WAIT)
        eventually(lambda: "killed by signal 9" in worker.output())
        self.assertEqual(waiting.info()["attempt"], 0)
        (directory / "slow").unlink()
        waiting.result(WAIT)
        worker.terminate()
        self.assertEqual((worker.wait(WAIT), waiting.info()["attempt"]), (0, 1))

    def test_an_attempt_without_a_child_is_released_and_spends_no_rate(self):
        directory = self.directory()
        proxy = self.enter(Proxy(self.node.url, on_claim=lambda x: x["attempt"] > 1 or kill_child_for_long(directory)))
        worker = self.spawn_worker(proxy.url, "--process", "--concurrency=1", app="hooks_app", cwd=directory)
        daily = {"key": "daily", "limit": 1, "per": "1d"}
        for options in ({}, {"rate": daily}):
            handle = self.client.submit("pid", timeout=20, **options)
            eventually(lambda handle=handle: (task := handle.info())["attempt"] and task["status"] != "running")
            (directory / "slow").unlink()
            handle.result(WAIT)
        second = self.client.submit("pid", rate=daily)
        eventually(lambda: second.info()["waits_for"] == "rate:daily")
        second.cancel()
        worker.terminate()
        self.assertEqual(worker.wait(WAIT), 0)

    def test_tasks_that_start_together_keep_their_rate_while_only_one_child_is_ready(self):
        for flags in ([], ["--concurrency=3"]):
            with self.subTest(flags=flags):
                self.check_rates_with_one_child(flags)

    def check_rates_with_one_child(self, flags):
        directory, proxy = self.directory(), self.enter(Proxy(self.node.url))
        for name in ("slow", "ticket", "hooks"):
            (directory / name).touch()
        tasks = [("pid", {"waits": True}), ("waiter", {}), ("waiter", {})]
        rates = ({"key": f"{directory.name}-{x}", "limit": 1, "per": "1d"} for x in range(len(tasks)))
        handles = [self.client.submit(*task, rate=next(rates)) for task in tasks]
        worker = self.spawn_worker(proxy.url, "--process", "--drain-timeout=0", *flags, app="hooks_app", cwd=directory)

        def states():
            return {(x["status"], x["attempt"]) for x in (handle.info() for handle in handles)}

        # There is one heartbeat per second, and a node keeps an unclaimed attempt for 1 s.
        eventually(lambda: sum(b'"heartbeat":[{' in x for x in proxy.bodies) > 2 or ("queued", 1) in states(), 0.2)
        (directory / "slow").unlink()
        eventually(lambda: (directory / "hooks").read_text().count("task") == 3 or ("queued", 1) in states(), 0.2)
        found = states()
        for handle in handles:
            handle.cancel()
        worker.terminate()
        self.assertEqual((worker.wait(WAIT), found), (0, {("running", 1)}))

    def test_a_worker_renews_its_registration_while_it_has_no_child(self):
        directory, proxy = self.directory(), self.enter(Proxy(self.node.url))
        (directory / "slow").touch()
        worker = self.spawn_worker(proxy.url, "--process", "--lease=4", app="hooks_app", cwd=directory)
        eventually(lambda: proxy.requests.count(("POST", "/workers/sync")) > 11)  # ten per lease
        (directory / "slow").unlink()
        self.client.submit("pid").result(WAIT)
        worker.terminate()
        self.assertEqual(worker.wait(WAIT), 0)
        self.assertEqual(worker.output().count("attached as"), 1)

    def test_a_waiting_handler_keeps_its_child_unless_another_task_needs_it(self):
        def runs_from_the_top(concurrency):
            directory = self.directory()
            hooks, flags = directory / "hooks", ["--process", f"--concurrency={concurrency}"]
            worker = self.spawn_worker(self.node.url, *flags, app="hooks_app", cwd=directory)
            eventually(lambda: hooks.exists() and hooks.read_text().count("start") == concurrency)
            self.client.submit("loop", {"rounds": 3}).result(WAIT)
            worker.terminate()
            self.assertEqual(worker.wait(WAIT), 0)
            return hooks.read_text().count("top")

        self.assertGreater(runs_from_the_top(1), runs_from_the_top(2))

    def test_a_worker_refuses_a_task_type_that_its_children_cannot_import(self):
        script = "import hooks_app, overwatch; hooks_app.app.task('in_script')(lambda ctx: 0)\n"
        script += "overwatch.Worker('hooks_app:app', process=True).run()"
        variables = environment(OVERWATCH_URL=self.node.url)
        result = subprocess.run([sys.executable, "-c", script], env=variables, capture_output=True, timeout=WAIT)
        self.assertEqual(result.returncode, 1)
        self.assertIn(b"a child process lacks the task type 'in_script'", result.stderr)

    def test_a_child_runs_without_a_module_that_only_its_worker_can_import(self):
        module = "import hooks_app, sys\nassert len(sys.argv) == 1\nhooks_app.app.before_submit(len)\n"
        (directory := self.directory()).joinpath("only_in_worker.py").write_text(module)
        script = "import only_in_worker, overwatch\nwith overwatch.Worker('hooks_app:app', process=True):\n"
        script += f"    overwatch.Client().submit('pid').result({WAIT})"
        variables = environment(OVERWATCH_URL=self.node.url)
        result = subprocess.run([sys.executable, "-c", script], env=variables, cwd=directory, capture_output=True)
        self.assertEqual(result.returncode, 0, result.stderr)
        self.assertIn(b"runs without the module only_in_worker", result.stderr)
