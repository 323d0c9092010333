"""A worker session against a real node, with a clock that the test controls."""

import asyncio
import time
from unittest import mock

from support import WAIT, NodeTestCase, Proxy

from overwatch import _protocol  # isort: skip
from overwatch._transport import Settings  # isort: skip


async def until(condition):
    async def poll():
        while not condition():
            await asyncio.sleep(0.02)

    await asyncio.wait_for(poll(), WAIT)


class SessionTest(NodeTestCase):
    node_arguments = ("--workers-lease=100s",)

    def setUp(self):
        self.clock = self.enter(mock.patch.object(_protocol, "time"))
        self.clock.monotonic.return_value = time.monotonic()
        self.proxy = self.enter(Proxy(self.node.url))
        self.stopped = []

    async def claim(self, task_type, **tasks):
        """Returns a session that holds one attempt for each name and options in `tasks`."""
        registrar = _protocol.Registrar(Settings.resolve(self.proxy.url, None, None, WAIT), "test", {task_type: 9}, [])
        session = await registrar.register(3, lambda x: self.stopped.append((x.fields["name"], x.stop_reason)))
        for name, options in tasks.items():
            self.client.submit(task_type, name=name, **options)
        while len(session.attempts) < len(tasks):
            await session.claim(task_type, 9)
        return session

    def test_exclusive_attempts_stop_first_when_heartbeats_fail(self):
        async def run():
            exclusive = {
                "name": {"resources": {"exclusive": ["ledger"]}},
                "concurrency": {"concurrency": {"key": "db"}},
                "snapshot": {"snapshot": {"keys": ["app/"]}},
            }
            session = await self.claim("leases", plain={}, **exclusive)
            running = asyncio.create_task(session.run())
            await until(lambda: all(x.exclusive is not None for x in session.attempts.values()))
            running.cancel()
            for seconds, expected in ((2.9, []), (0.2, [*exclusive]), (80, [*exclusive]), (10, [*exclusive, "plain"])):
                self.clock.monotonic.return_value += seconds
                session.check_leases()
                self.assertCountEqual(self.stopped, [(name, "stale") for name in expected])

        asyncio.run(run())

    def test_a_heartbeat_that_is_refused_for_one_attempt_stops_only_that_one(self):
        async def run():
            session = await self.claim("refusals", good={}, bad={}, other={})
            attempts = {x.fields["name"]: x for x in session.attempts.values()}
            bad = attempts["bad"].fields["id"].encode()
            self.proxy.fault = lambda method, path, body: 404 if bad in body else None
            attempts["good"].log({"message": "delivered"})
            running = asyncio.create_task(session.run())
            await until(lambda: self.stopped and not attempts["good"].lines)
            running.cancel()
            self.assertEqual(self.stopped, [("bad", "stale")])

        asyncio.run(run())
