"""The release checks fail when they should."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

from previous_programs import CHANGES, find_problems, read_changes

UNITTEST_REPORT = """\
FAIL: test_a (test_x.Case.test_a) (size=2)
ERROR: test_b (test_x.Case.test_b)
Ran 3 tests in 0.1s

FAILED (failures=1, errors=1)
"""

NODE_REPORT = """\
    not ok 1 - a case
      ---
      failureType: 'testCodeFailure'
      ...
not ok 1 - its group
  ---
  failureType: 'subtestsFailed'
  ...
# fail 1
# skipped 0
"""


class NewSeedsTest(unittest.TestCase):
    def setUp(self):
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.simulation, self.fixed = directory / "simulation", directory / "fixed_seeds.txt"
        self.fixed.touch()

    def run_with(self, script, first=""):
        self.simulation.write_text(f"#!/bin/sh\n{script}\n")
        self.simulation.chmod(0o755)
        command = [Path(__file__).with_name("new_seeds.sh"), self.simulation, self.fixed]
        environment = os.environ | {"OVERWATCH_SIMULATION_SEED": first}
        return subprocess.run(command, env=environment, capture_output=True, text=True)

    def test_each_run_prints_another_first_seed(self):
        runs = [self.run_with("echo passed") for _ in range(2)]
        self.assertEqual([run.returncode for run in runs], [0, 0])
        self.assertRegex(runs[0].stdout, r"^OVERWATCH_SIMULATION_SEED=(\d+)\n.* --from \1\n")
        self.assertNotEqual(runs[0].stdout, runs[1].stdout)
        self.assertEqual(self.fixed.read_text(), "")

    def test_a_failed_seed_is_recorded_once_and_the_other_simulations_still_run(self):
        for _ in range(2):
            result = self.run_with('[ "$2" != steps ] || { echo "seed $(($6 + 2)): lost"; exit 1; }', first="70")
            self.assertEqual(result.returncode, 1)
            self.assertIn("--of rollouts", result.stdout)
        self.assertEqual(self.fixed.read_text(), "steps 72\n")

    def test_a_failure_without_a_seed_fails_too(self):
        self.assertEqual(self.run_with("exit 2").returncode, 1)


class PreviousProgramsTest(unittest.TestCase):
    def test_only_the_listed_cases_may_fail(self):
        self.assertEqual(find_problems(1, UNITTEST_REPORT, {"test_a", "test_b"}), [])
        self.assertEqual(find_problems(1, UNITTEST_REPORT, {"test_a"}), ["failed: test_b"])
        self.assertEqual(find_problems(1, NODE_REPORT, {"a case"}), [])
        self.assertEqual(find_problems(1, NODE_REPORT, set()), ["failed: a case"])

    def test_a_listed_case_does_not_excuse_a_crash(self):
        self.assertEqual(find_problems(9, NODE_REPORT.partition("# fail")[0], {"a case"}), ["exited with 9"])

    def test_a_listed_case_must_fail(self):
        self.assertRegex(find_problems(0, "OK\n", {"test_a"})[0], "did not fail: test_a")

    def test_a_skip_is_no_pass(self):
        self.assertEqual(find_problems(77, "SKIPPED: no npm\n", set()), ["exited with 77"])
        self.assertEqual(find_problems(0, "OK (skipped=1)\n", set()), ["skipped a case"])

    def test_a_change_has_a_reason_and_applies_to_one_release(self):
        self.assertEqual(read_changes("1.0 | s | a | why\n2.0 | s | b | why", "1.0"), {"s": {"a": "why"}})
        with self.assertRaisesRegex(ValueError, "REASON"):
            read_changes("1.0 | s | a |", "1.0")
        read_changes(CHANGES.read_text(encoding="utf-8"), "")


if __name__ == "__main__":
    unittest.main()
