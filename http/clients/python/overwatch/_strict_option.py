"""Steps are always strict. A program that asks for anything else must not start, because its steps would differ."""

from __future__ import annotations

import os

_UPGRADE = (
    "is no longer supported, because steps are always strict. With version 0.8.0 of this library, run your tests with "
    "OVERWATCH_STRICT_STEPS=1, fix the refusals and deploy; then remove this setting"
)


def check_strict(strict: bool | None) -> None:
    """Also checks the environment."""
    if not isinstance(strict, bool | None):
        raise TypeError(f"strict is {strict!r}; remove it, because steps are always strict")
    if strict is False:
        raise ValueError(f"strict=False {_UPGRADE}")
    for name, accepted in (("OVERWATCH_STRICT_STEPS", ("", "1")), ("OVERWATCH_COMPAT", ("",))):
        if (value := os.environ.get(name, "")) not in accepted:
            raise ValueError(f"{name}={value} {_UPGRADE}")
