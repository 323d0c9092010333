#!/usr/bin/env python3
"""A server of the Model Context Protocol for tests, with the standard library only.

  tool_server.py          on standard input and output
  tool_server.py --http   over HTTP on a free port of 127.0.0.1, which is its first line of output
  tool_server.py --calm   on standard input and output; reads the next message when it has answered the last

With --alone it speaks only the version of the protocol without a greeting, in which each message says all by itself.

Its tools: `echo` answers its arguments, `say` a text, `fail` an error, `steps` tells of progress, `slow` ends when it is
cancelled (it writes `cancelled` to the file that it is given), `hold` when that file is there, `crash` ends the program, `refuse` is no call at all.
"""
import json
import os
import socket
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

ALONE = "--alone" in sys.argv
VERSION = "2026-07-28"
TOOLS = ["echo", "say", "fail", "steps", "slow", "hold", "crash", "refuse", "Odd/Name"]
SESSION = "session-1"
cancelled = set()


def text_result(text, failed=False):
    return {"content": [{"type": "text", "text": text}], "isError": failed}


def call(message, send):
    tool = message["params"]["name"]
    arguments = message["params"].get("arguments", {})
    token = message["params"].get("_meta", {}).get("progressToken")
    if tool == "echo":
        return {"result": {"content": [], "structuredContent": arguments}}
    if tool == "say":
        return {"result": text_result("hello")}
    if tool == "fail":
        return {"result": text_result("there is no paper", True)}
    if tool == "refuse":
        return {"error": {"code": -32602, "message": "`size` is missing"}}
    if tool == "crash":
        print("out of memory", file=sys.stderr, flush=True)
        os._exit(3)
    if tool == "steps":
        about = {"progressToken": token, "progress": 1, "total": 4, "message": "a quarter"}
        send({"jsonrpc": "2.0", "method": "notifications/progress", "params": about})
        said = {"level": "warning", "data": "it is late"}
        send({"jsonrpc": "2.0", "method": "notifications/message", "params": said})
        return {"result": text_result('{"steps": 4}')}
    if tool == "slow":
        with open(arguments["file"] + ".begun", "w", encoding="utf-8"):
            pass
        while message["id"] not in cancelled:
            time.sleep(0.01)
        with open(arguments["file"], "w", encoding="utf-8") as file:
            file.write("cancelled")
        return None
    if tool == "hold":
        with open(arguments["file"] + ".begun", "w", encoding="utf-8"):
            pass
        while not os.path.exists(arguments["file"]):
            time.sleep(0.01)
        return {"result": text_result("held")}
    return {"error": {"code": -32601, "message": f"no tool {tool}"}}


def schema(tool):
    region = {"type": "string", "x-mcp-header": "Region"}
    return {"type": "object", "properties": {"where": {"type": "object", "properties": {"region": region}}} if tool == "echo" else {}}


def refusal(message):
    """Of one that does not say by itself what it must."""
    meta = message.get("params", {}).get("_meta", {})
    if meta.get("io.modelcontextprotocol/protocolVersion") != VERSION:
        return {"code": -32022, "message": "Unsupported protocol version", "data": {"supported": [VERSION]}}
    if "io.modelcontextprotocol/clientCapabilities" not in meta:
        return {"code": -32602, "message": "what the client can is missing"}
    return None


def answer(message, send):
    """Sends what a request is answered; nothing to a notification."""
    method = message.get("method")
    if method == "notifications/cancelled":
        cancelled.add(message["params"]["requestId"])
    if "id" not in message or method is None:
        return
    if ALONE and refusal(message):
        return send({"jsonrpc": "2.0", "id": message["id"], "error": refusal(message)})
    if ALONE and method == "server/discover":
        what = {"result": {"resultType": "complete", "supportedVersions": [VERSION], "capabilities": {"tools": {}}}}
    elif method == "initialize":
        version = message["params"]["protocolVersion"]
        what = {"result": {"protocolVersion": version, "capabilities": {"tools": {}}, "serverInfo": {"name": "test", "version": "1"}}}
    elif method == "tools/list":
        first = "cursor" not in message.get("params", {})
        tools = TOOLS[:5] if first else TOOLS[5:]
        what = {"result": {"tools": [{"name": x, "inputSchema": schema(x)} for x in tools]}}
        if first:
            what["result"]["nextCursor"] = "more"
    elif method == "tools/call":
        what = call(message, send)
    else:
        what = {"error": {"code": -32601, "message": "unknown method"}}
    if what is not None:
        send({"jsonrpc": "2.0", "id": message["id"], **what})
    return None


def serve_lines(calm):
    lock = threading.Lock()

    def send(message):
        with lock:
            print(json.dumps(message), flush=True)

    print("a greeting that is no message", flush=True)
    for line in sys.stdin:
        if calm:
            answer(json.loads(line), send)
        else:
            threading.Thread(target=answer, args=(json.loads(line), send), daemon=True).start()


class Web(BaseHTTPRequestHandler):
    def wrong_header(self, message):
        """The name of one that does not say what the message says."""
        parameters = message.get("params", {})
        region = parameters.get("arguments", {}).get("where", {}).get("region")
        said = {"MCP-Protocol-Version": VERSION, "Mcp-Method": message["method"], "Mcp-Name": parameters.get("name"), "Mcp-Param-Region": region}
        return next((name for name, value in said.items() if self.headers.get(name) != value), None)

    def watch(self, request):
        """Without a greeting the end of the connection is the cancel."""
        if not self.connection.recv(1, socket.MSG_PEEK):
            cancelled.add(request)

    def do_POST(self):
        message = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        greeting = message.get("method") == "initialize"
        if self.headers.get("Authorization") != "Bearer secret":
            return self.end(401)
        if ALONE and (greeting or self.wrong_header(message)):
            wrong = refusal(message) or {"code": -32020, "message": "Header mismatch: " + self.wrong_header(message)}
            return self.end(400, json.dumps({"jsonrpc": "2.0", "id": message["id"], "error": wrong}).encode())
        if not ALONE and not greeting and self.headers.get("Mcp-Session-Id") != SESSION:
            return self.end(400)
        if "id" not in message:
            answer(message, None)
            return self.end(202)
        streams = message.get("method") == "tools/call"
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream" if streams else "application/json")
        if greeting:
            self.send_header("Mcp-Session-Id", SESSION)
        self.end_headers()
        if ALONE:
            threading.Thread(target=self.watch, args=(message["id"],), daemon=True).start()

        def send(x):
            text = json.dumps(x)
            self.wfile.write((f"data: {text}\n\n" if streams else text).encode())
            self.wfile.flush()

        answer(message, send)
        return None

    def do_DELETE(self):
        self.end(200)

    def end(self, status, text=b""):
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def log_message(self, *_):
        pass


if "--http" in sys.argv:
    server = ThreadingHTTPServer(("127.0.0.1", 0), Web)
    print(server.server_port, flush=True)
    server.serve_forever()
else:
    serve_lines(calm="--calm" in sys.argv)
