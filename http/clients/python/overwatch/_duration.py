"""Durations as strings. `tests/clients/duration_cases.json` keeps this grammar in agreement with the node's."""

import re

_UNIT_SECONDS = {"ms": 0.001, "s": 1, "m": 60, "min": 60, "h": 3600, "d": 86400, "w": 604800}
_NUMBER = r"(?:\d+(?:\.\d*)?|\.\d+)"
_PART = re.compile(rf"({_NUMBER})\s*(ms|min|[smhdw])\s*")
_ISO = rf"P(?=.)(?:{_NUMBER}[DW])*(?:T(?:{_NUMBER}[HMS])+)?"
_DURATION = re.compile(rf"(?:{_PART.pattern})+|{_ISO}")


def parse_duration(text: str) -> float | None:
    """Returns the seconds of a duration such as `90`, `1h30m`, `1 h 30 min` or `PT1H30M`, or None."""
    text = text.strip().removeprefix("+")
    if re.fullmatch(_NUMBER, text):
        return float(text)
    if not _DURATION.fullmatch(text):
        return None
    return sum(float(number) * _UNIT_SECONDS[unit] for number, unit in _PART.findall(text.lower()))


def compact_duration(text: str) -> str:
    """Returns `90 min` and `+90min` as `90min`, and any other text unchanged.

    This spelling must stay, because a step derives the id of a task from its fields.
    """
    compact = re.sub(r"[\s+]", "", text)
    return compact if compact != text.strip() and parse_duration(text) is not None else text
