"""The errors of steps, and how the error of a failed step is stored and raised again in a replay."""

from __future__ import annotations

import builtins
import contextlib
import copy
import enum
import inspect
import json
import sys
from collections.abc import Callable, Iterator, Mapping
from types import MemberDescriptorType
from typing import Any, NoReturn, cast

from ._errors import NonRetryableError, OverwatchError, RetryAfterError, message_of
from ._text import encode

RetryOn = type[BaseException] | tuple[type[BaseException], ...]

_DETAIL_BYTES = 3000  # a record's note has room for 4096
_BASES = 4
_CLASSES = 12
_ATTRIBUTES = 64
_ARGS = vars(BaseException)["args"]  # a replayed error may hide it


class ReplayError(NonRetryableError):
    """A replay cannot see what an earlier attempt saw, or the handler makes a call that could not be replayed.

    It ends the attempt even if the handler catches it. A task with stored steps is held; any other task fails.
    """


class Refused(NonRetryableError):
    """Raise this in a step that has certainly had no effect, so that there is nothing to undo."""


class StepTimeoutError(OverwatchError, TimeoutError):
    """A try of a step took longer than the step's `timeout`. Its effect may have happened."""


def leaves(error: BaseException) -> Iterator[BaseException]:
    """Yields the members of an exception group, such as that of an `asyncio.TaskGroup`, or else the error itself."""
    group = getattr(builtins, "BaseExceptionGroup", None)  # Python 3.10 has none
    if group and issubclass(type(error), group):
        for member in vars(group)["exceptions"].__get__(error):
            yield from leaves(member)
    else:
        yield error


def error_chain(error: BaseException) -> Iterator[BaseException]:
    """Yields the error, the members of its groups, and all that led to them, once each. It runs none of their code."""
    seen: set[int] = set()
    pending = [error]
    while pending:
        if id(current := pending.pop()) not in seen:
            seen.add(id(current))
            yield current
            earlier = (vars(BaseException)[name].__get__(current) for name in ("__cause__", "__context__"))
            pending += [*leaves(current), *(x for x in earlier if x is not None)]


def is_retryable(error: BaseException, retry_on: RetryOn | None) -> bool:
    """Whether a task may get another attempt after the error. It runs none of the error's own code."""
    wanted: Any = BaseException if retry_on is None else (retry_on, RetryAfterError)
    classes = [type(x) for x in leaves(error)]
    return all(issubclass(x, wanted) and not issubclass(x, NonRetryableError) for x in classes)


def causes(error: BaseException) -> dict[int, BaseException]:
    """Returns the error, the members of its groups, and what they were raised `from`, by their `id`."""
    found: dict[int, BaseException] = {}
    pending = [error]
    while pending:
        if id(current := pending.pop()) not in found:
            found[id(current)] = current
            pending += [*leaves(current), *filter(None, [current.__cause__])]
    return found


def step_error_text(error: BaseException) -> str:
    """Returns the class and the message, like the last line of a traceback."""
    name, message = class_name(type(error)), message_of(error)
    return f"{name}: {message}" if message else name


def error_details(error: BaseException, parts_of: Callable[[object], dict[str, Any]] | None = None) -> dict[str, Any]:
    """Returns the error's classes and the attributes that can be stored exactly, and names the other attributes.

    Lenient tasks pass `parts_of`, which returns what stays readable of such an attribute. They also keep an attribute
    that only equals its JSON form, such as an `OrderedDict`. They fall back on `bases`.
    """
    classes = [cls for cls in type(error).__mro__ if issubclass(cls, Exception) and "_is_replayed" not in vars(cls)]
    values = _attributes(error)
    lost = list(dict.fromkeys([*values, *getattr(type(error), "_lost_attributes", ())]))[:_ATTRIBUTES]
    details: dict[str, Any] = {
        "classes": [[cls.__module__, cls.__qualname__] for cls in classes[:_CLASSES]],
        "bases": [class_name(cls) for cls in classes[1 : 1 + _BASES]],
        "lost": lost,
    }
    room = _DETAIL_BYTES - len(encode(details))

    def keep(group: str, name: str, value: object) -> bool:
        nonlocal room
        with contextlib.suppress(Exception):  # it is not JSON
            if (parts_of or _is_json(value)) and len(text := encode({name: value})) <= room:
                if (stored := json.loads(text)[name]) == value:
                    details.setdefault(group, {})[name], room = stored, room - len(text)
                    return True
        return False

    for name in [x for x in lost if x in values]:
        if isinstance(value := values[name], enum.Enum):
            is_kept = keep("enums", name, [type(value).__module__, type(value).__qualname__, value.name])
        else:
            is_kept = keep("attributes", name, value)
        # The interpreter reads the members of its own errors when it prints them, so reading these must not raise.
        owner = getattr(inspect.getattr_static(type(error), name, None), "__objclass__", None)
        if is_kept or (name != "args" and getattr(owner, "__module__", "") == "builtins"):
            lost.remove(name)
    for name in lost:
        if parts_of and (parts := parts_of(values.get(name))):
            keep("parts", name, parts)
    return details


def _attributes(error: BaseException) -> dict[str, Any]:
    values = {"args": list(_ARGS.__get__(error)), **vars(error)}
    for cls in type(error).__mro__:
        for name, member in vars(cls).items():
            if isinstance(member, MemberDescriptorType) and name not in values:
                with contextlib.suppress(AttributeError):  # the slot is empty
                    value = member.__get__(error)
                    if value is not None or cls.__module__ != "builtins":
                        values[name] = value
    return {name: x for name, x in values.items() if name.isidentifier() and not name.startswith("__")}


def _is_json(value: Any) -> bool:
    if type(value) is dict:
        return all(type(key) is str and _is_json(member) for key, member in value.items())
    return all(map(_is_json, value)) if type(value) is list else type(value) in (str, int, float, bool, type(None))


def stored_error(step: str, text: str, details: Mapping[str, Any], known: type | None = None) -> Exception:
    """Returns an error of the closest stored class that is loaded, or of `known`; nothing is imported.

    Reading an attribute that was lost raises `ReplayError`. So does this function if the class cannot be instantiated.
    """
    message = text.partition(": ")[2]
    values, lost = copy.deepcopy(details.get("attributes", {})), list(details.get("lost", ()))
    for name, (module, qualname, member) in details.get("enums", {}).items():
        if (kind := _find_class(enum.Enum, module, qualname)) and member in kind.__members__:
            values[name] = kind[member]
        else:
            lost.append(name)
    found = (_find_class(Exception, module, qualname, known) for module, qualname in details.get("classes", ()))
    cls: Any = next(filter(None, found), Exception)

    def create(cls: Any) -> Any:
        error = cls.__new__(cls)  # `__init__` may need arguments that were not stored
        _ARGS.__set__(error, tuple(values.get("args", [message])))
        for name in values.keys() - {"args"}:
            if isinstance(member := inspect.getattr_static(cls, name, None), MemberDescriptorType):
                member.__set__(error, values[name])
            else:
                vars(error)[name] = values[name]
        return error

    members: dict[str, Any] = {name: _LostAttribute(step, name, details.get("parts", {}).get(name)) for name in lost}
    if hasattr(cls, "__getattr__"):
        members["__getattr__"] = _guarded(cls.__getattr__)
    try:
        if not lost and _prints_as(error := create(cls), message):
            return cast(Exception, error)
        own = {"__str__": lambda _: message, "_is_replayed": True, "_lost_attributes": lost}
        names = {"__module__": cls.__module__, "__qualname__": cls.__qualname__}
        return cast(Exception, create(type(cls)(cls.__name__, (cls,), {**members, **own, **names})))
    except Exception:  # it cannot be derived from, or created without arguments
        raise ReplayError(f"step {step!r} raised {text}, which cannot be stored; catch it inside the step") from None


def lost_attribute_error(step: str, name: str) -> ReplayError:
    return ReplayError(
        f"the error of step {step!r} is replayed without its attribute {name!r}, which is not a small JSON "
        "value; catch the error inside the step and return what the handler needs. If the handler has gone on from "
        "this error, it is final: keep catching it outside too, without reading that attribute"
    )


class _LostAttribute:
    """A descriptor without `__set__`, so that a value which the handler assigns takes its place."""

    def __init__(self, step: str, name: str, parts: Mapping[str, Any] | None) -> None:
        def refuse(*_: object) -> NoReturn:
            raise lost_attribute_error(step, name)

        uses = ("__getattr__", "__bool__", "__eq__", "__str__", "__iter__", "__getitem__", "__len__")
        self._refuse = refuse
        self._partial = type("Partial", (), {**parts, **dict.fromkeys(uses, refuse)})() if parts else None

    def __get__(self, error: object, _cls: object = None) -> object:
        if error is None:
            return self
        return self._refuse() if self._partial is None else self._partial


def _guarded(own: Callable[[Any, str], Any]) -> Callable[[Any, str], Any]:
    """A class's `__getattr__` may need state that its `__init__` has set, and Python calls it to print an error."""

    def get(error: Any, name: str) -> Any:
        if not name.startswith("__"):
            try:
                return own(error, name)
            except ReplayError:
                raise
            except Exception:
                pass
        raise AttributeError(f"{type(error).__name__!r} object has no attribute {name!r}")

    return get


def _prints_as(error: BaseException, message: str) -> bool:
    with contextlib.suppress(Exception):
        getattr(error, "__notes__", None)
        return message_of(error) == message
    return False


def _find_class(base: type, module: str, qualname: str, known: type | None = None) -> Any:
    named: Any = sys.modules.get(module)
    for part in qualname.split("."):
        named = getattr(named, "__dict__", {}).get(part)
    for cls in (*getattr(known, "__mro__", ()), named):
        if isinstance(cls, type) and issubclass(cls, base) and "_is_replayed" not in vars(cls):
            if (cls.__module__, cls.__qualname__) == (module, qualname):
                return cls
    # A deploy may have moved the class. A class that the handler defines exists once per call; the last is current.
    namesakes = [cls for cls in subclasses(base) if cls.__qualname__ == qualname]
    return ([cls for cls in namesakes if cls.__module__ == module] or namesakes or [None])[-1]


def class_name(cls: type[BaseException]) -> str:
    is_well_known = cls.__module__ in ("builtins", "__main__", OverwatchError.__module__, __name__)
    return cls.__name__ if is_well_known else f"{cls.__module__}.{cls.__name__}"


def subclasses(base: type) -> Iterator[Any]:
    yield base
    for cls in type.__subclasses__(base):
        if not hasattr(cls, "_is_replayed"):
            yield from subclasses(cls)
