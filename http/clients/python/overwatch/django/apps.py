# mypy: disable-error-code="import", allow-subclassing-any
"""Configures the app when Django starts, and imports the `tasks` module of every installed app, and `IMPORTS`."""

from __future__ import annotations

from importlib import import_module

import django
from django.apps import AppConfig
from django.conf import settings
from django.core.signals import setting_changed
from django.utils.module_loading import autodiscover_modules

from ._app import app

_BACKEND_MODULE = "overwatch.django.backend"


class OverwatchConfig(AppConfig):
    name = "overwatch.django"
    label = "overwatch"

    def __init__(self, *args: object) -> None:
        super().__init__(*args)
        app._read_settings()  # before any models are imported, because they may import tasks

    def ready(self) -> None:
        setting_changed.connect(_on_setting_changed)
        autodiscover_modules("tasks")
        app._import_modules()
        if _has_tasks_backend():
            import_module(_BACKEND_MODULE).register_discovered_tasks()


def _has_tasks_backend() -> bool:
    backends = getattr(settings, "TASKS", {}).values() if django.VERSION >= (6,) else ()
    return any(x.get("BACKEND") == f"{_BACKEND_MODULE}.Backend" for x in backends)


def _on_setting_changed(setting: str, **_: object) -> None:
    if setting == "OVERWATCH":
        app._read_settings()
