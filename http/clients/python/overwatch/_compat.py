"""The environment variables that select the meaning of a program."""

from __future__ import annotations

import os


def _version() -> str:
    if (value := os.environ.get("OVERWATCH_COMPAT", "")) not in ("", "0.2", "0.3"):
        raise ValueError(f"OVERWATCH_COMPAT is {value!r}; set it to 0.2 or 0.3, or unset it")
    return value


def is_like_0_2() -> bool:
    """Whether a program that versions 0.2.0 and 0.3.0 interpret differently gets the older meaning."""
    return _version() == "0.2"


def is_before_0_4() -> bool:
    """Whether a lenient handler gets plain sets, and models in which every field is set."""
    return bool(_version())


def resolve_strict(strict: bool | None) -> bool:
    """Returns the argument, or `OVERWATCH_STRICT_STEPS` if it is None."""
    if strict is not None:
        if not isinstance(strict, bool):
            raise TypeError(f"strict must be True or False, not {strict!r}")
        return strict
    if (value := os.environ.get("OVERWATCH_STRICT_STEPS", "")) not in ("", "0", "1"):
        raise ValueError(f"OVERWATCH_STRICT_STEPS is {value!r}; set it to 1 or 0")
    return value == "1"
