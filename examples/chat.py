#!/usr/bin/env python3
"""An entity: one task per conversation, which answers every message in order. With a node running, from this directory:

export PYTHONPATH=../http/clients/python       # or: pip install ../http/clients/python
python3 -m overwatch worker chat:app &
python3 chat.py

Kill the worker or the node with `kill -9` at any time, and start it again. No message is lost.
"""

import functools
import itertools
import time

import overwatch

app = overwatch.App(strict=True)


def deliver(user: str, turn: int, text: str) -> None:
    """The key-value store stands in for a messenger that ignores a repeated idempotency key."""
    app.client.set_key(f"replies/{user}/{overwatch.step_key().partition(':')[0]}/{turn:04}", f"You said: {text}")
    time.sleep(0.5)  # the response is slow


@app.task
def chat(ctx: overwatch.Context, user: str) -> int:
    """It ends after a quiet second. A message that arrives while it saves the summary starts its successor."""
    for turn in itertools.count():
        try:
            text = ctx.wait_for_signal("message", timeout=1)
        except overwatch.SignalTimeoutError:
            break
        ctx.step("answer", functools.partial(deliver, user, turn, text), item=turn)
    ctx.publish("closing", True)
    ctx.step("summary", lambda: time.sleep(1))
    return turn


def say(user: str, text: str) -> overwatch.TaskHandle[int]:
    """Signals the user's conversation, or starts one, in one atomic call."""
    return chat.options(unique_key=user).with_signal("message", text).submit(user)


def main() -> None:
    for text in ("hello", "yes", "yes"):
        conversation = say("ann", text)
    conversation.published("closing")
    conversation = say("ann", "one more thing")
    conversation.result()
    while successor := conversation.info()["successor"]:
        conversation = app.client.handle(successor)
        conversation.result()
    for reply in app.client.list_keys("replies/ann/"):
        print(reply.value.decode())


if __name__ == "__main__":
    main()
