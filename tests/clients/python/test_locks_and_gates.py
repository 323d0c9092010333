"""What a task's exclusive names and gates protect, by the effects of real handlers."""

import subprocess

from support import WAIT, NodeTestCase, eventually, overwatch


class LockTest(NodeTestCase):
    def test_a_retry_does_not_overwrite_the_next_holders_write(self):
        writes = []

        @self.app.task(max_attempts=2, resources={"exclusive": ["customer-7"]})
        def set_address(ctx, city: str):
            if city == "Oslo" and ctx.attempt == 1:
                raise ConnectionError("no response")
            writes.append(city)

        handles = [set_address.submit("Oslo"), set_address.submit("Bergen")]
        self.start_worker(self.app)
        for handle in handles:
            handle.result(WAIT)
        self.assertEqual(writes, ["Oslo", "Bergen"])

    def test_a_thread_that_outlives_its_timeout_keeps_its_lock_but_not_its_slot(self):
        events, release = [], self.directory() / "release"

        @self.app.task(slots=1)
        def deposit(_ctx, name: str):
            events.append(name)
            if name == "slow":  # no exception can interrupt this call
                with subprocess.Popen(["sh", "-c", f"until [ -e {release} ]; do sleep 0.1; done"]) as child:
                    child.wait()

        self.start_worker(self.app, lease=10)
        self.addCleanup(release.touch)
        locked = deposit.options(resources={"exclusive": ["account-7"]})
        slow = locked.options(timeout=2).submit("slow")
        eventually(lambda: events)
        following = locked.submit("following")
        deposit.submit("unrelated").result(WAIT)
        self.assertEqual((events, slow.info()["status"]), (["slow", "unrelated"], "running"))
        release.touch()
        following.result(WAIT)
        self.assertEqual(slow.info()["error"]["kind"], "timeout")


class GateTest(NodeTestCase):
    def test_a_child_with_an_undeclared_gate_holds_its_parent_until_the_gate_is_declared(self):
        effects = []

        @self.app.task(required_gates=["four_eyes"])
        def pay(_ctx):
            effects.append("pay")

        @self.app.task
        def order(ctx):
            ctx.step("reserve", lambda: effects.append("reserve"), undo=lambda _: effects.append("undo"))
            ctx.call("pay", pay.spec())

        self.start_worker(self.app)
        handle = order.submit()
        eventually(lambda: handle.info()["waits_for"] == "held")
        self.assertIn("overwatch gates set four_eyes", handle.info()["error"]["message"].replace("'", ""))
        with self.assertRaisesRegex(overwatch.InvalidRequestError, "is not declared"):
            pay.submit()
        self.client.set_gate("four_eyes", open=True)
        handle.retry().result(WAIT)
        self.assertEqual(effects, ["reserve", "pay"])
