"""What a rollback displaces can be recovered, or needs to be confirmed."""

import contextlib
import sqlite3

from support import WAIT, LocalNode, TestCase, overwatch


class DisplacedDataTest(TestCase):
    def setUp(self):
        self.site = self.directory().resolve()
        node = self.enter(LocalNode(f"--snapshots-roots={self.site}"))
        self.app = overwatch.App(node.url, timeout=WAIT)
        self.client = self.app.client

    def test_the_log_has_the_values_of_displaced_keys(self):
        @self.app.task(snapshot={"keys": ["app/"]})
        def migrate(_ctx):
            self.client.set_key("app/mode", "green")
            self.client.set_key("app/order", b"\xff paid")
            raise ConnectionError

        self.client.set_key("app/mode", "blue")
        self.start_worker(self.app)
        self.assertRaises(overwatch.TaskFailedError, (task := migrate.submit()).result, WAIT)
        self.assertEqual(
            [x["data"] for x in task.logs() if "KV key" in x["message"]],
            [{"key": "app/mode", "value": "green"}, {"key": "app/order", "percent_encoded_value": "%FF%20paid"}],
        )

    def test_an_owed_database_needs_force_after_a_later_task(self):
        def connect():
            path = self.site / "shop.db"
            return contextlib.closing(sqlite3.connect(path, isolation_level=None, check_same_thread=False))

        with connect() as service:
            service.executescript("PRAGMA journal_mode=WAL; CREATE TABLE orders (number)")

            @self.app.task(snapshot={"files": [str(self.site)]})
            def deploy(_ctx, *, fails: bool):
                service.execute("INSERT INTO orders VALUES (1)")
                if fails:
                    raise ConnectionError

            self.start_worker(self.app)
            self.assertRaises(overwatch.TaskFailedError, (first := deploy.submit(fails=True)).result, WAIT)
            self.assertRegex(first.info()["rollback_message"], r"displace all changes since \d{4}-")
            deploy.submit(fails=False).result(WAIT)
        with self.assertRaisesRegex(overwatch.ConflictError, "--force"):
            self.client.request("POST", f"/tasks/{first.id}/rollback")
        with connect() as service:
            self.assertEqual(service.execute("SELECT count(*) FROM orders").fetchone(), (2,))
        forced = self.client.request("POST", f"/tasks/{first.id}/rollback", {"force": True})
        self.assertEqual(forced["rollback"], "done")
        with connect() as service:
            self.assertEqual(service.execute("SELECT count(*) FROM orders").fetchone(), (0,))
