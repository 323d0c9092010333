"""The values that differ between two nodes of one release. Only values are masked, so a lost field always shows."""

import json
import re

NUMBER = r"\d[\d.e+-]*"
OPTIONAL_TIME = r'null|"[\d-]+T[\d:.]+Z"'
BRIEF_HOLD = r'#\d \.(for|hold): ("1ms"|0\.0004|0\.5|1) .*'
BRIEF_DELAY = r'#\d \.max_delay: ("1ms"|0\.0004) .*'
# Patterns of the operation, the request's variant, the path in the response, and the JSON values that count as equal.
MASKS = [
    # Each node has its own ports.
    ("GET /config", "", r"\.restart_settings\.(edge|http)\.port", r'"27\d{3}"'),
    # A gate's reading is measured. Its first sample races with the response that saves the gate.
    ("PUT /gates/{name}", "#2 .*|written back", r"\.reading\.value", f"null|{NUMBER}"),
    ("`gates set c .*", "", r"\.reading\.value", f"null|{NUMBER}"),
    # A heartbeat's value is its age.
    ("POST /monitors/values", "#1 .*", r"\.resources\[]\.readings\[]\.value", NUMBER),
    # A new member has no problem until the first connection has failed.
    ("PUT /cluster/nodes/{name}", ".*", r"\.nodes\[]\.problem", 'null|".+"'),
    # A short command can end before its memory is measured.
    ("`.*", "", r".*\.peak_memory_bytes", f"null|{NUMBER}"),
    # A brief hold can end before the response is written.
    ("POST /tasks/{id}/hold-limit|PATCH /limits/{name}", BRIEF_HOLD, r"\.held_until", OPTIONAL_TIME),
    # So can a brief delay.
    ("POST /tasks", BRIEF_DELAY, r"\.status", '"(pending|queued)"'),
    ("POST /tasks", BRIEF_DELAY, r"\.queued_at", OPTIONAL_TIME),
    ("POST /tasks", BRIEF_DELAY, r"\.changes", r"\[.+]"),
]


def is_noise(operation: str, variant: str, path: str, old: object, new: object) -> bool:
    if old == new:
        return False
    return any(
        all(map(re.fullmatch, place, (operation, variant, path)))
        and all(re.fullmatch(values, json.dumps(x)) for x in (old, new))
        for *place, values in MASKS
    )
