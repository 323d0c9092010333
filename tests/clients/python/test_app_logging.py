"""An app's logging settings silence the library only if they name its loggers."""

from support import WAIT, NodeTestCase, overwatch

APP = """
import logging.config, overwatch
app = overwatch.App()

def configure():
    logging.config.dictConfig({{
        "version": 1,
        "formatters": {{"own": {{"format": "own %(levelname)s %(name)s %(message)s"}}}},
        "handlers": {{"console": {{"class": "logging.StreamHandler", "formatter": "own"}}}},
        {loggers},
    }})

{call}

@app.task
def scan(ctx):
    raise ValueError("no page tree")
"""
ROOT = '"root": {"handlers": ["console"]}'


class AppLoggingTest(NodeTestCase):
    node_arguments = ("--tasks-task-types=scan",)

    def check(self, expected, loggers, call="configure()"):
        """`expected` are the levels of the records for a task's two failed attempts."""
        (directory := self.directory()).joinpath("scans.py").write_text(APP.format(loggers=loggers, call=call))
        for flags in ([], ["--process"]):
            with self.subTest(flags=flags):
                worker = self.spawn_worker(self.node.url, *flags, app="scans", cwd=directory)
                handle = self.client.submit("scan", max_attempts=2, retry={"base": 0})
                self.assertRaises(overwatch.TaskFailedError, handle.result, WAIT)
                worker.terminate()
                self.assertEqual(worker.wait(WAIT), 0)
                records = [x.split()[:3] for x in worker.output().splitlines() if handle.id in x]
                self.assertEqual(records, [["own", x, "overwatch.worker"] for x in expected])

    def test_settings_that_omit_the_library_leave_it_enabled(self):
        self.check(["WARNING", "ERROR"], ROOT)

    def test_so_do_those_of_a_start_hook(self):
        self.check(["WARNING", "ERROR"], ROOT, "app.on_process_start(configure)")

    def test_a_level_and_a_handler_for_its_logger_hold(self):
        named = '"loggers": {"overwatch.worker": {"level": "ERROR", "handlers": ["console"], "propagate": False}}'
        self.check(["ERROR"], named)
