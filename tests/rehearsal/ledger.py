"""The file to which handlers append their effects, and the check that each is there exactly once."""

import bisect
import collections
import json
import time
from pathlib import Path
from typing import NamedTuple


class Entry(NamedTuple):
    effect: str
    time: float
    source: str


def append(path, effect, source):
    """One write with O_APPEND, so that the lines of several processes do not mix."""
    line = json.dumps(Entry(effect, time.time(), source)._asdict()) + "\n"
    with open(path, "ab", buffering=0) as file:
        file.write(line.encode())


class Ledger:
    def __init__(self, path):
        self.path = Path(path)
        self.path.touch()
        self._operations = [(time.time(), "the setup")]
        self._expected = {}
        self._entries = []

    def begin(self, operation):
        """Reports name this operation for everything that happens until the next one begins."""
        self._operations.append((time.time(), operation))

    def expect(self, effect, since):
        """Records that the cluster has promised the effect, in response to something at the time `since`."""
        self._expected[effect] = since

    def describe(self, moment):
        index = max(bisect.bisect_right(self._operations, moment, key=lambda x: x[0]) - 1, 0)
        began, operation = self._operations[index]
        return f"{moment - began:.1f} s into '{operation}'"

    def entries(self):
        lines = self.path.read_text().split("\n")[:-1]  # the rest is empty, or is still being written
        self._entries += (Entry(**json.loads(line)) for line in lines[len(self._entries) :])
        return self._entries

    def missing(self):
        expected = self._expected.copy()  # other threads add to it
        present = {entry.effect for entry in self.entries()}
        return [f"lost: {x}, due {self.describe(since)}" for x, since in expected.items() if x not in present]

    def repeated(self):
        by_effect = collections.defaultdict(list)
        for entry in self.entries():
            by_effect[entry.effect].append(f"{self.describe(entry.time)} ({entry.source})")
        return [f"repeated: {effect}, {' and '.join(runs)}" for effect, runs in by_effect.items() if len(runs) > 1]

    def unexpected(self):
        entries = [x for x in self.entries() if x.effect not in self._expected]
        return [f"unexpected: {x.effect}, {self.describe(x.time)} ({x.source})" for x in entries]
