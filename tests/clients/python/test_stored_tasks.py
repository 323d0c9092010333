"""Tasks that a released library began with lenient steps finish, and repeat none."""

from stored_tasks import StoredTaskCase
from support import WAIT, eventually


class StoredTasksTest(StoredTaskCase):
    program = "lenient_programs"

    def test_an_unchanged_loop_finds_its_numbered_steps(self) -> None:
        self.assertEqual(self.finish("0.8.0 loop"), (None, ["cy"]))

    def test_a_loop_that_has_gained_items_finds_them_too(self) -> None:
        self.module.deployed.append(True)
        self.addCleanup(self.module.deployed.clear)
        self.assertEqual(self.finish("0.8.0 loop"), (None, ["cy"]))

    def test_a_cancel_runs_the_undos_and_a_fresh_retry_is_strict(self) -> None:
        handle = self.restore("0.8.0 loop")
        handle.cancel()
        self.start_worker(self.app)
        self.assertEqual((handle.wait_for_rollback(WAIT), self.module.effects), ("done", ["refund bob", "refund ann"]))
        fresh = handle.retry(fresh=True)
        eventually(lambda: fresh.info()["held"])
        self.assertIn("called twice", fresh.info()["error"]["message"])

    def test_branches_that_now_run_in_another_order_keep_their_results(self) -> None:
        self.assertEqual(self.finish("0.8.0 branches"), (["ann", "bob"], []))

    def test_the_handler_catches_again_what_it_has_caught(self) -> None:
        self.assertEqual(self.finish("0.8.0 caught"), ([51, "invalid", "ann"], []))

    def test_an_argument_that_names_a_step_stays_a_string(self) -> None:
        self.assertEqual(self.finish("0.8.0 named_by_path"), (["str", "a"], []))

    def test_an_argument_that_names_no_step_is_converted(self) -> None:
        self.assertEqual(self.finish("0.8.0 uses_its_path"), ("reports", []))

    def test_waits_that_have_shared_a_signal_keep_it_and_a_further_one_takes_the_next(self) -> None:
        self.assertEqual(self.finish("0.8.0 two_waits 0.2"), (["tea", "tea", "mug"], []))
