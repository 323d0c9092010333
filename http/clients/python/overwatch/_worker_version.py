"""The version of a worker's code, to which the cluster can pin tasks."""

from __future__ import annotations

import os
import re

_VARIABLE = "OVERWATCH_WORKER_VERSION"
_VERSION = re.compile(r"([A-Za-z0-9][A-Za-z0-9._+-]{0,63})?")

PINNING_NEEDS_VERSION = f"no task is pinned, because the worker has no version; set the option version or {_VARIABLE}"
PINNING_NEEDS_UPGRADE = "no task is pinned, because pinning needs a newer Overwatch on all servers"


def resolve_version(option: str | None) -> str | None:
    """Returns the option, or else the variable. An empty one means no version."""
    version = os.environ.get(_VARIABLE, "") if option is None else option
    if isinstance(version, str) and _VERSION.fullmatch(version):
        return version or None
    rule = "use 1 to 64 letters, digits and the characters . _ + -, beginning with a letter or a digit"
    raise ValueError(f"{_VARIABLE if option is None else 'version'} is {version!r}; {rule}")
