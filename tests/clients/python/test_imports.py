"""The library's modules depend on each other in one direction, and a production process loads no test helper."""

import ast
import functools
import graphlib
import subprocess
import sys
import unittest

from support import LIBRARY, environment

TEST_HELPERS = {"overwatch.testing", "overwatch.pytest_plugin"}


@functools.cache
def import_graph():
    """Includes the imports inside functions and those for type checkers."""
    files = {x.relative_to(LIBRARY).with_suffix("").parts: x for x in (LIBRARY / "overwatch").rglob("*.py")}
    names = {parts: ".".join(parts).removesuffix(".__init__") for parts in files}
    graph = {name: set() for name in names.values()}
    for parts, file in files.items():
        for node in ast.walk(ast.parse(file.read_text())):
            if isinstance(node, ast.Import):
                graph[names[parts]] |= {x.name for x in node.names} & graph.keys()
            elif isinstance(node, ast.ImportFrom):
                source = ".".join(filter(None, [*parts[: -node.level], node.module]))
                modules = {f"{source}.{x.name}" if f"{source}.{x.name}" in graph else source for x in node.names}
                graph[names[parts]] |= modules & graph.keys()
    return graph


class ImportsTest(unittest.TestCase):
    def test_there_is_no_cycle(self):
        graph = import_graph()
        self.assertLessEqual({"overwatch._app", "overwatch._channel"}, graph["overwatch._worker"])
        graphlib.TopologicalSorter(graph).prepare()

    def test_only_test_helpers_import_test_helpers(self):
        self.assertLessEqual({x for x, imports in import_graph().items() if imports & TEST_HELPERS}, TEST_HELPERS)

    def test_an_app_that_is_not_eager_loads_no_stand_in_for_a_cluster(self):
        program = "import sys, overwatch; overwatch.App(); print(*sys.modules)"
        loaded = subprocess.check_output([sys.executable, "-c", program], env=environment(), text=True).split()
        self.assertEqual([x for x in loaded if x.startswith("overwatch._memory")], [])
