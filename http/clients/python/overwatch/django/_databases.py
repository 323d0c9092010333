# mypy: disable-error-code="import"
"""Gives a handler's child process the databases of its worker. A test run replaces them after reading the settings."""

from __future__ import annotations

import os
from collections.abc import Mapping

from django.conf import ENVIRONMENT_VARIABLE, settings
from django.db import connections

_LOCATION = ("NAME", "HOST", "PORT", "USER", "PASSWORD")


def locations() -> dict[str, dict[str, object]]:
    def as_json(value: object) -> object:
        return value if isinstance(value, int | None) else str(value)

    return {x.alias: {name: as_json(x.settings_dict.get(name)) for name in _LOCATION} for x in connections.all()}


def use(databases: Mapping[str, Mapping[str, object]]) -> None:
    if not (settings.configured or os.environ.get(ENVIRONMENT_VARIABLE)):
        return  # the app configures Django itself, and this is called again after its import
    for alias, location in databases.items():
        if database := settings.DATABASES.get(alias):
            changes = {name: x for name, x in location.items() if str(database.get(name) or "") != str(x or "")}
            if changes:
                database.update(changes)
                connections[alias].close()
