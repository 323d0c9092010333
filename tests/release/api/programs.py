"""Compares exported definitions, commands, flags, options and metrics."""

import itertools
import json
import re
import subprocess
import time
from pathlib import Path

from bodies import DEFINITIONS
from findings import COUNTS, VARYING, add_finding, as_line, compare
from fixtures import NUMBERS, Fixtures, store_definitions
from node import MOCK

# The comparison's own requests while a node starts. A node that is ready at once has none.
EARLY_PROBE = '{route="GET /api/overwatch/silences",status="503"}'


def compare_definitions(nodes):
    """Each release exports the same definitions, and applies the other's file as well as its own."""
    files = []
    for node in nodes:
        store_definitions(node)
        for kind, bodies in DEFINITIONS.items():
            for i, body in enumerate(bodies):
                node.ask("PUT", f"/{kind}/n{i}", Fixtures(node, i).fill(body))
        files.append(node.run("export")[1])
    compare("export", "all kinds", *((200, json.loads(x)) for x in files))
    for (who, binary), (whose, text) in itertools.product(
        zip(("OLD", "NEW"), (x.binary for x in nodes), strict=True), zip(("OLD", "NEW"), files, strict=True)
    ):
        nodes[1].run("apply --prune -", binary, text)  # silences that began at another moment change once
        expected, seen = nodes[0].run("apply --prune -", stdin=files[0]), nodes[1].run("apply --prune -", binary, text)
        COUNTS["commands"] += 1
        if expected != seen:
            add_finding(
                "BREAK?",
                "apply on NEW",
                f"the command line of {who} with the export of {whose}: {as_line(seen)}",
            )


COMMANDS = [x for x in Path(__file__).with_name("commands.txt").read_text().splitlines() if not x.startswith("#")]


def lines_of(text):
    text = re.sub(r'("peak_memory_bytes": ?)null', r"\g<1>0", text)  # a short command can end unmeasured
    text = re.sub(r"\b[0-9a-f]{8}\b|\d[\d.,:-]*( ?(us|ms|s|[KMG]i?B|B)\b)?", "#", VARYING.sub("#", text))
    return [" ".join(x.split()) for x in text.splitlines()]


def compare_commands(start_nodes):
    """Runs the commands as text, with --json, and with OLD's command line against NEW's node."""
    for mode in "text", "--json", "OLD's command line":
        with start_nodes() as nodes:
            for node in nodes:
                store_definitions(node)
            for line in COMMANDS:
                number, results = next(NUMBERS), []
                for node in nodes:
                    fixtures = Fixtures(node, number)
                    fixtures["repository"] = f"{node.dir}/backups"
                    is_offline = line.startswith(("restore", "store"))
                    binary = nodes[0].binary if mode[0] == "O" and not is_offline else node.binary
                    results.append(
                        node.run(
                            ("--json " if mode == "--json" else "") + fixtures.fill(line.replace("MOCK", MOCK)), binary
                        )
                    )
                COUNTS["commands"] += 1
                (old_code, old, _), (new_code, new, error) = results
                if old_code != new_code:
                    add_finding(
                        "BREAK?",
                        f"`{line}` ({mode})",
                        f"exit code {old_code} became {new_code}: {as_line(error or new)}",
                    )
                elif mode == "--json" and old[:1] in ("{", "[") and new[:1] == old[:1]:
                    compare(
                        f"`{line}` ({mode})",
                        "",
                        *((200, json.JSONDecoder().raw_decode(x)[0]) for x in (old, new)),
                        only_shape=True,
                    )
                elif lines_of(old) != lines_of(new):
                    gone, added = (
                        [x for x in lines_of(a) if x not in lines_of(b)] for a, b in ((old, new), (new, old))
                    )
                    add_finding(
                        "BREAK?" if gone else "ADDED",
                        f"`{line}` ({mode})",
                        f"{as_line(gone)} became {as_line(added)}",
                    )


def flags(binary, command=()):
    """Yields each flag of each command with its type and default."""
    text = subprocess.run([binary, "help", *command], capture_output=True, text=True).stdout
    for match in re.finditer(r"^  (-\S+)(.*?)(?=^  -|^\S|\Z)", text, re.M | re.S):
        yield (
            f"{' '.join(command)} {match[1]}",
            re.findall(r"^ \S+|\[[^]]*]|default: .*|from \S+ to \S+|one of [^;]*", match[2]),
        )
    if "SUBCOMMAND" in text.partition("Usage:")[2].partition("\n")[0]:
        for name in re.findall(r"^  ([a-z][a-z-]+)(?:, [a-z-]+)*\s{2,}\S", text, re.M):
            yield from flags(binary, (*command, name))


def compare_options(nodes):
    old, new = (dict(flags(node.binary)) for node in nodes)
    COUNTS["flags"] += len(old)
    compare("help", "", (200, old), (200, new))
    rows = (
        {
            f"{i[0]}.{x[0]}": x[1:]
            for i in re.findall(r"^\| `([\w.-]+).* default .*\n((?:\|.*\n)+)", node.run("config reference")[1], re.M)
            for x in re.findall(r"^\| `(\S+)` \|([^|]*)\|([^|]*)\|", i[1], re.M)
        }
        for node in nodes
    )
    old, new = ({name: list(row) for name, row in x.items()} for x in rows)
    COUNTS["options"] += len(old)
    compare("config reference", "", (200, old), (200, new))
    compare("GET /config", "", *(node.ask("GET", "/config") for node in nodes))


def read_metrics(node):
    """Waits for the rates, which exist from a monitor's second check on. One that never comes shows as a difference."""
    deadline = time.monotonic() + 16
    while True:
        text = "".join(node.ask("GET", path)[1] for path in ("//metrics", "//api/metrics/prometheus"))
        if ("_busy_ratio{" in text and "_completed_per_minute{" in text) or time.monotonic() > deadline:
            return text
        time.sleep(0.5)


def compare_metrics(nodes):
    series = []
    for node in nodes:
        store_definitions(node)
        fixtures = Fixtures(node, 1)
        fixtures.fill("$failed $alert $workflow $gated $heady")
        for name in "system", "disk", "task_queue":
            node.ask("PUT", f"/monitors/{name}", {"paused": False, "interval": 1})
        node.run("create-task a --type noop --wait")
        time.sleep(4)
        read_metrics(node)  # a request shows in the metrics only afterwards, so both nodes get at least two
        text = read_metrics(node)
        found = {name: {"type": kind} for name, kind in re.findall(r"^# TYPE (\S+) (\S+)", text, re.M)}
        for name, labels in re.findall(r"^(\w+)(\{.*})? ", text, re.M):
            found.setdefault(name, {})[VARYING.sub("*", labels)] = True
        found.get("overwatch_http_requests_total", {}).pop(EARLY_PROBE, None)
        series.append((200, found))
    COUNTS["metrics"] += len(series[0][1])
    compare("/metrics", "", *series)
