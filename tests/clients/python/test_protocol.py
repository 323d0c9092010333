"""A worker session against a real node, with a clock that the test controls."""

import asyncio
import json
import time
from unittest import mock

from support import WAIT, NodeTestCase, Proxy, messages, overwatch

from overwatch import _protocol  # isort: skip
from overwatch._transport import Settings  # isort: skip


async def until(condition):
    async def poll():
        while not condition():
            await asyncio.sleep(0.02)

    await asyncio.wait_for(poll(), WAIT)


class SessionTest(NodeTestCase):
    def setUp(self):
        super().setUp()
        self.clock = self.enter(mock.patch.object(_protocol, "time"))
        self.clock.monotonic.return_value = time.monotonic()
        self.proxy = self.enter(Proxy(self.node.url))
        self.attempts = {}
        self.stopped = []
        self.registrations = []

    def on_registered(self, worker_id):
        self.registrations.append(worker_id)

    def on_attempts(self, attempts):
        self.attempts.update((x.fields["name"], x) for x in attempts)

    def on_stop(self, attempt):
        self.stopped.append((attempt.fields["name"], attempt.stop_reason))

    async def open_session(self, *task_types, slots=9, concurrency=None):
        identity = {"name": "test", "types": dict.fromkeys(task_types, slots), "lease": 100}
        identity |= {"concurrency": concurrency} if concurrency else {}
        settings = Settings.resolve(self.proxy.url, None, None, WAIT)
        session = _protocol.Session(settings, identity, self, asyncio.create_task)
        self.running = asyncio.create_task(session.run())
        await until(lambda: self.registrations)
        return session

    def test_only_exclusive_attempts_stop_when_heartbeats_fail(self):
        async def run():
            exclusive = {
                "name": {"resources": {"exclusive": ["ledger"]}},
                "concurrency": {"concurrency": {"key": "db"}},
                "snapshot": {"snapshot": {"keys": ["app/"]}},
            }
            session = await self.open_session("leases")
            for name, options in {"plain": {}, **exclusive}.items():
                self.client.submit("leases", name=name, **options)
            await until(lambda: len(self.attempts) == 4)
            for seconds, expected in ((79, []), (2, [*exclusive]), (1000, [*exclusive])):
                self.clock.monotonic.return_value += seconds
                session.check_leases()
                self.assertCountEqual(self.stopped, [(name, "stale") for name in expected])

        asyncio.run(run())

    def test_an_exclusive_attempt_from_a_late_response_is_handed_back(self):
        async def run():
            await self.open_session("late")
            await until(lambda: ("POST", "/workers/sync") in self.proxy.requests)
            self.clock.monotonic.return_value += 81
            self.client.submit("late", resources={"exclusive": ["late"]})
            await until(lambda: self.attempts)
            self.assertEqual(self.attempts["late"].fields["attempt"], 2)

        asyncio.run(run())

    def test_an_attempt_outlives_its_registration(self):
        async def run():
            session = await self.open_session("kept")
            handle = self.client.submit("kept")
            await until(lambda: self.attempts)
            self.client.request("DELETE", f"/workers/{self.registrations[0]}")
            await until(lambda: len(self.registrations) == 2)
            session.finish(self.attempts["kept"], True, b'"result":"first"')
            await until(lambda: not session.attempts)
            self.assertEqual((handle.result(WAIT), handle.info()["attempt"], self.stopped), ("first", 1, []))

        asyncio.run(run())

    def test_a_stopping_worker_hands_a_task_back_through_a_proxy_that_takes_no_new_connections(self):
        self.enter(mock.patch.multiple(_protocol, _CLAIM_WAIT_SECONDS=30, _LEAVE_SECONDS=WAIT))

        async def run():
            session = await self.open_session("last")
            await until(lambda: ("POST", "/workers/sync") in self.proxy.requests)
            self.proxy.shutdown()
            self.proxy.server_close()
            session.stop_claiming()
            await asyncio.sleep(0.2)  # its request to unregister is refused
            handle = self.client.submit("last")
            await until(lambda: (task := handle.info())["attempt"] == 1 and task["status"] == "queued")
            self.assertEqual((self.attempts, handle.info()["failed_attempts"]), ({}, 0))

        asyncio.run(run())

    def test_the_claims_of_types_that_ran_one_by_one_are_withdrawn_and_merged(self):
        self.enter(mock.patch.multiple(_protocol, _MOST_CLAIMS=3, _CLAIM_WAIT_SECONDS=30, _WITHDRAW_SECONDS=WAIT))

        async def run():
            session = await self.open_session("one", "two", "three", slots=1)
            for name in ("one", "two"):
                self.client.submit(name)
                await until(lambda x=name: x in self.attempts)
                session.finish(self.attempts[name], True, b'"result":null')
                session.free_slot(name)
            await until(lambda: any(b'"withdraw"' in body for body in self.proxy.bodies))
            await until(lambda: len(json.loads(self.proxy.bodies[-1]).get("claim", ())) == 3)

        asyncio.run(run())

    def test_an_attempt_of_an_earlier_registration_keeps_its_share_of_the_concurrency(self):
        async def run():
            session = await self.open_session("before", "after", concurrency=1)
            self.client.submit("before")
            await until(lambda: self.attempts)
            self.client.request("DELETE", f"/workers/{self.registrations[0]}")
            await until(lambda: len(self.registrations) == 2)
            handle = self.client.submit("after")
            beats = sum(b'"heartbeat"' in body for body in self.proxy.bodies)
            await until(lambda: sum(b'"heartbeat"' in body for body in self.proxy.bodies) > beats + 1)
            self.assertEqual(handle.info()["attempt"], 0)
            session.finish(self.attempts["before"], True, b'"result":null')
            session.free_slot("before")
            await until(lambda: "after" in self.attempts)

        asyncio.run(run())

    def test_a_worker_that_stays_full_withdraws_its_claims_if_the_node_does_not_enforce_its_concurrency(self):
        self.proxy.hides_concurrency = True
        self.enter(mock.patch.object(_protocol, "_CLAIM_WAIT_SECONDS", 30))

        async def run():
            session = await self.open_session("backlog", "other", concurrency=1)
            self.client.submit_many([overwatch.TaskSpec("backlog", name=name) for name in "ab"])
            await until(lambda: self.attempts)
            session.finish(next(iter(self.attempts.values())), True, b'"result":null')
            session.free_slot("backlog")
            await until(lambda: len(self.attempts) == 2 and len(session._claims) == 1)
            while session._claims:  # a withdrawal may overtake the claim
                session.release_waiting(self.clock.monotonic() + 1)
                await asyncio.sleep(0.02)
            self.assertTrue(any(b'"withdraw"' in body for body in self.proxy.bodies))

        asyncio.run(run())

    def reports(self, member):
        return [x for body in self.proxy.bodies if body for x in json.loads(body).get(member, ())]

    def test_log_lines_and_progress_do_not_wait_for_a_heartbeat(self):
        self.enter(mock.patch.object(_protocol.Session, "_heartbeat_seconds", 2 * WAIT))

        async def run():
            session = await self.open_session("live", "brief")
            live, brief = self.client.submit("live"), self.client.submit("brief")
            await until(lambda: len(self.attempts) == 2)
            session.log(self.attempts["brief"], {"message": "with the outcome"})
            session.finish(self.attempts["brief"], True, b'"result":null')
            began, count = time.monotonic(), 0
            while len(self.reports("heartbeat")) < 5:
                session.log(self.attempts["live"], {"message": str(count := count + 1)})
                await asyncio.sleep(0.005)
            self.assertLessEqual(len(self.reports("heartbeat")), 10 * (time.monotonic() - began) + 1)
            session.progress(self.attempts["live"], {"progress": 50, "message": "half"})
            await until(lambda: live.info()["progress"] == {"percent": 50, "message": "half"})
            await until(lambda: messages(live) == [str(x + 1) for x in range(count)])
            await until(lambda: messages(brief) == ["with the outcome"])
            self.assertEqual({x["id"] for x in self.reports("heartbeat")}, {live.id})

        asyncio.run(run())

    def test_a_node_of_an_earlier_release_is_named_as_the_problem(self):
        self.app.task("old")(lambda ctx: None)
        unknown_field = {"field": "/lease", "message": "unknown field; the nearest that are allowed: name"}
        refusal = {"error": {"code": "invalid", "errors": [unknown_field]}}
        self.proxy.fault = lambda *_: refusal
        self.app.configure(self.proxy.url)
        with self.assertRaisesRegex(overwatch.ApiError, "too old.*upgrade"):
            overwatch.Worker(self.app).run()

    def test_a_cluster_in_an_earlier_format_gets_its_attempts_back_unstarted(self):
        task = self.app.task("early", max_attempts=1)(lambda ctx: ctx.step("charge", lambda: ctx.attempt))
        self.proxy.on_claim = lambda attempt: attempt.update(can_keep_keys=attempt["attempt"] > 1)
        self.app.configure(self.proxy.url, timeout=WAIT)
        self.start_worker(self.app)
        with self.assertLogs("overwatch.worker", "ERROR") as logs:
            self.assertEqual(task.submit().result(WAIT), 2)
        self.assertRegex(logs.output[0], "too old.*upgrade every server")
