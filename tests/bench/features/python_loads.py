"""python_loads FEATURE SIZE URL: the loads of the Python library, as `Cell.measure_program` runs them."""

import sys
from collections.abc import Iterator
from contextlib import contextmanager

import overwatch

CALLS = 300
LOOKUPS = 10
ORDER = {"text": "x" * 150}

app = overwatch.App()


@app.task
def answer(ctx: overwatch.Context, order: dict) -> dict:
    return order


@app.task
def spread(ctx: overwatch.Context, count: int) -> int:
    return len(ctx.map("answers", [answer.spec(ORDER)] * count))


@app.task
def talk(ctx: overwatch.Context, count: int) -> None:
    for i in range(count):
        ctx.log(f"imported row {i} of the customer file")


@contextmanager
def measuring(units: int) -> Iterator[None]:
    input(f"{units}\n")
    yield
    input("done\n")


def reply(size: int) -> None:
    with measuring(CALLS):
        for _ in range(CALLS):
            answer.submit({"text": "x" * size}).result()


def batch(size: int) -> None:
    with measuring(size):
        app.client.submit_many(overwatch.TaskSpec("echo", ORDER) for _ in range(size))


def results(size: int) -> None:
    handles = app.client.submit_many(answer.spec(ORDER) for _ in range(size))
    handles[-1].result()
    with measuring(size):
        assert list(app.client.results(handles)) == [ORDER] * size


def chain(size: int) -> None:
    with measuring(size):
        links = {f"t{i}": answer.options(depends_on=[f"t{i - 1}"][:i]).spec(ORDER) for i in range(size)}
        app.client.submit_workflow("chain", links).tasks[f"t{size - 1}"].result()


def map_children(size: int) -> None:
    with measuring(size):
        assert spread.submit(size).result() == size


def log(size: int) -> None:
    with measuring(size):
        talk.submit(size).result()


def put(size: int) -> None:
    with measuring(CALLS):
        for i in range(CALLS):
            app.client.set_key(f"k{i}", "x" * size)


def list_all(size: int) -> None:
    with measuring(size):
        assert sum(1 for _ in app.client.list_tasks(status="queued")) == size


def by_key(_size: int) -> None:
    with measuring(LOOKUPS):
        for _ in range(LOOKUPS):
            assert len(list(app.client.list_tasks(unique_key="order:7"))) == 1


LOADS = {load.__name__: load for load in (reply, batch, results, chain, log, put)}
LOADS |= {"map": map_children, "list": list_all, "by-key": by_key}

if __name__ == "__main__":
    feature, size, url = sys.argv[1:]
    app.configure(url)
    with overwatch.Worker(app):
        app.client.results([answer.submit(ORDER) for _ in range(100)])
        LOADS[feature](int(size))
