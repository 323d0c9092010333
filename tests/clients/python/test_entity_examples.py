"""The programs of `docs/entities.md`, each with many callers and an outage."""

import importlib
import json
import re
import subprocess
import sys
import urllib.request
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from typing import Any

from support import ROOT, WAIT, LocalNode, TestCase, environment, eventually, kill_node, overwatch

EXAMPLES = ROOT / "examples"
REQUESTS = 2000
CALLERS = 30

sys.path.insert(0, str(EXAMPLES))


class EntityExampleTest(TestCase):
    def start(self, name: str) -> Any:
        self.name, self.data = name, self.directory()
        self.node = self.enter(LocalNode(f"--http={self.reserve_address()}", data_dir=self.data))
        self.client = overwatch.Client(self.node.url, timeout=WAIT)
        self.start_example_worker()
        example = importlib.import_module(name)
        example.app.configure(self.node.url, timeout=WAIT)
        return example

    def start_example_worker(self) -> None:
        self.worker = self.spawn_worker(self.node.url, "--lease=3", app=f"{self.name}:app", cwd=EXAMPLES)

    def kill_worker_and_node(self) -> None:
        self.worker.kill()
        self.worker.wait()
        kill_node(self.data)
        self.node.stop()
        self.node.start()
        self.start_example_worker()

    def call_concurrently(self, function: Callable[[int], Any]) -> list[Future[Any]]:
        pool = ThreadPoolExecutor(CALLERS)
        self.addCleanup(pool.shutdown, wait=False, cancel_futures=True)
        return [pool.submit(function, number) for number in range(REQUESTS)]

    def test_the_page_shows_the_code_of_the_examples(self) -> None:
        programs = "".join((EXAMPLES / f"{name}.py").read_text() for name in ("account", "chat", "stream"))
        blocks = re.findall(r"```python\n(.*?)```", (ROOT / "docs" / "entities.md").read_text(), re.DOTALL)
        self.assertEqual([block in programs for block in blocks], [True] * 4)

    def test_no_deposit_is_lost_or_doubled(self) -> None:
        account, users = self.start("account"), 4
        calls = self.call_concurrently(lambda number: account.pay_in(f"user{number % users}", 1))
        calls[REQUESTS // 4].result()
        self.kill_worker_and_node()
        balances = [call.result() for call in calls]
        for user in range(users):
            self.assertEqual(sorted(balances[user::users]), list(range(1, REQUESTS // users + 1)))

    def test_a_chat_answers_every_request_once_and_keeps_its_state(self) -> None:
        chat = self.start("chat")

        calls = self.call_concurrently(lambda number: chat.ask("ann", f"text {number}", f"request-{number}"))
        calls[REQUESTS // 4].result()
        self.client.set_key("model/down", "")
        [task] = self.client.list_tasks(task_type="chat")
        conversation = self.client.handle(task["id"])
        eventually(lambda: "(retry 3)" in (conversation.info()["waits_for"] or ""))
        self.client.delete_key("model/down")
        calls[REQUESTS // 2].result()
        self.kill_worker_and_node()
        replies = [call.result().split(": you said ") for call in calls]
        self.assertEqual([text for _, text in replies], [f"text {number}" for number in range(REQUESTS)])
        self.assertEqual(sorted(int(turn) for turn, _ in replies), list(range(REQUESTS)))
        self.assertEqual([x["id"] for x in self.client.list_tasks(task_type="chat")], [conversation.id])
        self.assertRaisesRegex(overwatch.NotFoundError, "was dropped", conversation.published, "request-0")
        self.assertRaisesRegex(ValueError, "the message is empty", chat.ask, "ann", "", "refused")
        self.assertEqual(chat.ask("ann", "hello", "next"), f"{REQUESTS + 1}: you said hello")

    def test_the_text_of_a_step_is_streamed_as_server_sent_events(self) -> None:
        self.start("stream")
        command, variables = [sys.executable, EXAMPLES / "stream.py"], environment(OVERWATCH_URL=self.node.url)
        server = self.enter(subprocess.Popen(command, env=variables, stdout=subprocess.PIPE, text=True))
        self.addCleanup(server.kill)
        url, browser = server.stdout.readline().strip(), urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with browser.open(url, timeout=WAIT) as page:
            self.assertIn(b"new EventSource('/events')", page.read())
        with browser.open(f"{url}/events", timeout=WAIT) as events:
            texts = [json.loads(line.removeprefix(b"data: ")) for line in events if line.strip()]
        self.assertEqual(texts[-1], "Once upon a time there was a queue that never lost a message. ")
        self.assertGreater(len(texts), 1)
        self.assertEqual(texts, sorted({x for x in texts if texts[-1].startswith(x)}))
