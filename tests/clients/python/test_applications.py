"""Whole small programs, written as a user would: the example application and the common recipes."""

import asyncio
import subprocess
import sys
import time
from datetime import timedelta

from support import ROOT, WAIT, NodeTestCase, environment, eventually, overwatch


class ApplicationTest(NodeTestCase):
    def test_the_shop_example(self):
        self.spawn_worker(self.node.url, app="shop:app", cwd=ROOT / "examples")
        command = [sys.executable, ROOT / "examples" / "shop.py"]
        output = subprocess.check_output(command, env=environment(OVERWATCH_URL=self.node.url), text=True)
        self.assertRegex(output, r"(?s)costs 1200 cents.*not for sale: piano.*Ada paid 16\.50.*pricing 2 items")
        self.assertIn("Parcel X1 is on its way\nRefund of the lost parcel: done", output)

    def test_a_built_in_task_and_the_status(self):
        async def main():
            client = overwatch.AsyncClient(self.node.url, timeout=WAIT)
            task = await client.submit("system_health", name="My Custom Task", description="A test", priority="high")
            await task.result(WAIT)
            return await client.status()

        self.assertGreaterEqual(asyncio.run(main())["scheduler_stats"]["completed_tasks"], 1)

    def test_a_rule_runs_once_per_interval_across_workers(self):
        @self.app.task
        def report(ctx):
            return "generated"

        @self.app.rule(interval=1)
        def my_custom_rule():
            return [report.options(name="Custom Task").spec()]

        self.addCleanup(self.client.delete_schedule, "rule.my_custom_rule")
        self.start_worker(self.app)
        self.start_worker(self.app)
        reports = eventually(
            lambda: len(x := list(self.client.list_tasks(q="Custom Task", task_type="report"))) > 1 and x
        )
        runs = [self.client.handle(task["origin"]["id"]).info() for task in reports]
        self.assertEqual({run["origin"]["id"] for run in runs}, {"rule.my_custom_rule"})
        self.assertEqual(len({run["id"] for run in runs}), len(reports))
        self.assertEqual(self.client.handle(reports[-1]["id"]).result(WAIT), "generated")

    def test_handler_classes_choose_their_tasks(self):
        class Images(overwatch.Handler):
            def can_handle(self, ctx):
                return ctx.payload["file"].endswith(".png")

            async def execute(self, ctx):
                return {"message": "image"}

        class Texts(overwatch.Handler):
            def can_handle(self, ctx):
                return ctx.payload["file"].endswith(".txt")

            def execute(self, ctx):
                return {"message": "text"}

        self.app.add_handler("custom", Images(), Texts())
        self.start_worker(self.app)
        resources = {"cpu": 0.5, "memory_mb": 64, "io": 0.3}
        png, txt, pdf = (
            self.client.submit("custom", {"file": x}, resources=resources) for x in ("a.png", "a.txt", "a.pdf")
        )
        self.assertEqual([png.result(WAIT), txt.result(WAIT)], [{"message": "image"}, {"message": "text"}])
        with self.assertRaisesRegex(overwatch.TaskFailedError, "no handler"):
            pdf.result(WAIT)

    def test_deadlines_gates_and_event_callbacks_in_an_asyncio_service(self):
        client = self.app.async_client

        @self.app.task(priority="high", deadline=timedelta(seconds=WAIT))
        async def my_task(ctx):
            await asyncio.sleep(0.01)
            return {"user": ctx.context["user_id"]}

        @self.app.task(priority="low")
        def cpu_intensive_task(ctx):
            time.sleep(0.01)
            return {"status": "completed"}

        async def main():
            ended = asyncio.Queue()
            subscription = await client.subscribe(ended.put, "task_completed", "task_failed")
            worker = overwatch.Worker(self.app, lease=WAIT)
            serving = asyncio.create_task(worker.serve())

            task = await my_task.options(context={"user_id": "user123"}).submit_async()
            self.assertEqual(await task.result(WAIT), {"user": "user123"})
            self.assertEqual(await (await cpu_intensive_task.submit_async()).result(WAIT), {"status": "completed"})

            await client.set_gate("signal_processing", open=True)
            await client.set_gate("validation", open=False)
            gated = await my_task.options(required_gates=["signal_processing", "validation"]).submit_async()
            events = {}
            while gated.id not in events:
                event = await asyncio.wait_for(ended.get(), WAIT)
                events[event["task"]["id"]] = event
            self.assertGreater(events[task.id]["execution_time"], 0)
            self.assertEqual(events[gated.id]["error"]["kind"], "gate")

            subscription.cancel()
            worker.stop()
            await serving

        asyncio.run(main())

    def test_monitors_custom_metrics_and_the_health_summary(self):
        self.client.set_monitor("agent_001", "agent", str(self.directory()), interval=60)
        self.client.set_monitor("workspace_001", "workspace", str(self.directory()), interval=60)
        metric = self.client.push_metric("custom_agent", "response_time", 150, warning=100, critical=200, unit="ms")
        self.assertEqual(metric["status"], "degraded")
        eventually(lambda: "custom_agent" in [x["resource_id"] for x in self.client.health_summary()["active_alerts"]])
        eventually(lambda: self.client.health_summary()["monitored_agents"] == 1)
        self.client.delete_monitor("agent_001")
        self.assertEqual(self.client.get_monitor("workspace_001")["kind"], "workspace")
        with self.assertRaises(overwatch.NotFoundError):
            self.client.get_monitor("agent_001")
