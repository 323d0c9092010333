"""The ledger's checks fail when they should, and name the effect and the operation."""

import tempfile
import time
import unittest
from pathlib import Path

from ledger import Ledger, append


class LedgerTest(unittest.TestCase):
    def setUp(self):
        self.ledger = Ledger(Path(self.enterContext(tempfile.TemporaryDirectory())) / "ledger")
        self.ledger.begin("reload")
        self.ledger.expect("mail", time.time())

    def problems(self):
        return "\n".join(self.ledger.repeated() + self.ledger.missing() + self.ledger.unexpected())

    def test_an_effect_that_happens_once_is_no_problem(self):
        append(self.ledger.path, "mail", "attempt 1")
        self.assertEqual(self.problems(), "")

    def test_a_repeated_effect_names_the_operation_of_each_run(self):
        append(self.ledger.path, "mail", "attempt 1")
        self.ledger.entries()
        self.ledger.begin("restart")
        append(self.ledger.path, "mail", "attempt 2")
        self.assertRegex(self.problems(), r"^repeated: mail, .*'reload' \(attempt 1\) and .*'restart' \(attempt 2\)$")

    def test_a_lost_effect_names_the_operation_of_its_submit(self):
        self.ledger.begin("restart")
        self.assertRegex(self.problems(), r"^lost: mail, .*'reload'$")

    def test_an_effect_that_was_not_promised_is_reported(self):
        append(self.ledger.path, "mail", "attempt 1")
        append(self.ledger.path, "charge", "attempt 1")
        self.assertRegex(self.problems(), r"^unexpected: charge, .*'reload'")

    def test_an_incomplete_line_is_read_once_it_ends(self):
        self.ledger.path.write_text('{"effect": "mail", ')
        self.assertEqual(self.ledger.entries(), [])
        self.ledger.path.write_text('{"effect": "mail", "time": 0, "source": ""}\n')
        self.assertEqual(self.problems(), "")


if __name__ == "__main__":
    unittest.main()
