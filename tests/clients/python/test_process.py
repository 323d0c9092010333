"""`python -m overwatch worker`: signals, child processes, and handlers that harm their interpreter."""

import os
import signal
import subprocess
import sys

from support import HERE, WAIT, NodeTestCase, Proxy, child_of, environment, eventually, is_running, messages, overwatch


class ProcessTestCase(NodeTestCase):
    node_arguments = ("--tasks-task-types=add,wait_for_file,hold_interpreter_lock,isolated",)

    def start(self, task_type, **payload):
        """Returns the handle, the task's directory and the content of the file that it writes first."""
        directory = self.directory()
        handle = self.client.submit(task_type, {"directory": str(directory), **payload})
        eventually((directory / "started").exists)
        return handle, directory, (directory / "started").read_text()


class CommandTest(ProcessTestCase):
    def test_sigterm_finishes_running_attempts_and_claims_no_more(self):
        worker = self.spawn_worker(self.node.url, f"--drain-timeout={WAIT}", "--slots=1", "--task-type=wait_for_file")
        running, directory, _ = self.start("wait_for_file")
        waiting = self.client.submit("wait_for_file", {"directory": str(directory)})
        self.addCleanup(waiting.cancel)
        worker.terminate()
        eventually(lambda: "draining" in worker.output())
        (directory / "go").touch()
        self.assertEqual((worker.wait(WAIT), running.info()["result"]), (0, 1))
        self.assertEqual(waiting.info()["attempt"], 0)

    def test_deployments_hand_attempts_back_at_once(self):
        """A second signal ends the drain, and so does the kill at the end of a grace period."""
        for ending in (signal.SIGINT, signal.SIGKILL):
            worker = self.spawn_worker(self.node.url, f"--drain-timeout={WAIT}", "--task-type=wait_for_file")
            handle, directory, _ = self.start("wait_for_file")
            worker.terminate()
            eventually(lambda worker=worker: "draining" in worker.output())
            worker.send_signal(ending)
            eventually(lambda handle=handle: handle.info()["status"] == "queued")
            if ending == signal.SIGINT:
                self.assertEqual((worker.wait(WAIT), (directory / "stopped").read_text()), (0, "shutdown"))
            self.assertNotIn("lost", str(handle.info()["attempts"]))
            handle.cancel()

    def test_the_worker_exits_with_an_error_if_its_supervisor_dies(self):
        worker = self.spawn_worker(self.node.url, "--task-type=add")
        eventually(lambda: "attached as" in worker.output())
        os.kill(child_of(worker.pid), signal.SIGKILL)
        self.assertEqual(worker.wait(WAIT), 1)
        self.assertIn("supervisor process ended", worker.output())

    def test_mistakes_are_explained(self):
        for arguments, expected in (
            (["missing:app"], "no module named 'missing'"),
            (["sample_app:add"], "is not an overwatch.App"),
            (["sample_app", "--task-type=typo"], "no task type typo; it has add"),
        ):
            command = [sys.executable, "-m", "overwatch", "worker", *arguments]
            result = subprocess.run(command, env=environment(), cwd=HERE, capture_output=True, text=True)
            self.assertEqual(result.returncode, 2)
            self.assertIn(expected, result.stderr)


class ChildProcessTest(ProcessTestCase):
    def test_children_are_reused_replaced_and_killed(self):
        worker = self.spawn_worker(self.node.url)
        first = self.client.submit("isolated", {"action": "none"})
        self.assertNotEqual(first.result(WAIT), worker.pid)
        self.assertEqual(messages(first), ["in a child"])
        self.assertEqual(self.client.submit("isolated", {"action": "none"}).result(WAIT), first.result())

        self.assertEqual(self.client.submit("isolated", {"action": "fork"}).result(WAIT), [-signal.SIGTERM] * 3)

        with self.assertRaisesRegex(overwatch.TaskFailedError, "killed by signal 9"):
            self.client.submit("isolated", {"action": "crash"}).result(WAIT)

        hung, _, pids = self.start("isolated", action="hang")
        hung.cancel()
        eventually(lambda: not any(map(is_running, pids.split())))
        with self.assertRaises(overwatch.TaskCancelledError):
            hung.result(WAIT)

        _, _, pids = self.start("isolated", action="hang")
        worker.kill()
        eventually(lambda: not any(map(is_running, pids.split())))


class PoisonTest(NodeTestCase):
    node_arguments = ("--tasks-task-types=poison", "--tasks-max-lost=1")

    def test_the_next_worker_logs_the_failure_of_a_poison_task(self):
        handle = self.client.submit("poison")

        def is_poison_after_a_loss():
            worker = self.client.request("POST", "/workers", {"name": "dies", "types": {"poison": 1}, "lease": 1})
            self.client.request("POST", f"/workers/{worker['id']}/claim", {"wait": 0.5})
            return handle.info()["status"] == "failed"

        eventually(is_poison_after_a_loss)
        self.app.task("poison")(lambda ctx: None)
        with self.assertLogs("overwatch.worker", "ERROR") as logs:
            self.start_worker(self.app, lease=6)
            [record] = eventually(lambda: logs.records)
        self.assertIn(f"({handle.id}) failed: poison: attempts were lost", record.getMessage())
        self.assertIsInstance(record.exc_info[1], overwatch.TaskFailedError)


class LeaseTest(ProcessTestCase):
    def test_a_held_interpreter_lock_keeps_its_lease_and_a_crash_loses_it(self):
        """The two share one test because each has to outlast the lease."""
        self.spawn_worker(self.node.url, "--lease=5", "--task-type=hold_interpreter_lock")
        holding = self.client.submit("hold_interpreter_lock", {"seconds": 6})

        worker = self.spawn_worker(self.node.url, "--lease=5", "--task-type=wait_for_file")
        crashed, _, _ = self.start("wait_for_file")
        worker.kill()
        self.spawn_worker(self.node.url, "--task-type=wait_for_file")

        self.assertEqual(crashed.result(WAIT), 2, "it is rerun although max_attempts is 1")
        self.assertIn("lost", str(crashed.info()["attempts"]), "a task that crashes its workers must end as poison")
        self.assertEqual(holding.result(WAIT), 1)

    def test_a_crashed_worker_does_not_unregister(self):
        """The node would take it for a deployment, and excuse up to 20 losses of a poison task."""
        proxy = self.enter(Proxy(self.node.url))
        worker = self.spawn_worker(proxy.url, "--task-type=wait_for_file")
        handle, _, _ = self.start("wait_for_file")
        self.addCleanup(handle.cancel)
        supervisor = child_of(worker.pid)
        worker.kill()
        eventually(lambda: not is_running(supervisor))
        self.assertNotIn("DELETE", [method for method, _ in proxy.requests])
        self.assertEqual(worker.output().count(f"({handle.id}) is lost: the worker's process has died"), 1)
