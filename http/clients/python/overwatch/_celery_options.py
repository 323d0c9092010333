"""Explains the options of Celery's `apply_async` that do not exist here, or mean something else."""

from __future__ import annotations

from collections.abc import Mapping

_ABOUT_RETRIES = "remove it, because a submit is always repeated for the client's `timeout`"
_FIXES = {
    "task_id": "use `unique_key`, or `id` for a UUID; a submit that reuses an `id` runs nothing",
    "shadow": "use `name`",
    "headers": "use `context`",
    "expires": "use `deadline`, a datetime or a timedelta",
    "retry_policy": _ABOUT_RETRIES,
    "ignore_result": "remove it, because every result is stored",
    **dict.fromkeys(("queue", "routing_key", "exchange"), "use `subsystem`"),
    **dict.fromkeys(("time_limit", "soft_time_limit"), "use `timeout`"),
    **dict.fromkeys(("link", "link_error"), "use `ctx.call` in a handler, or `depends_on`"),
    **dict.fromkeys(("connection", "producer", "publisher"), "remove it, because the app's client sends every submit"),
    **dict.fromkeys(("argsrepr", "kwargsrepr"), "use `name`; it does not hide the payload"),
    "add_to_parent": "remove it; `ctx.submit` makes a child of the running task",
    "delivery_mode": "remove it, because every submit is durable",
    **dict.fromkeys(("serializer", "compression"), "remove it, because the handler's annotations convert to JSON"),
}


def check_celery_options(options: Mapping[str, object]) -> None:
    for name, value in options.items():
        if name in _FIXES:
            raise TypeError(f"unknown task option {name!r}; {_FIXES[name]}")
        if name == "retry" and not isinstance(value, Mapping):
            meaning = "it sets the task's backoff, such as {'base': 5}. If it is meant for the submit"
            raise TypeError(f"retry is {value!r}, but {meaning}, {_ABOUT_RETRIES}")
