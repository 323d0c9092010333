"""Annotations that Python 3.14 evaluates on demand, and `type` aliases."""

import functools
import uuid
from dataclasses import dataclass
from decimal import Decimal
from typing import TYPE_CHECKING, Annotated, NamedTuple, TypedDict

from support import TestCase, fail, overwatch

if TYPE_CHECKING:
    import carrier
    from carrier import Context, Parcel

ID = uuid.UUID(int=7)

type Ids[T] = list[T]
type Swapped[A, B] = tuple[B, A]
type Tree[T] = T | list[Tree[T]]
type Same[T] = Annotated[T, "note"]
type ByKey[V, K = uuid.UUID] = dict[K, Ids[V]]
type Row[First, *Rest] = tuple[*Rest, First]
type Quoted = list["Decimal"]
type Parcels = list[Parcel]

early = overwatch.App(eager=True)


@early.task
def of_later_classes(ctx, line: Line, lines: list[Line] | None) -> Line:
    return Line(line.price + lines[0].price)


@dataclass
class Line:
    price: Decimal
    parcel: Parcel | None = None
    part: Line | None = None


class Label(TypedDict):
    id: uuid.UUID
    parcel: Parcel


class Pair(NamedTuple):
    id: uuid.UUID
    parcel: carrier.Parcel


@dataclass
class Box[T: Parcel]:
    content: T


class AnnotationsTest(TestCase):
    def setUp(self):
        self.app = overwatch.App(eager=True, optional_context=True)

    def received(self, annotation, data):
        """Returns what a handler with this annotation gets for the JSON data."""
        app, values = overwatch.App(eager=True), []

        @app.task
        def take(ctx, value: annotation):
            values.append(value)

        app.client.submit("take", {"value": data}).result()
        return values[0]

    def test_a_class_may_be_defined_after_its_handler(self):
        self.assertEqual(of_later_classes.submit(Line(Decimal(1)), [Line(Decimal(2))]).result(), Line(Decimal(3)))

    def test_a_missing_name_warns_and_leaves_the_other_annotations_in_effect(self):
        @self.app.task
        def ship(task: Context, parcel: Parcel, others: list[carrier.Parcel], price: Decimal) -> Decimal:
            self.assertEqual((task.task_type, parcel, others), ("ship", {"kg": 1}, [2]))
            return price * 2

        with self.assertLogs("overwatch.client", "WARNING") as logs:
            self.assertEqual(ship.submit({"kg": 1}, [2], Decimal(3)).result(), Decimal(6))
        self.assertRegex(logs.output[0], "annotation 'Parcel' of .*ship stay plain JSON")

    def test_steps_undos_defers_and_hooks_may_have_missing_names(self):
        effects = []

        def quote(parcel: Parcel) -> Decimal:
            return Decimal(5)

        def cancel(parcel: Parcel) -> None:
            effects.append(parcel)

        @self.app.on_process_start
        def release(parcel: Parcel = "released") -> None:
            effects.append(parcel)

        @self.app.task
        def order(ctx):
            ctx.defer("release", release)
            ctx.step("quote", functools.partial(quote, None), undo=cancel, undo_by_key=release)
            fail(OSError("declined"))

        self.assertRaisesRegex(overwatch.TaskFailedError, "declined", order.submit().result)
        self.assertEqual(effects, [Decimal(5), "released"])

    def test_a_field_may_have_a_missing_name(self):
        line = {"price": "1", "parcel": [3], "part": {"price": "2"}}
        self.assertEqual(self.received(Line, line), Line(Decimal(1), [3], Line(Decimal(2))))
        self.assertEqual(self.received(Label, {"id": str(ID), "parcel": 3}), {"id": ID, "parcel": 3})
        self.assertEqual(self.received(Pair, [str(ID), 3]), Pair(ID, 3))
        self.assertEqual(self.received(Box, {"content": 3}), Box(3))

    def test_aliases_convert(self):
        for annotation, data, value in (
            (Ids[uuid.UUID], [str(ID)], [ID]),
            (Ids[Ids[Decimal]] | None, [["1"]], [[Decimal(1)]]),
            (Ids, ["1"], ["1"]),
            (Swapped[uuid.UUID, Decimal], ["1", str(ID)], (Decimal(1), ID)),
            (Tree[Decimal], ["1", ["2"]], [Decimal(1), [Decimal(2)]]),
            (Same[Decimal], "1", Decimal(1)),
            (ByKey[Decimal], {str(ID): ["1"]}, {ID: [Decimal(1)]}),
            (Row[Decimal, uuid.UUID, str], [str(ID), "1", "1"], (ID, "1", Decimal(1))),
            (Quoted, ["1"], [Decimal(1)]),
            (Parcels, ["1"], ["1"]),
        ):
            with self.subTest(annotation):
                self.assertEqual(self.received(annotation, data), value)

    def test_a_submit_checks_the_arguments_of_a_generic_alias(self):
        @self.app.task
        def first(ids: Ids[uuid.UUID]) -> Same[uuid.UUID]:
            return ids[0]

        self.assertEqual(first.submit([ID]).result(), ID)
        self.assertRaisesRegex(overwatch.ConversionError, "expected a UUID", first.submit, ["7"])
