"""The results of many tasks."""

import asyncio
from decimal import Decimal

from support import WAIT, NodeTestCase, Proxy, overwatch


class ResultsTest(NodeTestCase):
    def setUp(self):
        super().setUp()
        self.proxy = self.enter(Proxy(self.node.url))
        self.reader = overwatch.Client(self.proxy.url, timeout=WAIT)

        @self.app.task(self.id().rpartition(".")[2][:64], max_attempts=1)
        def price(ctx, cents: int) -> Decimal:
            if cents < 0:
                raise ValueError(f"negative: {cents}")
            return Decimal(cents) / 100

        self.price = price

    def submit(self, amounts):
        return self.app.client.submit_many(self.price.spec(x) for x in amounts)

    def reads(self):
        return sum(method == "GET" for method, _ in self.proxy.requests)

    def check_reads(self, expected):
        handles = self.submit(range(50))
        self.start_worker(self.app)
        prices = [Decimal(x) / 100 for x in (*range(50), 7)]
        self.assertEqual(self.reader.results([*handles, handles[7]], WAIT), prices)
        self.assertEqual(self.reads(), expected)

    def test_results_come_in_order_and_need_no_reads(self):
        self.check_reads(0)
        self.assertEqual(self.reader.results([]), [])

    def test_results_beyond_the_limit_of_a_response_are_read_one_by_one(self):
        large = self.app.task("large")(lambda ctx, digit: digit * 900_000)
        handles = [large.submit(x) for x in "012345"]
        self.start_worker(self.app)
        for _ in range(2):
            self.assertTrue(self.reader.results(handles, WAIT) == [x * 900_000 for x in "012345"])
        self.assertGreaterEqual(self.reads(), 2)

    def test_the_first_failure_is_raised_or_all_are_returned(self):
        handles = self.submit([100, -1, -2, 5])
        handles[3].cancel()
        self.start_worker(self.app)
        with self.assertRaisesRegex(overwatch.TaskFailedError, "negative: -1"):
            self.reader.results(handles, WAIT)
        kinds = [Decimal, overwatch.TaskFailedError, overwatch.TaskFailedError, overwatch.TaskCancelledError]
        self.assertEqual([type(x) for x in self.reader.results(handles, WAIT, return_exceptions=True)], kinds)

    def test_a_timeout_counts_the_unfinished_tasks_and_a_wrong_handle_is_named(self):
        handles = self.submit(range(3))
        with self.assertRaisesRegex(TimeoutError, "3 of 3 tasks have not finished after 0.05 s"):
            self.reader.results(handles, 0.05)
        with self.assertRaises(overwatch.NotFoundError):
            self.reader.results([self.reader.handle(handles[0].id[:-12] + "0" * 12)], WAIT)
        with self.assertRaisesRegex(TypeError, f"handles has '{handles[0].id}'; give instances of TaskHandle"):
            self.reader.results([handles[0].id])

    def test_concurrent_callers_share_the_response(self):
        ids = [x.id for x in self.submit(range(100))]
        self.start_worker(self.app)
        client = overwatch.AsyncClient(self.proxy.url, timeout=WAIT)

        async def run():
            handles = [client.handle(x) for x in ids]
            expected = await client.results(handles)
            self.assertEqual(await asyncio.gather(*(x.result() for x in handles)), expected)
            self.assertEqual(await asyncio.gather(*(x.wait_for_rollback() for x in handles)), ["none"] * 100)

        asyncio.run(run())

    def test_an_eager_app_has_them_too(self):
        self.app.configure(eager=True)
        self.assertEqual(self.app.client.results(self.submit([100, 250])), [1, Decimal("2.5")])
