"""Lenient handlers that use only what 0.3.0 has. `python -m handlers NAME...` submits them and prints the ids.

They append what they observe to the file `effects`, and read the state of the outside world from the current folder.
"""

import asyncio
import enum
import io
import json
import logging
import pickle
import sys
import urllib.error
import uuid
from dataclasses import dataclass
from datetime import date
from decimal import Decimal
from pathlib import Path

import overwatch
import pydantic

app = overwatch.App()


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


@app.task
def unset_fields(ctx, parcel: Parcel):
    ctx.wait_for_signal("go")
    return parcel.dict(exclude_unset=True)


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
    "unset_fields": (new_parcel(),),
    "set_in_a_loop": (NAMES,),
    "pickled_set": (NAMES, frozenset(NAMES)),
    "class_of_a_set": (NAMES,),
}

if __name__ == "__main__":
    print(json.dumps({name: globals()[name].submit(*ARGUMENTS.get(name, ())).id for name in sys.argv[1:]}))
