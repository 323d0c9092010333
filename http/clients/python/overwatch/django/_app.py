# mypy: disable-error-code="import"
"""The project's app: it reads Django's settings, and holds submits back until their transaction commits."""

from __future__ import annotations

import asyncio
import functools
import logging
import sys
import time
from collections import deque
from collections.abc import Coroutine, Mapping, Sequence
from typing import Any, TypeVar

from django.conf import settings
from django.core.exceptions import ImproperlyConfigured
from django.db import DEFAULT_DB_ALIAS, Error, connections, transaction

from .._app import _APP_NAME, App, check_defaults, check_imports, check_switch
from .._async_client import AsyncClient
from .._bridge import call_blocking, run_inline
from .._errors import BatchError, NotFoundError, OverwatchError, UnavailableError
from .._outbox import BATCH_ROWS, Row, new_row, submit_rows
from .._outbox_relay import Database, relay
from .._outbox_sender import send_rows
from .._spec import TaskSpec
from .._strict_option import check_strict
from . import _databases, _outbox
from ._connections import fresh_connections

T = TypeVar("T")

_CONNECTION_SETTINGS = ("URL", "KEY", "CA_FILE", "TIMEOUT", "EAGER")
_SETTINGS = (*_CONNECTION_SETTINGS, "NAME", "STRICT", "OPTIONAL_CONTEXT", "DEFAULTS", "IMPORTS", "OUTBOX_DATABASES")
_COMMIT_SECONDS = 1.0  # how long a commit waits for the cluster before it leaves its tasks to the workers
_OUTAGE_SECONDS = 10.0  # how long the following commits do not try
_REMEMBERED_IDS = 1000

_logger = logging.getLogger("overwatch.outbox")


class DjangoApp(App):
    _waiting_handlers = 10  # each may have a database connection open

    def __init__(self) -> None:
        self._outbox_databases: Sequence[str] | None = None  # None until Django has started
        super().__init__()
        self.middleware(fresh_connections)
        self._background.append(self._relay)

    def configure(self, *args: Any, **kwargs: Any) -> None:
        super().configure(*args, **kwargs)
        if not self._is_eager:
            self.client._core = _TransactionalClient(self, self.client._core)

    def schedule(self, name: str, *args: Any, **kwargs: Any) -> None:
        if self.name is None:
            self._check_installed()
            raise ImproperlyConfigured(f"the schedule {name!r} needs a name for the project: set OVERWATCH['NAME']")
        super().schedule(name, *args, **kwargs)

    def _read_settings(self) -> None:
        values = getattr(settings, "OVERWATCH", {})
        if not isinstance(values, Mapping):
            raise ImproperlyConfigured(f"OVERWATCH must be a dictionary, such as {{'URL': ...}}, not a {type(values)}")
        for name in values:
            if name not in _SETTINGS:
                raise ImproperlyConfigured(f"OVERWATCH has the unknown key {name!r}; use {', '.join(_SETTINGS)}")
        aliases = values.get("OUTBOX_DATABASES", [DEFAULT_DB_ALIAS] if _has_default_database() else [])
        if not isinstance(aliases, list | tuple) or any(alias not in connections for alias in aliases):
            raise ImproperlyConfigured(f"OVERWATCH['OUTBOX_DATABASES'] must list keys of DATABASES, not {aliases!r}")
        self.name = values.get("NAME")
        if self.name is not None and not (isinstance(self.name, str) and _APP_NAME.fullmatch(self.name)):
            allowed = "1 to 64 characters of a-z, 0-9, '_' and '-'"
            raise ImproperlyConfigured(f"OVERWATCH['NAME'] must be {allowed}, not {self.name!r}")
        try:
            check_strict(values.get("STRICT"))
            self._optional_context = check_switch("OPTIONAL_CONTEXT", values.get("OPTIONAL_CONTEXT", False))
            self._defaults = check_defaults("DEFAULTS", values.get("DEFAULTS", {}))
            self._imports = check_imports("IMPORTS", values.get("IMPORTS", []))
            self.configure(**{name.lower(): values[name] for name in _CONNECTION_SETTINGS if name in values})
        except (TypeError, ValueError) as error:
            raise ImproperlyConfigured(f"OVERWATCH: {error}") from None
        self._outbox_databases = aliases

    def _check_installed(self) -> Sequence[str]:
        """Returns the aliases of the databases that have an outbox."""
        if self._outbox_databases is None:
            raise ImproperlyConfigured("add 'overwatch.django' to INSTALLED_APPS, and use it after django.setup()")
        return self._outbox_databases

    def _process_modules(self) -> list[str]:
        """The system checks of `manage.py` import the URLs, and with them the views and their signal receivers."""
        urls = getattr(settings, "ROOT_URLCONF", None)
        return ([urls] if isinstance(urls, str) and urls in sys.modules else []) + super()._process_modules()

    def _process_setup(self) -> tuple[str, str, Any]:
        return _databases.__name__, _databases.use.__name__, _databases.locations()

    async def _relay(self) -> None:
        def relay_of(alias: str) -> Coroutine[Any, Any, None]:
            database = Database(functools.partial(_outbox.begin_relay, alias), connections.close_all)
            return relay(self.client._core, database, self.name, alias)

        await asyncio.gather(*map(relay_of, self._check_installed()))


class _TransactionalClient(AsyncClient):
    """The core of the app's blocking client. Async code has no transactions in Django, so it submits at once."""

    def __init__(self, app: DjangoApp, plain: AsyncClient) -> None:
        vars(self).update(vars(plain))
        self._app = app
        self._call = self._call_and_explain
        self._held_back: deque[str] = deque(maxlen=_REMEMBERED_IDS)
        self._outage_until = 0.0

    async def submit_workflow(self, name: str, *args: Any, **kwargs: Any) -> Any:
        for alias in _open_transactions():
            blocks = getattr(connections[alias], "atomic_blocks", None)  # since Django 4.1
            if not (blocks and all(getattr(block, "_from_testcase", False) for block in blocks)):
                raise transaction.TransactionManagementError(
                    f"the workflow {name!r} would start before this transaction commits; "
                    "submit it in transaction.on_commit(), or submit a task that starts it"
                )
        return await super().submit_workflow(name, *args, **kwargs)

    async def _submit(self, specs: Sequence[TaskSpec]) -> list[str | OverwatchError]:
        outboxes = self._app._check_installed()
        aliases = _open_transactions()
        if not (aliases and specs):
            return await super()._submit(specs)
        rows = [await new_row(self, spec) for spec in specs]
        if alias := next((x for x in outboxes if x in aliases), None):
            _outbox.insert(alias, rows)
            if connections[alias].in_atomic_block:  # Django has no hook for a manual commit
                transaction.on_commit(functools.partial(self._relay_at_once, alias, [row.id for row in rows]), alias)
        else:
            transaction.on_commit(functools.partial(self._submit_committed, rows), aliases[0])
        self._held_back.extend(row.task_id for row in rows)
        return [row.task_id for row in rows]

    def _relay_at_once(self, alias: str, ids: Sequence[int]) -> None:
        """Makes the tasks visible when the commit returns. Whatever fails here is left to the workers.

        It reads the table, which has only what was committed, and submits the rows of earlier commits first.
        """
        after, deadline = 0, time.monotonic() + _COMMIT_SECONDS
        try:
            while after < ids[-1] and self._outage_until <= time.monotonic():
                is_late = after < ids[0] and time.monotonic() > deadline  # the backlog of an outage is in front
                if is_late or not (rows := _outbox.due_rows(alias, after, ids[-1], BATCH_ROWS)):
                    return
                self._relay_committed(alias, rows)
                after = rows[-1].id
        except Error as error:
            _logger.warning("tasks stay in the outbox for a worker: %s", error)

    def _relay_committed(self, alias: str, rows: Sequence[Row]) -> None:
        results = run_inline(send_rows(self, rows, _COMMIT_SECONDS))
        errors = [result for result in results if isinstance(result, OverwatchError)]
        if any(isinstance(error, UnavailableError) for error in errors):
            self._outage_until = time.monotonic() + _OUTAGE_SECONDS
        if errors:
            _logger.warning("%d of %d tasks stay in the outbox for a worker: %s", len(errors), len(rows), errors[0])
        _outbox.delete(alias, [row.id for row, x in zip(rows, results, strict=True) if isinstance(x, str)])

    def _submit_committed(self, rows: Sequence[Row]) -> None:
        results = run_inline(submit_rows(rows, self._store, self.declare_task_type))
        errors = [result for result in results if isinstance(result, OverwatchError)]
        if errors and len(rows) > 1:
            raise BatchError(f"{len(errors)} of {len(rows)} submits failed; the first: {errors[0]}", results)
        if errors:
            raise errors[0]

    async def _call_and_explain(self, coroutine: Coroutine[Any, Any, T]) -> T:
        try:
            return await call_blocking(coroutine)
        except NotFoundError as error:
            if not any(task_id in str(error) for task_id in self._held_back.copy()):
                raise
            hint = "it was submitted in a transaction, and exists only after that has committed and been relayed"
            raise NotFoundError(f"{error}; {hint}", error.code, error.errors) from None


def _open_transactions() -> list[str]:
    """Returns the aliases of this thread's connections that are in a transaction. It opens no connection."""
    return [x.alias for x in connections.all() if x.in_atomic_block or (x.connection is not None and not x.autocommit)]


def _has_default_database() -> bool:
    return settings.DATABASES.get(DEFAULT_DB_ALIAS, {}).get("ENGINE") not in (None, "", "django.db.backends.dummy")


app = DjangoApp()
