#!/usr/bin/env python3
"""An MCP server with one tool, `work`, whose argument `kind` selects an unusual or faulty response.

It serves standard input and output. With --http it listens on 127.0.0.1 and prints its port.
"""

import json
import os
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

POLLS = 130
fail_listing = threading.Event()
pong = threading.Event()
polled = {}


def response(request, result):
    """With the id last, as the TypeScript SDK writes it."""
    return json.dumps({"result": result, "jsonrpc": "2.0", "id": request["id"]})


def text_response(request, text="done"):
    return response(request, {"content": [{"type": "text", "text": text}]})


def fixed_call(request, kind):
    done = text_response(request)
    makers = {
        "surrogate": lambda: text_response(request, 'a "id": 0} \ud83d'),
        "large": lambda: text_response(request, "a" * (17 << 20)),
        "nan": lambda: response(request, {"structuredContent": {"id": 0, "x": float("nan")}}),
        "deep": lambda: response(request, json.loads("[" * 100 + "]" * 100)),
        "cut": lambda: done[:30],
        "empty": lambda: json.dumps({"jsonrpc": "2.0", "id": request["id"]}),
        "batch": lambda: f"[{done}]",
        "string id": lambda: text_response({"id": str(request["id"])}),
        "prefix": lambda: "working..." + done,
        "pid": lambda: text_response(request, str(os.getpid())),
    }
    return makers.get(kind, lambda: done)()


def call(request, send):
    arguments = request["params"]["arguments"]
    kind = arguments["kind"]
    if kind == "ping":
        send(json.dumps({"jsonrpc": "2.0", "id": "p", "method": "ping"}))
        return text_response(request, "done" if pong.wait(30) else "no pong")
    if kind == "hold":
        fail_listing.set()
        send(json.dumps({"jsonrpc": "2.0", "method": "notifications/tools/list_changed"}))
        while not os.path.exists(arguments["file"]):
            time.sleep(0.01)
    return fixed_call(request, kind)


def handle(message, send):
    method = message.get("method")
    if message.get("id") == "p":
        pong.set()
    elif method == "initialize":
        send(response(message, {"protocolVersion": "2025-11-25", "capabilities": {"tools": {}}}))
    elif method == "tools/list" and fail_listing.is_set():
        send(json.dumps({"jsonrpc": "2.0", "id": message["id"], "error": {"code": -32603, "message": "busy"}}))
    elif method == "tools/list":
        send(response(message, {"tools": [{"name": "work", "inputSchema": {"type": "object"}}]}))
    elif method == "tools/call":
        send(call(message, send))


class Handler(BaseHTTPRequestHandler):
    def begin(self, status, content_type):
        self.send_response(status)
        self.send_header("Content-Type", content_type)
        self.end_headers()

    def write(self, text):
        self.wfile.write(text.encode())

    def do_POST(self):
        message = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        arguments = message.get("params", {}).get("arguments", {})
        kind = arguments.get("kind")
        if kind == "poll":
            polled.update(message)
            self.begin(200, "text/event-stream")
            self.write("id: 0\nretry: 1\ndata:\n\n")
        elif kind == "page":
            self.begin(arguments["status"], "text/html")
            self.write(f"<p>Rejected: {self.headers['Authorization']}</p>")
        elif arguments.get("plain"):
            self.begin(200, "application/json")
            handle(message, self.write)
        else:
            self.begin(200 if "method" in message and "id" in message else 202, "Text/Event-Stream")
            handle(message, lambda text: self.write(f"data: {text}\n\n"))

    def do_GET(self):
        """One poll gets 503, and the first delivery of the response breaks off."""
        number = int(self.headers["Last-Event-ID"]) + 1
        if number == 2 and not polled.get("refused"):
            polled["refused"] = True
            self.begin(503, "text/plain")
            return
        self.begin(200 if number <= POLLS else 410, "text/event-stream")
        event = f"id: {number}\ndata: {text_response(polled) if number == POLLS else ''}\n\n"
        if number == POLLS and not polled.get("broken"):
            polled["broken"] = True
            event = event[:40]
        self.write(event)

    def log_message(self, *_):
        pass


def main():
    if "--http" in sys.argv:
        server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        print(server.server_port, flush=True)
        server.serve_forever()
    lock = threading.Lock()

    def send(text):
        with lock:
            print('{"level": "warning", "error": "a log line", "value": NaN}', text, sep="\n", flush=True)

    for line in sys.stdin:
        threading.Thread(target=handle, args=(json.loads(line), send), daemon=True).start()


main()
