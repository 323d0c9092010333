"""The lifespan helper, with `fastapi_app.py` under uvicorn."""

import os
import signal

from servers import ApplicationTestCase, listens, post
from support import WAIT, LocalNode, Proxy, child_of, eventually


class FastApiTest(ApplicationTestCase):
    def serve(self, **variables):
        self.port = self.free_port()
        self.url = f"http://127.0.0.1:{self.port}/same-loop"
        return self.spawn("-m", "uvicorn", "fastapi_app:api", f"--port={self.port}", **variables)

    def test_handlers_run_on_the_servers_loop_and_shutdown_drains_them(self):
        server = self.serve()
        eventually(lambda: listens(self.port))
        self.assertEqual(post(self.url), "true")
        slow = self.client.submit("slow")
        eventually(lambda: "slow started" in server.output())
        server.send_signal(signal.SIGTERM)
        server.wait(WAIT)
        self.assertIn("Application shutdown complete", server.output())
        self.assertEqual(slow.result(WAIT), "finished")

    def test_the_server_starts_without_the_cluster(self):
        node = self.enter(LocalNode())  # of its own, because the proxy keeps claims open after the worker has gone
        proxy = self.enter(Proxy(node.url, lambda *_: 503))
        self.serve(OVERWATCH_URL=proxy.url)
        eventually(lambda: listens(self.port))
        proxy.fault = lambda *_: None
        self.assertEqual(post(self.url), "true")

    def test_an_app_that_records_its_submits_gets_no_worker(self):
        program = """if True:
            import asyncio
            from fastapi_app import app
            from overwatch.fastapi import lifespan
            from overwatch.testing import record_submits

            async def serve():
                async with lifespan(app)(None):
                    pass

            with record_submits(app):
                asyncio.run(serve())
        """
        proxy = self.enter(Proxy(self.node.url))
        self.python("-c", program, OVERWATCH_URL=proxy.url)
        self.assertEqual(proxy.requests, [])

    def test_a_failed_worker_is_replaced(self):
        server = self.serve()
        eventually(lambda: listens(self.port))
        self.assertEqual(post(self.url), "true")
        os.kill(child_of(server.pid), signal.SIGKILL)
        eventually(lambda: "the worker failed and restarts" in server.output())
        self.assertEqual(post(self.url), "true")

    def test_a_refused_worker_is_reported(self):
        server = self.serve(OVERWATCH_URL=self.enter(Proxy(self.node.url, lambda *_: 401)).url)
        eventually(lambda: "Application startup failed" in server.output() or "the worker failed" in server.output())
        self.assertIn("401", server.output())
