#!/usr/bin/env python3
"""An entity: one task per conversation, which answers every request in order. With a node running, from this directory:

export PYTHONPATH=../http/clients/python       # or: pip install ../http/clients/python
python3 -m overwatch worker chat:app &
python3 chat.py

Kill the worker or the node with `kill -9` at any time, and start it again. No request is lost. While the KV key
`model/down` exists, the conversation is held: delete the key, and resume the task with `overwatch retry ID`.
"""

import functools
import uuid

import overwatch

app = overwatch.App(strict=True)


def answer(turn: int, text: str) -> str:
    """Stands in for a call to a language model."""
    if app.client.get_key("model/down"):
        raise ConnectionError("the model is down")
    return f"{turn}: you said {text}"


@app.task(max_attempts=3)
def chat(ctx: overwatch.Context, turns: int) -> None:
    for turn in range(turns, turns + 100):
        request = ctx.wait_for_signal("ask")
        reply = ctx.step("answer", functools.partial(answer, turn, request["text"]), item=turn)
        ctx.publish(request["id"], reply)
    ctx.continue_as_new(turns=turns + 100)


def ask(user: str, text: str, request_id: str) -> str:
    request = {"id": request_id, "text": text}
    handle = chat.options(unique_key=user).with_signal("ask", request, message_id=request_id).submit(0)
    return str(handle.published(request_id, timeout=60))


if __name__ == "__main__":
    for message in ("hello", "yes", "yes"):
        print(ask("ann", message, uuid.uuid4().hex))
