"""One table of what a handler sees in a thread, in a child process and in eager mode."""

import subprocess
import sys

from support import WAIT, NodeTestCase, environment, eventually, overwatch

import places_launcher  # isort: skip

LOOP_OF_MAIN_THREAD = "ran" if sys.version_info < (3, 14) else "RuntimeError"  # as in any other program

# The result of each handler of `places_app`, or the class of its exception. Eager mode runs no process hooks.
BEHAVIOURS = {  # thread, child, eager
    "def_on_main_thread": (False, True, True),
    "hook_on_main_thread": (False, True, "KeyError"),
    "sets_signal_handler": ("ValueError", None, None),
    "gets_event_loop": ("RuntimeError", LOOP_OF_MAIN_THREAD, LOOP_OF_MAIN_THREAD),
    "async_on_main_thread": (True, True, True),
    "uses_connection_of_hook": ("ProgrammingError", 1, "KeyError"),
    "waits_for_loop_of_hook": ("ran", "ran", "KeyError"),
    "shares_loop_of_hook": (True, True, "KeyError"),
    "context_variable_of_import": (28, 7, 7),
    "of_listed_module": ("ran", "ran", "ran"),
    "of_launchers_module": ("ran", "ran", "ran"),
    "member_from_middleware": ("ann", "ann", "ann"),
    "calls_exit": ("SystemExit", "SystemExit", "SystemExit"),
}
COUNTED = {"max_attempts": 3, "retry": {"base": 0}}


class PlacesTest(NodeTestCase):
    def check_table(self, app, column):
        def observe(task_type):
            handle = app.client.submit(task_type)
            try:
                return handle.result(WAIT)
            except overwatch.TaskFailedError:
                return handle.info()["error"]["message"].partition(":")[0]

        self.assertEqual({x: observe(x) for x in BEHAVIOURS}, {x: row[column] for x, row in BEHAVIOURS.items()})
        self.assertEqual(app.client.submit("counts_failures", **COUNTED).result(WAIT), [2, 3])

    def check_worker(self, column, process, pause):
        """A handler that ignores a stop gets an exception, in a child even during a blocking call."""
        command = [sys.executable, "-c", f"import places_launcher; places_launcher.run({process})"]
        with (log := self.directory() / "worker.log").open("wb") as output:
            worker = subprocess.Popen(command, env=environment(OVERWATCH_URL=self.node.url), stderr=output)
        self.addCleanup(lambda: (worker.kill(), worker.wait(), print(log.read_text())))
        for task_type in ("holds_lock", *BEHAVIOURS):
            self.client.declare_task_type(task_type)
        lock, exited = self.directory() / "lock", self.directory() / "exited"
        stopped = self.client.submit("holds_lock", {"file": str(lock), "pause": pause})
        eventually(lock.exists)
        stopped.cancel()
        self.check_table(self.app, column)
        eventually(lambda: not lock.exists())
        self.client.submit("registers_exit_handler", {"file": str(exited)}).result(WAIT)
        worker.terminate()
        self.assertEqual((worker.wait(WAIT), exited.exists()), (0, True))

    def test_in_a_thread(self):
        self.check_worker(0, process=False, pause=0.05)

    def test_in_a_child(self):
        self.check_worker(1, process=True, pause=600)

    def test_in_eager_mode(self):
        places_launcher.app.configure(eager=True)
        self.check_table(places_launcher.app, 2)
