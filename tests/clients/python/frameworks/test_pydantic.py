"""Pydantic models as arguments. Pydantic 2 includes version 1, so both are tested where it is installed."""

import json
import os
import random
import uuid
from datetime import date
from decimal import Decimal
from typing import Any, Literal
from unittest import mock

import pydantic
from support import WAIT, NodeTestCase, eventually
from test_values import ID, NOON, ConversionCase, echo_task, run_task

PYDANTIC_VERSIONS = [pydantic]
if pydantic.VERSION >= "2":
    import pydantic.v1

    PYDANTIC_VERSIONS.append(pydantic.v1)


def patch_model(library, name=None):
    return library.create_model("Patch", name=(str | None, name), email=(str | None, None), limit=(int, 10))


def fields_set(model):
    return model.model_fields_set if hasattr(model, "model_dump") else model.__fields_set__


class UnsetFieldsTest(NodeTestCase):
    def setUp(self):
        super().setUp()
        self.patch = patch = patch_model(pydantic)

        @self.app.task
        def update(ctx, change: patch):
            return [sorted(fields_set(change)), ctx.payload, ctx.context]

        self.update = update

    def test_a_child_has_its_own_unset_fields_and_no_handler_sees_the_entry(self):
        @self.app.task
        def forward(ctx, change: self.patch):
            explicit = self.patch(name=None, email=None)
            return [x[0] for x in ctx.map("update", [self.update.spec(change), self.update.spec(explicit)])]

        self.start_worker(self.app)
        payload = {"change": {"name": None, "email": None, "limit": 10}}
        handle = self.update.options(context={"user": "ann"}).submit(self.patch(email=None))
        self.assertEqual(handle.result(WAIT), [["email", "limit"], payload, {"user": "ann"}])
        self.assertEqual(forward.submit(self.patch()).result(WAIT), [["limit"], ["email", "limit", "name"]])

    def test_a_child_that_was_submitted_without_its_unset_fields_is_found(self):
        @self.app.task
        def parent(ctx):
            spec = self.update.spec(self.patch())
            if ctx.attempt == 1:  # as version 0.4.0
                spec.payload = {"change": {"limit": 10}}
            child = ctx.submit("update", spec)
            ctx.wait_for_signal("go")
            return ctx.wait_for_child(child)[1]

        self.start_worker(self.app)
        handle = parent.submit()
        eventually(lambda: handle.info()["waits_for"])
        handle.signal("go")
        self.assertEqual(handle.result(WAIT), {"change": {"limit": 10}})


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

    def test_a_lenient_task_is_sent_every_field_and_an_unset_none_stays_unset(self):
        for library in PYDANTIC_VERSIONS:
            with self.subTest(library.VERSION):
                patch = patch_model(library)
                self.check(patch, patch(email=None), {"name": None, "email": None, "limit": 10})
                app, task, arrived = echo_task(list[patch])
                run_task(app, task.spec([patch(email=None), patch()]))
                self.assertEqual([fields_set(x) for x in arrived[0]], [{"email", "limit"}, {"limit"}])
                with mock.patch.dict(os.environ, OVERWATCH_COMPAT="0.3"):
                    run_task(app, task.spec([patch()]))
                self.assertEqual(fields_set(arrived[1][0]), {"name", "email", "limit"})

    def test_hooks_and_middleware_leave_unset_fields_unset(self):
        def edit(payload):
            payload["value"][0]["limit"] = 5

        def reverse(payload):
            payload["value"].reverse()

        def rebuild(payload):
            payload["value"] = [{**x, "limit": 5} for x in payload["value"]]

        def encrypt(task):
            task.update(payload={"secret": json.dumps(task["payload"])}, context={})

        def decrypt(payload):
            payload.update(json.loads(payload.pop("secret")))

        patch, in_order = patch_model(pydantic), [{"email", "limit"}, {"limit"}]
        cases = [(lambda task: task.update(context={"request": "r1"}), len, in_order), (encrypt, decrypt, in_order)]
        for change, expected in (edit, in_order), (rebuild, in_order), (reverse, in_order[::-1]):
            cases += [(lambda task, x=change: x(task["payload"]), len, expected), (len, change, expected)]
        for number, (hook, prepare, expected) in enumerate(cases):
            with self.subTest(number):
                app, task, arrived = echo_task(list[patch])
                app.configure(eager=True)
                app.before_submit(hook)
                app.middleware(lambda ctx, x=prepare: (yield x(ctx.payload)))
                task.submit([patch(email=None), patch()]).result()
                self.assertEqual([fields_set(x) for x in arrived[0]], expected)

    def test_a_handler_with_another_default_or_none_gets_the_null_that_was_sent(self):
        sender = patch_model(pydantic)
        spec = echo_task(sender)[1].spec(sender())
        for default in ("nobody", pydantic.Field(...)):
            app, _, arrived = echo_task(patch_model(pydantic, default))
            run_task(app, spec)
            self.assertIsNone(arrived[0].name)
        app, _, arrived = echo_task(dict)
        run_task(app, spec)
        self.assertEqual(arrived, [{"name": None, "email": None, "limit": 10}])

    def test_unset_fields_stay_unset_if_there_are_too_many_to_list(self):
        patch, chance = patch_model(pydantic), random.Random(1)
        patches = [patch(name=None) if chance.random() < 0.5 else patch() for _ in range(2000)]
        app, task, arrived = echo_task(list[patch])
        run_task(app, task.spec(patches))
        self.assertEqual(["name" in fields_set(x) for x in arrived[0]], ["name" in fields_set(x) for x in patches])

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
                app, task, arrived = echo_task(batch, strict=True)
                run_task(app, task.spec(sent))
                self.assertEqual(vars(arrived[0].patches[1]), vars(sent.patches[1]))
                were_set = [fields_set(x) for x in (*arrived[0].patches, sent.patches[0])]
                self.assertEqual(were_set, [{"email", "kind", "day"}, {"tags", "kind", "day"}, {"email"}])
        if hasattr(pydantic, "AwareDatetime"):
            self.check(pydantic.AwareDatetime, NOON.isoformat(), NOON.isoformat())
            self.strict = True
            self.check(pydantic.AwareDatetime, NOON, NOON.isoformat())
            self.refuse(pydantic.AwareDatetime, NOON.replace(tzinfo=None), "timezone")
