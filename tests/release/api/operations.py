"""Compares every operation that the previous release describes."""

import contextlib
import re
import time
import urllib.parse
from typing import Any

from bodies import BODIES, CHANGES_THE_NODE, DEFINITIONS, HAS_ONLY_A_SHAPE, PATH_VALUES, UPDATES
from findings import COUNTS, add_finding, compare, has_new_difference, has_unfilled_field, message
from fixtures import NUMBERS, Fixtures, hold_builtin_tasks, store_definitions
from node import API, Node
from sloppy import OMITTED, changed, field_names, variants

SETTLE_SECONDS = 5
MEASUREMENT_SECONDS = 30  # uptime is sampled every 10 s, and the status page caches it for 5 s more
# These replies count what all earlier requests have left, which differs once NEW has accepted one that OLD refuses.
COUNTS_LEFTOVERS = re.compile(r"(POST|PUT) /silences|POST /tasks/bulk")


def operations(document):
    """Yields (name, method, path with `$name`s, description)."""
    for pattern, item in document["paths"].items():
        for method, described in item.items():
            if method != "parameters":
                name = line = f"{method.upper()} {pattern[len(API) :] if pattern.startswith(API) else '/' + pattern}"
                while match := re.search(r"{\w+}", line):
                    value = next(
                        v
                        for p, v in PATH_VALUES
                        if re.search(p, line[: match.end()]) or "{id}" == match[0] and re.search(p, line)
                    )
                    line = line[: match.start()] + value + line[match.end() :]
                yield name, *line.replace("/series", "/series?resource=node/a&name=up").split(), described


def valid_bodies(method, path, described):
    media = described.get("requestBody", {}).get("content", {}).get("application/json", {})
    kind = path.split("/")[1]
    if kind in DEFINITIONS and method in ("PUT", "PATCH"):
        return DEFINITIONS[kind] if method == "PUT" else [UPDATES[kind][1]], media
    examples = [media["example"]] if "example" in media else [x["value"] for x in media.get("examples", {}).values()]
    return BODIES.get(f"{method} {path}") or examples or [{} if media else None], media


def queries(described, document):
    for parameter in described.get("parameters", []):
        parameter = (
            document["components"]["parameters"][parameter["$ref"].split("/")[-1]] if "$ref" in parameter else parameter
        )
        if parameter["in"] == "query":
            choices = parameter.get("schema", {}).get("enum", [])
            waits = parameter["name"] == "wait"
            for value in ["", "0", "-1", "x", *choices] + (
                []
                if waits
                else ["1", "1.5", "100000", "true", "True", "no", "-1h", "1m", "a,b", "failed", "FAILED", "high", "now"]
            ):
                yield urllib.parse.urlencode({parameter["name"]: value})
    yield "unknown=1"


def read_settled(fixtures: list[Fixtures], operation: str, label: str, path: str) -> list[tuple[int, Any]]:
    """Reads from both nodes until they agree, because a definition takes effect a moment after it is saved.

    A difference that outlasts the wait becomes a finding, and is not awaited again.
    """
    deadline = time.monotonic() + SETTLE_SECONDS
    while True:
        answers = [x.node.ask("GET", x.fill(path)) for x in fixtures]
        if time.monotonic() > deadline or not has_new_difference(operation, label, *(reply for _, reply in answers)):
            return answers
        time.sleep(0.02)


def send_to_both(nodes, operation, label, *requests, only_shape=False, then_delete=None):
    """Sends each request to each node, and compares the answers until one is a refusal. Returns the last ones."""
    number = next(NUMBERS)
    fixtures = [Fixtures(node, number) for node in nodes]
    for method, path, body in requests:
        if (method, path) == ("GET", then_delete):
            answers = read_settled(fixtures, operation, label, path)
        else:
            answers = [x.node.ask(method, x.fill(path), x.fill(body)) for x in fixtures]
        compare(operation, label, *answers, only_shape)
        if max(status for status, _ in answers) >= 300:
            break
    for x in fixtures:
        if then_delete:
            x.node.ask("DELETE", x.fill(then_delete))
        if "/rollouts" in path:  # only 100 may be running
            for rollout in x.node.ask("GET", "/rollouts?limit=2")[1]["rollouts"]:
                x.node.ask("POST", f"/rollouts/{rollout['id']}/cancel")
        if "worker" in x:
            x.node.ask("DELETE", f"/workers/{x['worker']}")
    return answers


def await_measurements(nodes: tuple[Node, Node], operation: str, path: str) -> None:
    """Repeats a read while only OLD has filled a field, because each node takes its first samples at its own time."""
    deadline = time.monotonic() + MEASUREMENT_SECONDS
    while has_unfilled_field(operation) and time.monotonic() < deadline:
        time.sleep(1)
        send_to_both(nodes, operation, "read again", ("GET", path, None), only_shape=True)


def write_back(nodes, kind, body):
    """A program reads a definition, drops the fields that OLD refuses, and stores it again."""
    fixtures = [Fixtures(node, 0) for node in nodes]
    path = f"/{kind}/n0"
    for x in fixtures:
        x.node.ask("PUT", path, x.fill(body))
    read = [reply for _, reply in read_settled(fixtures, f"PUT /{kind}/{{name}}", "written back", path)]
    for _ in range(5):
        answers = [nodes[0].ask("PUT", path, read[0])]
        if answers[0][0] != 422:
            break
        for at in {tuple(x["field"].split("/")[1:]) for x in answers[0][1]["error"]["errors"]}:
            with contextlib.suppress(LookupError, TypeError):
                read = [changed(x, at, OMITTED) for x in read]
    answers.append(nodes[1].ask("PUT", path, read[1]))  # only once, as NEW may store what OLD has refused
    compare(f"PUT /{kind}/{{name}}", "written back", *answers)
    if answers[0][0] >= 300:
        add_finding("UNTRIED", "OLD refuses the valid request", f"{path} written back: {message(answers[0][1])}")
    for node in nodes:
        node.ask("DELETE", path)


def generated_names(document):
    """What a generated client calls fixtures."""
    names = {name: [x["operationId"], *x["tags"]] for name, _, _, x in operations(document)}
    return {"operations": names, "schemas": dict.fromkeys(document["components"]["schemas"])}


def compare_api(nodes, only=""):
    compare_operations(nodes, lambda name: re.search(only, name) and not COUNTS_LEFTOVERS.match(name))


def compare_counts(nodes):
    """The operations that `compare_api` leaves out, with the same alerts and tasks to count on both nodes."""
    for number in [next(NUMBERS) for _ in range(3)]:
        for node in nodes:
            Fixtures(node, number).fill(["$alert", "$failed", "$queued"])
    compare_operations(nodes, COUNTS_LEFTOVERS.match)


def compare_operations(nodes, is_selected):
    document = nodes[0].ask("GET", "/openapi.json")[1]
    compare("GET /openapi.json", "", *((200, generated_names(node.ask("GET", "/openapi.json")[1])) for node in nodes))
    for node in nodes:
        store_definitions(node)
        hold_builtin_tasks(node)
    for name, method, path, described in sorted(
        operations(document), key=lambda x: (bool(CHANGES_THE_NODE.search(f"{x[1]} {x[2]}")), x[1] != "GET")
    ):
        if not is_selected(name) or "openapi" in name:
            continue
        COUNTS["operations"] += 1
        print(f"  {name}", flush=True)
        bodies, media = valid_bodies(method, path, described)
        names, kind, only_shape = (
            field_names(media.get("schema", {}), document),
            path.split("/")[1],
            bool(HAS_ONLY_A_SHAPE.search(f"{method} {path}")),
        )
        is_definition = kind in DEFINITIONS and method in ("PUT", "PATCH")
        new = f"/{kind}/$new"
        for i, body in enumerate(bodies):
            for label, x in variants(body, names) if method != "PATCH" or not is_definition else ():
                if is_definition:
                    answers = send_to_both(
                        nodes, name, f"#{i} {label}", ("PUT", new, x), ("GET", new, None), then_delete=new
                    )
                else:
                    if "spare" in path:
                        for node in nodes:
                            store_definitions(node, ["spare"])
                    answers = send_to_both(nodes, name, f"#{i} {label}", (method, path, x), only_shape=only_shape)
                if label == "valid" and answers[0][0] >= 300:
                    add_finding("UNTRIED", "OLD refuses the valid request", f"{name} #{i}: {message(answers[0][1])}")
            if is_definition and method == "PUT":
                write_back(nodes, kind, body)
        if is_definition and UPDATES.get(kind, [None])[0] == method:
            for label, x in variants(UPDATES[kind][1], names):
                send_to_both(
                    nodes,
                    name,
                    f"update {label}",
                    ("PUT", new, DEFINITIONS[kind][0]),
                    (method, new, x),
                    ("GET", new, None),
                    then_delete=new,
                )
        for query in queries(described, document) if method != "DELETE" or "$edge" not in path else ():
            send_to_both(
                nodes,
                name,
                "?" + query.replace("=", ": ", 1),
                (method, path + "&?"["?" not in path] + query, bodies[0]),
                only_shape=only_shape,
            )
        if method == "GET":
            await_measurements(nodes, name, path)
