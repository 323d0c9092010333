"""Every example of middleware in the manual, with the real OpenTelemetry and SQLAlchemy, and under mypy and pyright."""

import asyncio
import json
import os
import re
import runpy
import subprocess
import sys
from importlib.util import find_spec
from pathlib import Path
from unittest import mock

import sqlalchemy as sa
from opentelemetry import trace
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter
from support import LIBRARY, ROOT, WAIT, NodeTestCase, eventually, overwatch

PAGES = [ROOT / "README.md", *sorted(ROOT.glob("docs/*.md"))]
BLOCKS = [x for page in PAGES for x in re.findall(r"(?s)```python\n(.*?)```", page.read_text())]
EXAMPLES = [x for x in BLOCKS if "@app.middleware" in x and "Job.objects" not in x]  # test_job_table.py runs that one
PROGRAM = "\n".join([Path(__file__).with_name("shop.py").read_text(), *EXAMPLES])

MISTAKES = """
@app.task
async def misspelled(ctx: ShopContext) -> None:
    print(ctx.bd)  # wrong
    print(ctx.db.comit)  # wrong

@app.middleware
def undeclared(ctx: overwatch.Context) -> Iterator[None]:
    yield
    print(ctx.result)
    print(ctx.db)  # wrong

@app.middleware  # wrong
def without_a_context(ctx: int) -> Iterator[None]:
    yield
"""

spans = InMemorySpanExporter()
provider = TracerProvider()
provider.add_span_processor(SimpleSpanProcessor(spans))
trace.set_tracer_provider(provider)


class ManualMiddlewareTest(NodeTestCase):
    def setUp(self):
        folder = self.directory()
        self.source = folder / "shop.py"
        self.source.write_text(PROGRAM)
        self.enter(mock.patch.dict(os.environ, DATABASE=str(folder / "shop.db"), OVERWATCH_URL=self.node.url))
        self.shop = runpy.run_path(str(self.source))
        self.app = self.shop["app"]
        self.database = sa.create_engine(f"sqlite:///{folder}/shop.db", poolclass=sa.NullPool)
        self.shop["Base"].metadata.create_all(self.database)
        spans.clear()

    def payments(self):
        with self.database.connect() as connection:
            return list(connection.scalars(sa.text("SELECT cents FROM payments")))

    def statuses(self, count):
        eventually(lambda: len(spans.get_finished_spans()) >= count)
        return [x.status.status_code.name for x in spans.get_finished_spans()]

    def order(self):
        """Returns a task that makes the manual's step, sleeps, and then fails once."""
        errors = [ConnectionError("the mail server is down")]

        @self.app.task(max_attempts=2, retry={"base": 0})
        async def order(ctx):
            await self.shop["pay"](ctx, 450)
            await ctx.sleep("cooling-off", 1.5)
            if errors:
                raise errors.pop()

        return order

    def test_a_step_keeps_its_write_through_a_sleep_and_a_retry(self):
        handle = self.order().submit()
        self.start_worker(self.app)
        handle.result(WAIT)
        self.assertEqual((self.payments(), handle.info()["failed_attempts"]), ([450], 1))

    def test_eager_mode_has_the_same_effect(self):
        self.app.configure(eager=True)
        self.order().submit().result()
        self.assertEqual(self.payments(), [450])

    def test_only_the_span_of_the_failed_attempt_is_an_error(self):
        with trace.get_tracer("test").start_as_current_span("request") as request:
            handle = self.order().submit()
        self.start_worker(self.app)
        handle.result(WAIT)
        suspensions = handle.info()["attempt"] - 2
        self.assertEqual(self.statuses(3 + suspensions), ["UNSET", *["UNSET"] * suspensions, "ERROR", "UNSET"])
        parents = {x.parent.span_id for x in spans.get_finished_spans()[1:]}
        self.assertEqual(parents, {request.get_span_context().span_id})

    def test_the_span_of_a_timeout_is_an_error(self):
        @self.app.task(timeout=2)
        async def hangs(ctx):
            await asyncio.sleep(WAIT)

        self.start_worker(self.app)
        self.assertRaises(overwatch.TaskFailedError, hangs.submit().result, WAIT)
        self.assertEqual(self.statuses(1), ["ERROR"])

    def check_types(self, *checker):
        """Returns the checker's output and the numbers of the lines that it must refuse."""
        self.source.write_text(program := PROGRAM + MISTAKES)
        env = {**os.environ, "MYPYPATH": str(LIBRARY)}
        command = [*checker, self.source.name]
        done = subprocess.run(command, cwd=self.source.parent, env=env, capture_output=True, text=True, check=False)
        print(done.stdout, done.stderr)
        return done.stdout, {n for n, line in enumerate(program.splitlines(), 1) if line.endswith("# wrong")}

    def test_mypy_accepts_the_examples_and_refuses_unknown_members(self):
        output, wrong = self.check_types(sys.executable, "-m", "mypy", "--strict", "--follow-imports=silent")
        self.assertEqual({int(x) for x in re.findall(r"shop.py:(\d+): error", output)}, wrong)

    def test_pyright_accepts_the_examples_and_refuses_unknown_members(self):
        self.source.with_name("pyrightconfig.json").write_text(json.dumps({"extraPaths": [str(LIBRARY)]}))
        program = Path(find_spec("pyright").origin).with_name("dist") / "index.js"  # its wrapper would look for updates
        output, wrong = self.check_types("node", program, "--pythonpath", sys.executable)
        self.assertEqual({int(x) for x in re.findall(r"shop.py:(\d+):\d+ - error", output)}, wrong)
