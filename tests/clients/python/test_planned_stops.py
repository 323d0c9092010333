"""A deploy of a worker and a restart of a node repeat nothing, and a lost attempt is explained."""

import asyncio
import contextlib
import json
import logging
import select
import socket
import socketserver
import threading

from support import WAIT, LocalNode, NodeTestCase, Proxy, TestCase, eventually, kill_node, overwatch

from overwatch._transport import Settings, Transport  # isort: skip

KEPT = ["unaware", "deferring", "unaware.child", "unaware_on_loop.child"]
DISCARDED = ["polling", "polling.child", "reading_the_reason", "catching_in_a_step", "catching_on_loop"]


class Balancer(socketserver.ThreadingTCPServer):
    """Like a Kubernetes Service: a new connection goes to `target`, and an open one stays where it is."""

    daemon_threads = True
    request_queue_size = 128

    def __init__(self, target):
        super().__init__(("127.0.0.1", 0), _Relay)
        self.target = target
        self.url = f"http://127.0.0.1:{self.server_address[1]}"

    def __enter__(self):
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class _Relay(socketserver.BaseRequestHandler):
    def handle(self):
        address = "127.0.0.1", int(self.server.target.rpartition(":")[2])
        with contextlib.suppress(OSError), socket.create_connection(address) as node:
            other = {node: self.request, self.request: node}
            while data := (source := select.select(other, [], [])[0][0]).recv(1 << 16):
                other[source].sendall(data)


class DeployTest(NodeTestCase):
    def test_only_a_handler_that_has_not_seen_the_stop_keeps_its_result(self):
        directory = self.directory()
        worker = self.spawn_worker(self.node.url, "--drain-timeout=0", app="deploy_app", cwd=directory)
        eventually(lambda: "attached as" in worker.output())
        handles = {x: self.client.submit(x) for x in KEPT + DISCARDED}
        eventually(lambda: len(list(directory.iterdir())) == len(handles))
        worker.terminate()
        self.assertEqual(worker.wait(WAIT), 0)
        ends = {name: (x.info()["status"], x.info()["result"]) for name, x in handles.items()}
        self.assertEqual(ends, dict.fromkeys(KEPT, ("completed", "whole")) | dict.fromkeys(DISCARDED, ("queued", None)))
        self.assertTrue(handles["deferring"].info()["settling"], "a rollback task has the deferred function")


class BalancerTest(NodeTestCase):
    def test_a_worker_leaves_a_drained_node_behind_one_address(self):
        def refuse(_method, path, _body):
            code = "unavailable" if path == "/workers" else "not_found"
            is_drained = balancer.target == self.node.url
            return {"error": {"code": code, "message": "register at another node"}} if is_drained else None

        balancer = self.enter(Balancer(self.enter(Proxy(self.node.url, refuse)).url))
        self.app.configure(balancer.url, timeout=WAIT)
        self.app.task("moved")(lambda ctx: "here")
        self.start_worker(self.app)
        balancer.target = self.node.url
        self.assertEqual([self.client.submit("moved").result(WAIT) for _ in range(2)], ["here"] * 2)

    def test_a_refused_outcome_or_heartbeat_is_sent_to_the_next_address(self):
        """The first address accepts the registration, so registering again does not leave it."""
        refusal = {"error": {"code": "not_found", "message": "no such route"}}
        for name, member in (("outcome", b'"finish"'), ("heartbeat", b'"heartbeat":')):
            with self.subTest(name):
                self.setUp()
                refusing = Proxy(self.node.url, lambda _, __, body, x=member: refusal if x in body else None)
                other, may_end = self.enter(Proxy(self.node.url)), threading.Event()
                self.app.configure([self.enter(refusing).url, other.url], timeout=WAIT)
                task = self.app.task(f"refused.{name}")(lambda ctx, x=may_end: x.wait(WAIT) and ctx.attempt)
                if name == "outcome":
                    may_end.set()
                self.start_worker(self.app)
                handle = self.client.submit(task.task_type)
                eventually(lambda x=member, proxy=other: any(x in body for body in proxy.bodies))
                may_end.set()
                self.assertEqual(handle.result(WAIT), 1)

    def test_steps_that_a_proxy_denies_are_sent_to_the_next_address(self):
        for status in (401, 403):
            with self.subTest(status):
                self.setUp()
                denying = Proxy(self.node.url, lambda _, path, __, x=status: x if path == "/workers/steps" else None)
                self.app.configure([self.enter(denying).url, self.node.url], timeout=WAIT)
                task = self.app.task(f"denied.{status}", max_attempts=1)(lambda ctx: ctx.step("work", lambda: "done"))
                self.start_worker(self.app)
                self.assertEqual(task.submit().result(WAIT), "done")

    def test_no_connection_to_a_refusing_node_is_used_again(self):
        """That includes one whose request was in flight at the refusal."""
        has_arrived, may_respond = threading.Event(), threading.Event()

        def refuse(_method, path, _body):
            if path == "/slow":
                has_arrived.set()
                may_respond.wait(WAIT)
            return 503 if path == "/cluster" else {"node": "stopping"}

        stopping = self.enter(Proxy(self.node.url, refuse))
        balancer = self.enter(Balancer(stopping.url))

        async def run():
            transport = Transport(Settings.resolve(balancer.url, None, None, WAIT))
            slow = asyncio.create_task(transport.request("GET", "/slow"))
            await asyncio.to_thread(has_arrived.wait, WAIT)
            await asyncio.gather(*(transport.request("GET", "/fast") for _ in range(3)))
            balancer.target = self.node.url
            with contextlib.suppress(overwatch.UnavailableError):
                await transport.request("GET", "/cluster", retry=False)
            may_respond.set()
            await slow
            await asyncio.gather(*(transport.request("GET", "/cluster", retry=False) for _ in range(4)))

        asyncio.run(run())

    def test_an_open_connection_is_still_used_when_new_ones_fail(self):
        """A proxy that is stopping behaves so."""
        has_arrived, may_respond = threading.Event(), threading.Event()

        def hold(_method, _path, _body):
            has_arrived.set()
            may_respond.wait(WAIT)

        async def run(balancer, new_target):
            transport = Transport(Settings.resolve(balancer.url, None, None, WAIT))
            slow = asyncio.create_task(transport.request("GET", "/cluster"))
            await asyncio.to_thread(has_arrived.wait, WAIT)
            balancer.target = new_target
            for _ in range(2):
                with self.assertRaises(overwatch.UnavailableError):
                    await transport.request("GET", "/cluster", retry=False)
            may_respond.set()
            await slow
            await transport.request("GET", "/cluster", retry=False)

        unavailable = {"error": {"code": "unavailable", "message": "stopping"}}
        for name, new_target in {
            "closed": self.dead_url(),
            "503": self.enter(Proxy(self.node.url, lambda *_: 503)).url,
            "refused and kept alive": self.enter(Proxy(self.node.url, lambda *_: unavailable)).url,
        }.items():
            with self.subTest(name):
                has_arrived.clear()
                may_respond.clear()
                asyncio.run(run(self.enter(Balancer(self.enter(Proxy(self.node.url, hold)).url)), new_target))


class RestartTest(TestCase):
    def test_a_step_a_submit_and_an_outcome_wait_for_the_node(self):
        data, effects = self.directory(), []
        node = self.enter(LocalNode(f"--http={self.reserve_address()}", data_dir=data))
        app, is_down = overwatch.App(node.url, timeout=WAIT), threading.Barrier(4, timeout=WAIT)
        mail = app.task("mail")(lambda ctx: effects.append("mail"))

        def work(name):
            effects.append(name)
            is_down.wait()

        tasks = [
            app.task("outcome")(lambda ctx: work("outcome")),
            app.task("step")(lambda ctx: ctx.step("work", lambda: work("step"))),
            app.task("submit")(lambda ctx: ctx.step("work", lambda: work("submit") or mail.submit().result(WAIT))),
        ]
        self.start_worker(app)
        handles = [x.submit() for x in tasks]
        eventually(lambda: len(effects) == 3)
        with self.assertLogs("overwatch.worker") as logs:
            kill_node(data)
            node.stop()
            is_down.wait()
            eventually(lambda: any("a heartbeat failed" in x for x in logs.output))
        node.start()
        self.assertEqual([(x.result(WAIT), x.info()["attempt"]) for x in handles], [(None, 1)] * 3)
        self.assertCountEqual(effects, ["outcome", "step", "submit", "mail"])


class LossTest(NodeTestCase):
    def warnings_about(self, task, fault, until, **options):
        """Returns the worker's warnings that name the task, up to the one that contains `until`."""
        self.app.configure(self.enter(Proxy(self.node.url, fault)).url, timeout=WAIT)
        with self.assertLogs("overwatch.worker", logging.WARNING) as logs:
            self.start_worker(self.app, **options)
            handle = task.submit()
            eventually(lambda: any(handle.id in x and until in x for x in logs.output))
        return "\n".join(x for x in logs.output if handle.id in x)

    def test_a_worker_without_a_node_names_the_lease_and_no_failure(self):
        may_end = threading.Event()
        task = self.app.task("cut_off", resources={"exclusive": ["ledger"]})(lambda ctx: may_end.wait(WAIT))
        log = self.warnings_about(task, lambda _, __, body: 503 if b'"heartbeat"' in body else None, "running", lease=3)
        may_end.set()
        self.assertIn("is lost: no node has confirmed a heartbeat for 2.4 s", log)
        self.assertNotRegex(log, "failed|did not stop")

    def test_a_stop_from_the_node_is_explained(self):
        for reason, explanation in (("stale", "the cluster no longer assigns it"), ("shutdown", "node is stopping")):

            def stop(_method, _path, body, reason=reason):
                beats = json.loads(body).get("heartbeat") if body else None
                return beats and {"stop": [{**x, "reason": reason} for x in beats], "rejected": []} or None

            self.setUp()
            task = self.app.task(f"stopped.{reason}")(lambda ctx: ctx.attempt > 1 or ctx.stopping.wait())
            self.assertIn(explanation, self.warnings_about(task, stop, "is lost"))

    def test_a_refused_step_is_explained(self):
        refusal = {"attempts": [{"error": {"code": "conflict", "message": "its lease has expired"}}]}
        task = self.app.task("refused")(lambda ctx: ctx.step("work", int))
        log = self.warnings_about(task, lambda _, path, __: refusal if path == "/workers/steps" else None, "is lost")
        self.assertIn("the node refused its steps: its lease has expired", log)
