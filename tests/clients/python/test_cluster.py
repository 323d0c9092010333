"""Clients, event streams and workers while the nodes of a three-node cluster fail."""

import contextlib
from concurrent.futures import ThreadPoolExecutor

from support import WAIT, LocalNode, TestCase, eventually, kill_node, overwatch


class FailoverTest(TestCase):
    def setUp(self):
        peers = {name: self.reserve_address() for name in "abc"}
        members = ",".join(f"{name}={address}" for name, address in peers.items())
        self.data = self.directory()
        self.nodes = {}
        for name, address in peers.items():
            arguments = [f"--name={name}", f"--caf={address}", f"--cluster-nodes={members}"]
            self.nodes[name] = LocalNode(*arguments, data_dir=self.data / name)
        with ThreadPoolExecutor() as pool:
            self.addCleanup(self.stop_nodes)
            list(pool.map(LocalNode.start, self.nodes.values()))
        self.url = ",".join(self.nodes[name].url for name in "abc")
        self.client = overwatch.Client(self.url, timeout=WAIT)
        eventually(lambda: all(x["role"] == "voter" for x in self.members()) and len(self.members()) == 3)

    def stop_nodes(self):
        for name, node in self.nodes.items():
            with contextlib.suppress(OSError):
                kill_node(self.data / name)
            node.stop()

    def members(self):
        return self.client.request("GET", "/cluster")["partitions"][0]["members"]

    def worker_nodes(self):
        return {worker["node"] for worker in self.client.request("GET", "/workers")["workers"]}

    def test_a_task_with_local_files_is_placed_on_the_server_that_received_it(self):
        client = overwatch.Client(self.nodes["c"].url, timeout=WAIT)
        later = {"name": "files", "task_type": "data_backup", "scheduled_at": "+1h"}

        def node_of(task):
            return (client.request("GET", f"/tasks/{task['id']}")["placement"] or {}).get("node")

        self.assertEqual(node_of(client.request("POST", "/tasks", later)), "c")
        workflow = client.request("POST", "/workflows", {"name": "w", "tasks": [later]})
        self.assertEqual(node_of(workflow["tasks"][0]), "c")
        self.assertFalse(node_of(client.request("POST", "/tasks", {**later, "payload": {"source": "node"}})))
        client.request("POST", "/cluster/nodes/c/drain", {})
        with self.assertRaisesRegex(overwatch.InvalidRequestError, "drained.*--node"):
            client.request("POST", "/tasks", later)
        self.assertEqual(node_of(client.request("POST", "/tasks", {**later, "placement": {"node": "c"}})), "c")

    def test_everything_continues_when_a_node_dies_and_another_is_drained(self):
        self.spawn_worker(self.url, "--task-type=add", "--task-type=wait_for_file")
        eventually(lambda: self.worker_nodes() == {"a"})
        events = self.client.events("task_created")
        directory = self.directory()
        payload = {"directory": str(directory)}
        exclusive = self.client.submit("wait_for_file", payload, resources={"exclusive": ["ledger"]})
        eventually((directory / "started").exists)

        kill_node(self.data / "a")
        sums = [self.client.submit("add", {"a": i, "b": 1}) for i in range(10)]
        self.assertEqual([x.result(WAIT) for x in sums], list(range(1, 11)))
        (directory / "go").touch()
        self.assertEqual(exclusive.result(WAIT), 1, "its first attempt went on")

        types = ("add", "wait_for_file")
        created = (x["task"]["id"] for x in events if x["task"] and x["task"]["task_type"] in types)
        self.assertEqual([next(created) for _ in range(11)], [x.id for x in [exclusive, *sums]])

        [home] = eventually(lambda: len(nodes := self.worker_nodes()) == 1 and nodes)
        self.client.request("POST", f"/cluster/nodes/{home}/drain", {})
        self.assertEqual(self.client.submit("add", {"a": 1, "b": 1}).result(WAIT), 2)
        eventually(lambda: self.worker_nodes() == {"b", "c"} - {home})
