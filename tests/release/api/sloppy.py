"""Varies a valid body as careless programs do."""

import copy
import itertools
import json
import re

from findings import TIME
from node import MOCK

OMITTED = object()


def sloppy_values(x):
    yield from (OMITTED, None, "", 0, False, [], {})
    if isinstance(x, bool):
        yield from (not x, str(x).lower(), str(x), int(x))
    elif isinstance(x, (int, float)):
        yield from (str(x), float(x), x + 0.5, -1, 1, 10**6, 2**31, 10**19, [x])
    elif isinstance(x, str) and "$" not in x:
        yield from (x.upper(), x.capitalize(), x + " ", x + "\n", [x])
        if MOCK not in x:
            yield from (" ", 5, "Größe 5/µ", "a,b", "a\tb", "a\0b", *("x" * n for n in (65, 256, 257, 1025, 4097)))
        if re.fullmatch(r"\+?\d+[smhd]", x):
            yield from (
                "90",
                0.5,
                0.0004,
                -1,
                "0s",
                "1ms",
                "1.5h",
                "1h30m",
                "2 min",
                "PT5M",
                "25h",
                "31d",
                "33d",
                "400d",
                "4000d",
                "now",
                "-1h",
                "+0s",
            )
        if TIME.fullmatch(x):
            yield from (
                x[:10],
                x[:19],
                x[:16].replace("T", " "),
                x[:19] + ".123456+02:00",
                1_900_000_000,
                "2001-01-01T00:00:00Z",
                "9999-12-31T23:59:59Z",
                "1970-01-01T00:00:00Z",
            )
    elif isinstance(x, list) and x:
        yield from (x[0], x + x, x + [None], x[::-1], x[:1] * 65)
    elif isinstance(x, dict):
        yield from (
            {**x, "unknown": 1},
            {**x, "unknown": None},
            json.dumps(x),
            {k.upper(): v for k, v in x.items()},
            dict(reversed(x.items())),
            dict.fromkeys(x),
        )


def places(x, at=()):
    yield at, x
    if isinstance(x, (dict, list)):
        for key, value in x.items() if isinstance(x, dict) else enumerate(x):
            yield from places(value, (*at, key))


def changed(body, at, value):
    if not at:
        return None if value is OMITTED else value
    parent = result = copy.deepcopy(body)
    for key in at[:-1]:
        parent = parent[key]
    if value is OMITTED:
        del parent[at[-1]]
    else:
        parent[at[-1]] = value
    return result


def field_names(schema, document):
    while "$ref" in schema:
        path, schema = schema["$ref"].split("/")[1:], document
        for key in path:
            schema = schema[key]
    parts = [x for key in ("oneOf", "anyOf", "allOf") for x in schema.get(key, [])]
    return set(schema.get("properties", {})).union(*(field_names(x, document) for x in parts))


def variants(body, names):
    """Yields (label, body). Typed clients also send every field that they know, as null or as its zero value."""
    yield "valid", body
    for at, x in places(body) if body is not None else ():
        for value in sloppy_values(x):
            label = "".join(f"[{key}]" if isinstance(key, int) else f".{key}" for key in at) or "body"
            yield (
                f"{label}: {'missing' if value is OMITTED else json.dumps(value)[:40]} ({len(str(value))})",
                changed(body, at, value),
            )
    if isinstance(body, dict):
        for name, value in itertools.product(sorted(names - body.keys()), (None, "", 0, False, [], {})):
            yield f".{name}: {json.dumps(value)}", {**body, name: value}
