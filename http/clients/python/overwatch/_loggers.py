"""Keeps the library's loggers enabled under an application's logging settings."""

from __future__ import annotations

import logging


def enable_loggers() -> None:
    """Undoes `disable_existing_loggers`, the default of `dictConfig` and `fileConfig`. Levels and handlers stay."""
    for name, logger in logging.root.manager.loggerDict.copy().items():
        if name.partition(".")[0] == "overwatch" and isinstance(logger, logging.Logger):
            logger.disabled = False
