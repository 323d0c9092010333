"""Like `lenient_programs.py`, with a pydantic model."""

from typing import Any

import overwatch
import pydantic

app = overwatch.App()
effects: list[str] = []


class Patch(pydantic.BaseModel):
    name: str | None = None
    email: str | None = None
    limit: int = 10


@app.task
def update(ctx: Any, change: Patch) -> list[object]:
    effects.append("update")
    fields_set = change.model_fields_set if hasattr(change, "model_dump") else change.__fields_set__
    return [sorted(fields_set), ctx.payload, ctx.context]


@app.task
def parent(ctx: Any) -> object:
    child = ctx.submit("update", update.spec(Patch(email=None)))
    ctx.wait_for_signal("go")
    return ctx.wait_for_child(child)


STARTS = {"parent": parent.submit}
