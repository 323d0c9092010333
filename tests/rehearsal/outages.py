"""Operations during which a worker has no node to report to, or leaves while tasks are on their way to it."""

import contextlib
import itertools
import random
import signal
import time
from concurrent.futures import ThreadPoolExecutor

import ledger
from common import overwatch, wait_until
from load import LANGUAGES
from operations import Operator

FITS_THE_WAIT_SECONDS = 3  # a cluster's only server waits 8 s for its workers
OUTLASTS_THE_WAIT_SECONDS = 12
SHORT_TIMEOUT_SECONDS = 25
LONG_STOP_SECONDS = 45
QUORUM_LOSS_SECONDS = 30
QUICK_DEPLOYS = 200
REBOOT_ORDERS = ("together", "node first", "workers first")


class OutageOperator(Operator):
    """Each handler that it starts finishes in time, so none may run again."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self._numbers = itertools.count(1)

    def reboot(self, order):
        """docs/workers.md: the only node and its workers share a machine."""
        node, workers = self._site.first, self._site.workers
        with self._operation(f"reboot, {order}"), self._load.without_long_tasks():
            self._begin_tasks(FITS_THE_WAIT_SECONDS)
            groups = {"together": [[node, *workers]], "node first": [[node], workers]}.get(order, [workers, [node]])
            for group in groups:
                for service in group:
                    service.terminate()
                for service in group:
                    service.await_exit()
            node.start()
            node.await_ready()
            self._site.start_workers()

    def stop_for_longer_than_timeouts(self):
        """The workers are on another machine. Their outcomes wait for the node."""
        node = self._site.first
        with self._operation(f"stop for {LONG_STOP_SECONDS} s"), self._load.without_long_tasks():
            self._begin_tasks(OUTLASTS_THE_WAIT_SECONDS, timeout=SHORT_TIMEOUT_SECONDS)
            node.stop()
            time.sleep(LONG_STOP_SECONDS)
            node.start()

    def lose_quorum(self):
        """The workers know only the first node, a follower. The other servers freeze, which is a reason for alerts."""
        site = self._site
        others = [node for node in site.nodes.values() if node is not site.first]
        site.first.run("monitors", "pause", "node")
        with self._operation(f"lose the quorum for {QUORUM_LOSS_SECONDS} s"), self._load.without_long_tasks():
            self._make_first_node_follow()
            self._begin_tasks(1)
            self._begin_tasks(FITS_THE_WAIT_SECONDS, timeout=SHORT_TIMEOUT_SECONDS)
            for node in others:
                node.send_signal(signal.SIGSTOP)
            time.sleep(QUORUM_LOSS_SECONDS)
            for node in others:
                node.send_signal(signal.SIGCONT)
        site.first.run("monitors", "resume", "node")

    def deploy_quickly(self):
        """Workers without a library come and go at a follower. A task that one of them strands is lost to the ledger,
        because their lease outlasts the rehearsal."""
        client = self._site.first.client
        with self._operation(f"{QUICK_DEPLOYS} quick deploys"), ThreadPoolExecutor() as threads:
            self._make_first_node_follow()
            client.request("PUT", "/task-types/quick", {})
            deploys = threads.submit(self._deploy_one_after_another, threads)
            feeders = [threads.submit(self._feed, deploys) for _ in range(2)]
            for work in deploys, *feeders:
                work.result()
            with self._quick_worker(threads):
                wait_until("none is queued", lambda: not list(client.list_tasks(task_type="quick", status="queued")))

    def _deploy_one_after_another(self, threads):
        for _ in range(QUICK_DEPLOYS):
            with self._quick_worker(threads):
                time.sleep(random.uniform(0.02, 0.08))

    def _feed(self, deploys):
        while not deploys.done():
            effect = f"quick/{next(self._numbers)}"
            self._site.first.client.submit("quick", name=effect)
            self._ledger.expect(effect, time.time())
            time.sleep(0.01)

    @contextlib.contextmanager
    def _quick_worker(self, threads):
        request = self._site.first.client.request
        worker = request("POST", "/workers", {"name": "quick", "types": {"quick": 10}, "lease": "1h"})["id"]

        def serve():
            with contextlib.suppress(overwatch.NotFoundError, overwatch.ConflictError):  # it has left
                while True:
                    claim = {"worker": worker, "claim": {"quick": 10}, "wait": 2}
                    attempts = request("POST", "/workers/sync", claim)["attempts"]
                    for attempt in attempts:
                        ledger.append(self._ledger.path, attempt["name"], f"worker {worker}")
                    outcomes = [{"id": x["id"], "token": x["token"]} for x in attempts]
                    request("POST", "/workers/sync", {"worker": worker, "finish": outcomes})

        serving = threads.submit(serve)
        try:
            yield
        finally:
            request("DELETE", f"/workers/{worker}")
        serving.result()

    def _make_first_node_follow(self):
        site = self._site
        if site.leader() is site.first:
            other = next(name for name, node in site.nodes.items() if node is not site.first)
            site.first.client.request("POST", "/cluster/partitions/0/transfer", {"node": other})
            wait_until(f"{other} leads", lambda: site.leader() is not site.first)

    def _begin_tasks(self, seconds, **options):
        """Returns when each worker has begun four tasks without steps."""
        names = {f"{language}/outage/{next(self._numbers)}": language for language in LANGUAGES for _ in range(4)}
        for name, language in names.items():
            self._load.client.submit(f"{language}_long", {"effect": name, "seconds": seconds}, name=name, **options)
            for part in "begin", "end":
                self._ledger.expect(f"{name}/{part}", time.time())
        begins = {f"{name}/begin" for name in names}
        wait_until("the tasks have begun", lambda: begins <= {x.effect for x in self._ledger.entries()})
