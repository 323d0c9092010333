#!/usr/bin/env python3
"""time_zones_test.py OVERWATCH: schedules follow the machine's time zones, not those of the standard library."""

import pathlib
import tempfile
import unittest

from home_node import Node

import overwatch


class TimeZonesTest(unittest.TestCase):
    def test_a_zone_that_only_the_machine_has_is_known(self) -> None:
        zones = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        lines = ["# version 2099a", "Z Etc/UTC 0 - UTC", "L Etc/UTC UTC", "Z Test/Atlantis 3:15 - AT", ""]
        (zones / "tzdata.zi").write_text("\n".join(lines))
        node = Node(self)
        node.environment["TZDIR"] = str(zones)
        node.start()
        client = overwatch.Client(node.environment["OVERWATCH_URL"])
        task = {"name": "noon", "task_type": "noop"}
        client.request("PUT", "/schedules/noon", {"cron": "0 12 * * *", "time_zone": "Test/Atlantis", "task": task})
        self.assertIn("T08:45:00", client.request("GET", "/schedules/noon/next")["slots"][0])


if __name__ == "__main__":
    unittest.main()
