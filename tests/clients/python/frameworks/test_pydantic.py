"""Pydantic models as arguments. Pydantic 2 includes version 1, so both are tested where it is installed."""

import uuid
from datetime import date
from decimal import Decimal
from typing import Any, Literal

import pydantic
from stored_tasks import StoredTaskCase
from test_values import ID, NOON, ConversionCase, echo_task, run_task

PYDANTIC_VERSIONS = [pydantic]
if pydantic.VERSION >= "2":
    import pydantic.v1

    PYDANTIC_VERSIONS.append(pydantic.v1)


def patch_model(library):
    return library.create_model("Patch", name=(str | None, None), email=(str | None, None), limit=(int, 10))


def fields_set(model):
    return model.model_fields_set if hasattr(model, "model_dump") else model.__fields_set__


class StoredModelsTest(StoredTaskCase):
    program = "model_programs"

    def test_a_child_with_every_field_is_found_and_its_unset_nulls_stay_unset(self):
        payload = {"change": {"name": None, "email": None, "limit": 10}}
        self.assertEqual(self.finish("0.8.0 parent"), ([["email", "limit"], payload, {}], ["update"]))

    def test_a_child_without_its_unset_nulls_is_found(self):
        payload = {"change": {"email": None, "limit": 10}}
        self.assertEqual(self.finish("0.4.0 parent"), ([["email", "limit"], payload, {}], ["update"]))


class PydanticTest(ConversionCase):
    def test_models_arrive_unchanged_or_are_refused(self):
        for library in PYDANTIC_VERSIONS:
            with self.subTest(library.VERSION):
                item = library.create_model("Item", price=(Decimal, library.Field(gt=0, alias="unitPrice")))
                cart = library.create_model("Cart", id=(uuid.UUID, ...), items=(list[item], ...))
                wire = {"id": str(ID), "items": [{"unitPrice": "12345678901234567890.10"}]}
                self.check(list[cart], [cart(**wire)], [wire])
                self.check(cart, wire, wire, cart(**wire))
                self.refuse(cart, {"id": ID, "items": [{"unitPrice": 0}]}, r"at items\[0\].unitPrice .*greater than 0")
                login = library.create_model("Login", password=(library.SecretStr, ...))
                self.refuse(login, login(password="hunter2"), "at password would change")
                loose = library.create_model("Loose", extra=(Any, ...))
                self.refuse(loose, loose(extra=ID), "at extra .*would arrive as str")
                file = library.create_model("File", content=(bytes, ...))
                self.check(file, file(content=b"abc"), {"content": "abc"})
                self.refuse(file, {"content": b"abc"}, "at content has bytes")
                self.refuse(Any, cart(**wire), "Cart would arrive as dict")

    def test_a_payload_omits_the_unset_fields(self):
        for library in PYDANTIC_VERSIONS:
            with self.subTest(library.VERSION):
                patch = patch_model(library)
                self.check(patch, patch(email=None), {"email": None})
                app, task, arrived = echo_task(list[patch])
                run_task(app, task.spec([patch(email=None), patch()]))
                self.assertEqual([fields_set(x) for x in arrived[0]], [{"email"}, set()])

    def test_unset_fields_stay_unset_unless_the_worker_might_give_them_another_value(self):
        for library in PYDANTIC_VERSIONS:
            with self.subTest(library.VERSION):
                fields = {"name": (str | None, None), "email": (str | None, None), "kind": (Literal["user"], "user")}
                fields["tags"] = list[str], library.Field(default_factory=list)
                fields["day"] = date, library.Field(default_factory=lambda: NOON.date())
                patch = library.create_model("Patch", **fields)
                batch = library.create_model("Batch", patches=(list[patch], ...))
                sent = batch(patches=[patch(email=None), patch()])
                sent.patches[1].tags.append("added later")
                app, task, arrived = echo_task(batch)
                run_task(app, task.spec(sent))
                self.assertEqual(vars(arrived[0].patches[1]), vars(sent.patches[1]))
                were_set = [fields_set(x) for x in (*arrived[0].patches, sent.patches[0])]
                self.assertEqual(were_set, [{"email", "kind", "day"}, {"tags", "kind", "day"}, {"email"}])
        if hasattr(pydantic, "AwareDatetime"):
            self.check(pydantic.AwareDatetime, NOON, NOON.isoformat())
            self.refuse(pydantic.AwareDatetime, NOON.replace(tzinfo=None), "timezone")
