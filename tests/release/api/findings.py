"""Compares two answers, and collects how they differ."""

import collections
import itertools
import json
import re
from datetime import datetime

from noise import is_noise

FOUND = collections.defaultdict(list)  # examples by (class, what)
COUNTS = collections.Counter()
# The places at which NEW has had a value. If only shapes are compared, a null there is noise, and elsewhere a loss.
FILLED = set()
SHOWN_CHARACTERS = 600  # of each side of a difference
TIME = re.compile(r"\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-]\d\d:\d\d)?")
VARYING = re.compile(
    r"\d{8}T[\d.]+Z-\w+|[0-9a-f]{8}-[0-9a-f-]{27}|[0-9a-f]{12,}|"
    + TIME.pattern
    + r"|127\.0\.0\.1:\d+|/tmp\w{8}|\b\d+\.\d+\.\d+\b|\b[\w-]{32,}|\d+(\.\d+)? ?(ms|s)\b"
)


def add_finding(grade, what, example):
    FOUND[grade, what].append(example)


def as_line(x):
    return (x if isinstance(x, str) else json.dumps(x, ensure_ascii=False)).replace("\n", "\\n")


def kind_of(x):
    return "number" if type(x) in (int, float) else type(x).__name__


def same_value(old, new):
    if isinstance(old, str) and old != new:
        if TIME.fullmatch(old) and TIME.fullmatch(new):
            return abs((datetime.fromisoformat(old) - datetime.fromisoformat(new)).total_seconds()) < 30
        return VARYING.sub("*", old) == VARYING.sub("*", new)
    return old == new


MEASURED = re.compile(
    r"(version|index|position|cursor|next|token|_ms|time|_seconds|_s|uptime|timestamp|At|duration|etag|key_id|age|wait|waited|port|format|protocol)$"
)


def differences(request, old, new, only_shape, at=""):
    """Yields (class, path, text). `request` is the operation and its variant."""
    if new is not None:
        FILLED.add(f"{request[0]}: reply{at}")
    if is_noise(*request, at, old, new):
        return
    if only_shape and None in (old, new):
        if old is not None:
            yield "NULL", at, f"{as_line(old)} became null, and is null in every response"
    elif kind_of(old) != kind_of(new):
        yield "BREAK?", at, f"{as_line(old)} became {as_line(new)}"
    elif at.endswith(".error") and isinstance(old, dict) and "code" in old:  # of one entry of a batch
        if (x := refusal(0, {"error": old})) != (y := refusal(0, {"error": new})):
            yield "ERROR", at, f"{x} became {y}"
    elif isinstance(old, dict):
        yield from (("ADDED", f"{at}.{name}", as_line(new[name])) for name in new.keys() - old.keys())
        yield from (("BREAK?", f"{at}.{name}", f"{as_line(old[name])} is gone") for name in old.keys() - new.keys())
        for name in old.keys() & new.keys():
            yield from differences(request, old[name], new[name], only_shape, f"{at}.{name}")
    elif isinstance(old, list):
        if len(old) != len(new) and not only_shape:
            yield "BREAK?", at, f"{as_line(old)} became {as_line(new)}"
        else:
            for x, y in itertools.islice(zip(old, new, strict=False), 3 if only_shape else None):
                yield from differences(request, x, y, only_shape, at + "[]")
    elif not only_shape and not same_value(old, new) and not (kind_of(old) == "number" and MEASURED.search(at)):
        yield "BREAK?", at, f"{as_line(old)} became {as_line(new)}"


def has_new_difference(operation: str, variant: str, old: object, new: object) -> bool:
    """Whether two responses differ in a way that is not among the findings yet."""
    found = differences((operation, variant), old, new, only_shape=False)
    return any((grade, f"{operation}: reply{at}") not in FOUND for grade, at, _ in found)


def has_unfilled_field(operation: str) -> bool:
    """Whether a field that OLD has filled has been null in all of NEW's responses to the operation."""
    return any(grade == "NULL" and what.startswith(f"{operation}: ") and what not in FILLED for grade, what in FOUND)


def refusal(status, reply):
    """What a program can act on: the status, the code, and each field with its type of error."""
    error = reply.get("error") if isinstance(reply, dict) else None
    if not isinstance(error, dict):
        return status, None, []
    types = [x.get("type") for x in reply["detail"]] if isinstance(reply.get("detail"), list) else []
    return (
        status,
        error.get("code"),
        sorted(map(str, itertools.zip_longest([x.get("field") for x in error.get("errors", [])], types))),
    )


def message(reply):
    error = reply.get("error", reply) if isinstance(reply, dict) else reply
    return as_line(error.get("message", error) if isinstance(error, dict) else error)


def compare(operation, variant, old, new, only_shape=False):
    COUNTS["requests"] += 1
    COUNTS["accepted"] += old[0] < 300
    field = re.sub(r"\[\d+]", "[]", variant.split(":")[0])
    if old[0] < 300 and old[0] != new[0] or new[0] in (0, 500):
        add_finding("BREAK?", f"{operation}: {old[0]} became {new[0]} for {field}", f"{variant} -> {message(new[1])}")
    elif new[0] < 300 <= old[0]:
        add_finding("ADDED", f"{operation}: {old[0]} became {new[0]} for {field}", f"{variant}; was: {message(old[1])}")
    elif old[0] < 300:
        for grade, at, text in differences((operation, variant), old[1], new[1], only_shape):
            add_finding(grade, f"{operation}: reply{at}", f"{variant} -> {text}")
    elif refusal(*old) != refusal(*new):
        add_finding("ERROR", f"{operation}: {field}", f"{variant} -> {refusal(*old)} became {refusal(*new)}")


def read_intended(text, release):
    """The patterns of the differences from `release` that are corrected results."""
    rows = [line.split(" | ") for line in text.splitlines() if line and not line.startswith("#")]
    return [re.compile(pattern) for version, pattern, _reason in rows if version == release]


def shortened(example: str) -> str:
    """For printing only: the patterns are matched against the whole example."""
    return " became ".join(side[:SHOWN_CHARACTERS] for side in example.split(" became ", 1))


def report(intended):
    """Prints the findings. Returns how many of them can break a program and are not intended."""
    problems = 0
    for (grade, what), examples in sorted(FOUND.items()):
        if grade == "NULL":
            if what in FILLED:
                continue
            grade = "BREAK?"
        unexplained = [x for x in examples if not any(pattern.search(f"{what}: {x}") for pattern in intended)]
        if grade in ("BREAK?", "ERROR"):
            problems += bool(unexplained)
            grade = grade if unexplained else "KNOWN"
        shown = list(dict.fromkeys(unexplained or examples))[: None if grade == "UNTRIED" else 3]
        print(f"{grade:8}{what} ({len(examples)})", *map(shortened, shown), sep="\n            ")
    print(", ".join(f"{count} {name}" for name, count in COUNTS.items()))
    return problems
