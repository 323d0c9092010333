#!/usr/bin/env python3
"""Streams the text of a running step to a browser. With a node running, from this directory:

export PYTHONPATH=../http/clients/python       # or: pip install ../http/clients/python
python3 -m overwatch worker stream:app &
python3 stream.py                              # prints the address to open
"""

import http.server
import json
import time
from collections.abc import Iterator

import overwatch

app = overwatch.App()

# A browser reconnects when a stream ends, which would submit another task.
PAGE = b"""<!doctype html><title>Story</title><p id="story"></p><script>
const events = new EventSource('/events');
events.onmessage = (event) => { document.getElementById('story').textContent = JSON.parse(event.data); };
events.onerror = () => events.close();
</script>"""


def generate(topic: str) -> Iterator[str]:
    """Stands in for a language model."""
    for word in f"Once upon a time there was {topic} that never lost a message.".split():
        time.sleep(0.2)
        yield f"{word} "


@app.task(max_attempts=3)
def story(ctx: overwatch.Context, topic: str) -> str:
    def write() -> str:
        text = ""
        for chunk in generate(topic):
            text += chunk
            ctx.publish("text", text)
        return text

    return ctx.step("write", write)


class Handler(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        is_stream = self.path == "/events"
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream" if is_stream else "text/html")
        self.end_headers()
        if not is_stream:
            self.wfile.write(PAGE)
            return
        for text in story.submit("a queue").follow("text"):
            self.wfile.write(f"data: {json.dumps(text)}\n\n".encode())


if __name__ == "__main__":
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        print(f"http://127.0.0.1:{server.server_port}", flush=True)
        server.serve_forever()
