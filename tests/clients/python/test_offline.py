"""What needs no node: registration, the testing aids, and the installed package."""

import asyncio
import logging
import os
import shutil
import subprocess
import zipfile

from support import LIBRARY, LocalNode, TestCase, overwatch

from overwatch.testing import FakeContext, run_task  # isort: skip

DEBIAN_PYTHON = "/usr/bin/python3"  # it has pip, setuptools and wheel without a download


class AppTest(TestCase):
    def setUp(self):
        self.app = overwatch.App(self.dead_url())

    def test_mistakes_are_reported_where_they_are_made(self):
        task = self.app.task("one", process=True)(lambda ctx, width: None)
        for error, pattern, action in (
            (ValueError, "already registered", lambda: self.app.task("one")(lambda ctx: None)),
            (ValueError, "invalid task type 'Two'", lambda: self.app.task("Two")(lambda ctx: None)),
            (ValueError, "slots", lambda: self.app.task("two", slots=0)(lambda ctx: None)),
            (TypeError, "Context", lambda: self.app.task("two")(lambda: None)),
            (TypeError, r"\*args", lambda: self.app.task("two")(lambda ctx, *args: None)),
            (TypeError, "width", lambda: task.submit()),
            (TypeError, "countdown", lambda: task.options(countdown=1)),
            (TypeError, "yield", lambda: self.app.middleware(lambda ctx: None)),
            (ValueError, "import string", lambda: overwatch.Worker(self.app)),
        ):
            with self.assertRaisesRegex(error, pattern):
                action()

    def test_options_override_defaults_without_changing_them(self):
        task = self.app.task("one", max_attempts=5, retry={"base": 2}, tags=["a"])(lambda ctx: None)
        changed = task.options(retry={"max_attempts": 2}, tags=["b"])
        self.assertEqual(changed.spec().options, {"retry": {"base": 2, "max_attempts": 2}, "tags": ["b"]})
        self.assertEqual(task.spec().options, {"max_attempts": 5, "retry": {"base": 2}, "tags": ["a"]})

    def test_handlers_run_without_a_node(self):
        @self.app.task
        async def resize(ctx, size):
            ctx.progress(50, "scaled")
            logging.getLogger("test").warning("attempt %d", ctx.attempt)
            return (size, type(size).__name__)

        ctx = FakeContext(attempt=2)
        self.assertEqual(run_task(self.app, resize.spec(size=(1, 2)), ctx), [[1, 2], "list"])
        self.assertEqual((ctx.progress_updates, ctx.logs[0]["message"]), ([(50, "scaled")], "attempt 2"))
        self.assertEqual(asyncio.run(resize(FakeContext(), 3)), (3, "int"))

    def test_rollback_runs_unless_another_worker_may_hold_the_task(self):
        undone = []

        async def undo(ctx, error):
            undone.append(error)
            if ctx.payload["undo_fails"]:
                raise OSError("disk full")

        @self.app.task(rollback=undo)
        def deploy(ctx, undo_fails=False):
            raise KeyError("release")

        with self.assertRaises(KeyError):
            run_task(self.app, deploy.spec(False))
        with self.assertRaisesRegex(overwatch.NonRetryableError, "release.*rollback failed.*disk full"):
            run_task(self.app, deploy.spec(True))
        stale = FakeContext()
        stale.stop("stale")
        with self.assertRaises(KeyError):
            run_task(self.app, deploy.spec(False), stale)
        self.assertEqual(len(undone), 2)

    def test_a_local_node_that_cannot_start_explains_why(self):
        with self.assertRaisesRegex(overwatch.OverwatchError, "no-such-option"):
            LocalNode("--no-such-option").start()


class PackageTest(TestCase):
    def test_a_wheel_built_from_a_git_url_works_outside_the_checkout(self):
        top = self.directory()
        environment = {"PATH": os.environ["PATH"], "HOME": str(top)}

        def run(*command, cwd=top, **variables):
            result = subprocess.run(command, cwd=cwd, env=environment | variables, capture_output=True, text=True)
            self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
            return result.stdout

        repository = top / "repository"
        shutil.copytree(LIBRARY, repository / "http/clients/python")
        for arguments in (
            ["init"],
            ["add", "."],
            ["-c", "user.name=T", "-c", "user.email=t@localhost", "commit", "-mT"],
        ):
            run("git", *arguments, cwd=repository)
        url = f"git+file://{repository}#subdirectory=http/clients/python"
        run(DEBIAN_PYTHON, "-m", "pip", "wheel", "--no-index", "--no-build-isolation", url)
        shutil.rmtree(repository)
        [wheel] = top.glob("overwatch-*-py3-none-any.whl")
        self.assertIn("overwatch/py.typed", zipfile.ZipFile(wheel).namelist())
        run(DEBIAN_PYTHON, "-m", "pip", "install", "--no-index", "--no-compile", "--target=site", wheel)

        (top / "program.py").write_text(
            "import overwatch, overwatch.testing\n"
            "with overwatch.testing.LocalNode() as node:\n"
            "    app = overwatch.App(node.url)\n"
            "    double = app.task('double')(lambda ctx, n: 2 * n)\n"
            "    with overwatch.Worker(app):\n"
            "        print(double.submit(21).result(), overwatch.__file__)\n"
        )
        output = run(DEBIAN_PYTHON, "program.py", PYTHONPATH="site", OVERWATCH_BINARY=os.environ["OVERWATCH_BINARY"])
        self.assertEqual(output, f"42 {top}/site/overwatch/__init__.py\n")
