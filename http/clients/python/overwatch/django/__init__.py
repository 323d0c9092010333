"""The Django app. Add `"overwatch.django"` to `INSTALLED_APPS`, and register tasks on `app` in each `tasks.py`.

The setting `OVERWATCH` is a dictionary with the optional keys `URL`, `KEY`, `CA_FILE`, `TIMEOUT`, `NAME`,
`OPTIONAL_CONTEXT`, `DEFAULTS`, `IMPORTS` and `EAGER`, which are the arguments of `overwatch.App`, and
`OUTBOX_DATABASES`, the aliases of the databases that have an outbox.
`overwatch.django.backend` is a backend for `django.tasks`.

Inside `transaction.atomic`, a blocking submit takes effect when the transaction commits, and never if it rolls back.
"""

from ._app import app

__all__ = ["app"]
