#!/usr/bin/env python3
"""An entity: one task per conversation, which answers every request in order. With a node running, from this directory:

export PYTHONPATH=../http/clients/python       # or: pip install ../http/clients/python
python3 -m overwatch worker chat:app &
python3 chat.py

Kill the worker or the node with `kill -9` at any time, and start it again. No request is lost. While the KV key
`model/down` exists, the model is down: the conversation waits, and goes on by itself once you delete the key.
"""

import functools
import uuid

import overwatch

app = overwatch.App()


def answer(turn: int, text: str) -> str:
    """Stands in for a call to a language model."""
    if app.client.get_key("model/down"):
        raise ConnectionError("the model is down")
    if not text.strip():
        raise overwatch.Refused("the message is empty")
    return f"{turn}: you said {text}"


@app.task(max_attempts=3)
def chat(ctx: overwatch.Context, turns: int) -> None:
    for turn in range(turns, turns + 100):
        request = ctx.wait_for_signal("ask")
        call = functools.partial(answer, turn, request["text"])
        try:  # the tries of the step outlast an outage of about 20 minutes
            retry = {"backoff": "exponential", "max": "1m"}
            reply = {"text": ctx.step("answer", call, item=turn, max_attempts=25, retry=retry)}
        except overwatch.NonRetryableError as error:  # the model has refused this message
            reply = {"error": str(error)}
        ctx.publish(request["id"], reply)
    ctx.continue_as_new(turns=turns + 100)


def ask(user: str, text: str, request_id: str) -> str:
    request = {"id": request_id, "text": text}
    handle = chat.options(unique_key=user).with_signal("ask", request, message_id=request_id).submit(0)
    reply = handle.published(request_id, timeout=60)
    if "error" in reply:
        raise ValueError(reply["error"])
    return str(reply["text"])


if __name__ == "__main__":
    for message in ("hello", "yes", "yes"):
        print(ask("ann", message, uuid.uuid4().hex))
