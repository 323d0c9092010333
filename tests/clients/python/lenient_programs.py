"""Handlers whose first attempt a released library has run; see `stored_tasks.py`. Each then waits for `go`."""

import asyncio
import functools
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import overwatch

app = overwatch.App()
effects: list[str] = []
deployed: list[bool] = []  # the code has been changed for strict steps


class Declined(Exception):
    def __init__(self, code: int) -> None:
        super().__init__(f"declined with {code}")
        self.code = code


@dataclass
class Approval:
    by: str


def effect(text: str) -> Callable[[], None]:
    return functools.partial(effects.append, text)


@app.task
def loop(ctx: Any) -> None:
    for customer in ("ann", "bob", "cy"):
        if customer == "cy":
            ctx.wait_for_signal("go")
        options = {"item": customer} if deployed else {}
        ctx.step("charge", effect(customer), undo=effect(f"refund {customer}"), **options)


@app.task
async def branches(ctx: Any) -> list[str]:
    async def bill(customer: str, seconds: float) -> str:
        await asyncio.sleep(seconds if ctx.attempt == 1 else 0.2 - seconds)
        return str(await ctx.step("invoice", lambda: effects.append(customer) or customer))

    invoices = await asyncio.gather(bill("ann", 0.2), bill("bob", 0))
    await ctx.wait_for_signal("go")
    return list(invoices)


@app.task
def caught(ctx: Any) -> list[object]:
    def charge() -> None:
        effects.append("card")
        raise Declined(51)

    seen: list[object] = []
    try:
        ctx.step("card", charge)
    except Declined as error:
        seen.append(error.code)
    while len(seen) < 3:
        try:
            seen.append(ctx.wait_for_signal("approval", type=Approval).by)
        except overwatch.NonRetryableError:
            seen.append("invalid")
    ctx.wait_for_signal("go")
    return seen


@app.task
def named_by_path(ctx: Any, folder: Path, files: list[str]) -> list[str]:
    """A `Path` has no slash at its end."""
    ctx.step(f"upload {folder}{files.pop()}", effect("upload"))
    ctx.wait_for_signal("go")
    ctx.sleep("pause", 0.2)
    return [type(folder).__name__, *files]


@app.task
def uses_its_path(ctx: Any, folder: Path) -> str:
    ctx.step("upload", effect("upload"))
    ctx.wait_for_signal("go")
    return folder.name


@app.task
def two_waits(ctx: Any) -> list[object]:
    shared = [ctx.wait_for_signal("item"), ctx.wait_for_signal("item")]
    ctx.step("pack", effect("pack"))
    ctx.wait_for_signal("go")
    return [*shared, ctx.wait_for_signal("item")]


def with_signals(handle: Any, name: str, *values: object) -> Any:
    for value in values:
        handle.signal(name, value)
    return handle


STARTS: dict[str, Callable[[], Any]] = {
    "loop": loop.submit,
    "branches": branches.submit,
    "caught": lambda: with_signals(caught.submit(), "approval", {"okay": True}, {"by": "ann"}),
    "named_by_path": lambda: app.client.submit("named_by_path", {"folder": "reports/", "files": ["a", "b"]}),
    "uses_its_path": lambda: app.client.submit("uses_its_path", {"folder": "srv/reports"}),
    "two_waits": lambda: with_signals(two_waits.submit(), "item", "tea", "mug"),
}
