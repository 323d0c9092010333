"""Handlers that every release can import. `python -m handlers NAME...` submits them and prints the ids.

They append what they observe to the file `effects`, and read the state of the outside world from the current folder.
"""

import asyncio
import enum
import io
import json
import logging
import pickle
import sys
import time
import urllib.error
import uuid
from dataclasses import dataclass
from datetime import date
from decimal import Decimal
from pathlib import Path

import overwatch
import pydantic

app = overwatch.App()
STRICT = {} if overwatch.__version__ == "0.3.0" else {"strict": True}
MEMBERS = ("publish", "now", "defer", "failed_attempts", "max_attempts")  # later releases have their own


class Plan(enum.Enum):
    PRO = "pro"


@dataclass
class Line:
    product: uuid.UUID
    price: Decimal


class Address(pydantic.BaseModel):
    city: str
    floor: int | None = None


class Parcel(pydantic.BaseModel):
    to: list[Address]
    note: str | None = None
    coupon: str | None = None
    weight: int = 1


class Declined(Exception):
    def __init__(self, code):
        super().__init__(f"declined with {code}")
        self.code, self.response = code, object()


def effect(ctx, value):
    with open("effects", "a") as file:
        file.write(json.dumps([ctx.task_type, value]) + "\n")


def fail(error):
    raise error


def charge(ctx):
    ctx.step("charge", lambda: effect(ctx, "charge"), undo=lambda: effect(ctx, "refund"))


def new_parcel():
    return Parcel(to=[Address(city="Oslo"), Address(city="Rome", floor=None)], coupon=None)


@app.before_submit
def before_submit(task):
    if task["task_type"] == "unset_after_a_hook":
        task["context"] = {"request": "r1"}
        task["payload"]["parcel"]["to"].reverse()
    elif task["task_type"] == "unset_in_an_envelope":
        task["payload"] = {"sealed": json.dumps(task["payload"])}


@app.middleware
def middleware(ctx):
    if ctx.task_type == "unset_after_middleware":
        ctx.payload["parcel"]["weight"] = 5
    elif ctx.task_type == "unset_in_an_envelope":
        ctx.payload = json.loads(ctx.payload["sealed"])
    elif ctx.task_type == "members_of_middleware":
        for name in MEMBERS:
            setattr(ctx, name, f"own {name}")
    yield


@app.task
def child(ctx, number: int = 0, parcel: Parcel | None = None, line: Line | None = None) -> Line | int:
    return line or number


@app.task
def typed_values(ctx, line: Line, plan: Plan, days: dict[int, date], pair: tuple[int, str], path: Path):
    price = ctx.step("price", lambda: line.price * 2, type=Decimal)
    returned = ctx.call("child", child.spec(line=line))
    day = ctx.wait_for_signal("go", type=date)
    return repr([line, plan, days, pair, path, price, returned, day])


@app.task
def model_in_payloads(ctx, parcel: Parcel):
    charge(ctx)
    ctx.call("one", child.spec(parcel=new_parcel()))
    ctx.map("many", [child.spec(number, parcel) for number in range(2)])
    ctx.wait_for_signal("go")
    return repr(parcel)


def unset_fields(ctx, parcel: Parcel):
    ctx.wait_for_signal("go")
    return parcel.dict(exclude_unset=True)


UNSET = ("unset_fields", "unset_after_a_hook", "unset_after_middleware", "unset_in_an_envelope")
globals().update({name: app.task(name)(unset_fields) for name in UNSET})


@app.task
def members_of_middleware(ctx):
    charge(ctx)
    ctx.wait_for_signal("go")
    return [getattr(ctx, name) for name in MEMBERS]


@app.task(**STRICT)
def order_of_submitted_ids(ctx):
    submitted = ctx.step("submit", lambda: child.submit().id)
    ctx.wait_for_signal("go")
    own_ms, submitted_ms = (uuid.UUID(x).int >> 80 for x in (ctx.id, submitted))
    return own_ms <= submitted_ms <= time.time() * 1000


@app.task(**STRICT)
def waits_for_its_task(ctx, is_inner: bool = False):
    if is_inner:
        effect(ctx, was_down := Path("was_down").exists())
        Path("was_down").touch()
        return was_down or fail(OSError("down"))
    return ctx.step("wait", lambda: waits_for_its_task.submit(True).result(), retry={"max_attempts": 2, "base": 0})


@app.task(**STRICT)
def finds_its_task(ctx):
    """The backoff of the step suspends the task, so another library makes the second try."""

    def submit():
        submitted, first = child.submit().id, Path("first_id")
        if not first.exists():
            first.write_text(submitted)
            raise OSError("down")
        return submitted == first.read_text()

    return ctx.step("submit", submit, retry={"max_attempts": 2, "base": 5})


@app.task
def wide_map(ctx):
    is_withdrawn = Path("withdrawn").exists()
    ctx.map("prepare", [child.spec(number) for number in range(40)])
    if not is_withdrawn:
        ctx.step("ship", lambda: effect(ctx, "ship"))


@app.task
def logged_errors(ctx):
    charge(ctx)
    seen = []
    for error in (urllib.error.HTTPError("http://shop.invalid", 404, "Not Found", {}, io.BytesIO()), Declined(51)):
        try:
            ctx.step(type(error).__name__, lambda x=error: fail(x))
        except (urllib.error.HTTPError, Declined) as caught:
            logging.getLogger("shop").exception("going on")
            caught.response = None
            seen.append([str(caught), caught.code, caught.response])
    ctx.wait_for_signal("go")
    return seen


@app.task
def set_in_a_loop(ctx, names: set[str]):
    for name in names:
        ctx.step("greet", lambda x=name: effect(ctx, x))
    ctx.wait_for_signal("go")
    return list(names)


@app.task
def pickled_set(ctx, names: set[str], frozen: frozenset[str]):
    return [type(pickle.loads(pickle.dumps(x))).__name__ for x in (names, frozen)]


@app.task
def class_of_a_set(ctx, names: set[str]):
    ctx.wait_for_signal("go")
    return type(names).__name__


@app.task
def undone(ctx):
    charge(ctx)
    ctx.call("child", child.spec(1))
    ctx.step("reserve", lambda: "seat", undo=lambda seat: effect(ctx, f"release {seat}"))
    raise overwatch.NonRetryableError(ctx.wait_for_signal("go"))


@app.task
async def branches(ctx):
    async def branch(number):
        await ctx.step(f"note-{number}", lambda: effect(ctx, "noted"))
        return await ctx.call(f"child-{number}", child.spec(number))

    return [await asyncio.gather(branch(1), branch(2)), await ctx.wait_for_signal("go")]


NAMES = {"ann", "bob", "cy", "dee", "eve", "flo"}
LINE = Line(uuid.UUID(int=7), Decimal("19.90"))
ARGUMENTS = {
    "typed_values": (LINE, Plan.PRO, {1: date(2030, 1, 2)}, (1, "a"), "/srv"),
    "model_in_payloads": (new_parcel(),),
    **dict.fromkeys(UNSET, (new_parcel(),)),
    "set_in_a_loop": (NAMES,),
    "pickled_set": (NAMES, frozenset(NAMES)),
    "class_of_a_set": (NAMES,),
}

if __name__ == "__main__":
    print(json.dumps({name: globals()[name].submit(*ARGUMENTS.get(name, ())).id for name in sys.argv[1:]}))
