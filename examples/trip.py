#!/usr/bin/env python3
"""A saga over child tasks: a trip is booked completely or not at all. With a node running, from this directory:

export PYTHONPATH=../http/clients/python       # or: pip install ../http/clients/python
python3 -m overwatch worker trip:app &
python3 trip.py

Kill the worker or the node with `kill -9` at any time, and start it again. The outcome is the same.
"""

import time

import overwatch

app = overwatch.App()


# The key-value store stands in for a bank, an airline and a hotel. Like them, it recognizes an idempotency key.


def reserve(what: str) -> None:
    if what == "hotel in Atlantis":
        raise overwatch.Refused("no room in Atlantis")
    app.client.set_key(f"reservations/{overwatch.step_key()}", what)
    time.sleep(0.5)  # the response is slow


def release() -> None:
    app.client.delete_key(f"reservations/{overwatch.step_key()}")
    time.sleep(0.5)


@app.task
def book(ctx: overwatch.Context, what: str) -> str:
    ctx.step("reserve", lambda: reserve(what), undo_by_key=release)
    return what


@app.task
def trip(ctx: overwatch.Context, city: str) -> list[str]:
    """If the hotel is refused, the flight is undone, and then the payment. The quote is released in every case."""
    quote = f"quotes/{ctx.id}"
    ctx.defer("release-quote", lambda: app.client.delete_key(quote))
    ctx.step("quote", lambda: app.client.set_key(quote, city))
    ctx.step("charge", lambda: reserve(f"payment for {city}"), undo_by_key=release)
    booked = []
    for what in (f"flight to {city}", f"hotel in {city}"):
        booked.append(ctx.call("book", book.spec(what), item=what, undo_with_parent=True))
        ctx.publish("booked", booked)
    return booked


def main() -> None:
    print("Booked:", trip.submit("Oslo").result())
    doomed = trip.submit("Atlantis")
    print("Booked so far:", doomed.published("booked"), flush=True)
    print("Rollback:", doomed.wait_for_rollback())
    print("Unsettled:", doomed.info()["unsettled"])
    print("Reservations:", sorted(x.value.decode() for x in app.client.list_keys("reservations/")))
    print("Open quotes:", len(list(app.client.list_keys("quotes/"))))


if __name__ == "__main__":
    main()
