"""A receiver of messages on loopback, for tests: prints its port, then each thing that it was told as a line of JSON.

    outside.py web  [--answers 500,200] [--body TEXT] [--silent] [--moved URL] [--tls CERTIFICATE KEY]
                    [--retry-after VALUE]
    outside.py mail [--refuse ADDRESS]... [--refuse-all CODE] [--user NAME:PASSWORD] [--tls CERTIFICATE KEY]
                    [--defer-once ADDRESS]...
"""

import argparse
import base64
import http.server
import json
import socketserver
import ssl
import sys
import threading


def say(what):
    # One write: two threads that print would mix their lines.
    sys.stdout.write(f"{json.dumps(what) if isinstance(what, dict) else what}\n")
    sys.stdout.flush()


def tls_of(options):
    if not options.tls:
        return None
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*options.tls)
    return context


class Web(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    answers = [200]

    def answer(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
        say({"method": self.command, "path": self.path, "headers": dict(self.headers), "body": body})
        options = self.server.options
        if options.silent:
            threading.Event().wait()
        status = self.answers.pop(0) if len(self.answers) > 1 else self.answers[0]
        said = (options.body or "").replace("PATH", self.path).encode()
        self.send_response(status)
        if options.moved:
            self.send_header("Location", options.moved)
        if options.retry_after:
            self.send_header("Retry-After", options.retry_after)
        self.send_header("Content-Length", str(len(said)))
        self.end_headers()
        try:
            self.wfile.write(said)
        except OSError:
            pass  # whoever asked has heard enough

    do_GET = do_POST = answer

    def log_message(self, *arguments):
        pass


class Mail(socketserver.StreamRequestHandler):
    def reply(self, text):
        self.wfile.write((text + "\r\n").encode())

    def extensions(self):
        options = self.server.options
        lines = ["outside"]
        if options.tls and not self.encrypted:
            lines.append("STARTTLS")
        if options.user:
            lines.append("AUTH " + options.mechanisms)
        for line in lines[:-1]:
            self.reply("250-" + line)
        self.reply("250 " + lines[-1])

    def recipient(self, address):
        options = self.server.options
        if options.refuse_all:
            self.reply(f"{options.refuse_all} nobody is here")
        elif address in options.defer_once:
            options.defer_once.remove(address)
            self.reply("451 4.7.1 greylisted")
        elif address in options.refuse:
            self.reply("550 5.1.1 no such user")
        else:
            self.told["to"].append(address)
            self.reply("250 ok")

    def start_tls(self):
        self.reply("220 go ahead")
        self.connection = tls_of(self.server.options).wrap_socket(self.connection, server_side=True)
        self.rfile = self.connection.makefile("rb")
        self.wfile = self.connection.makefile("wb", 0)
        self.encrypted = True

    def log_in(self, given):
        if not given:
            self.reply("334 ")
            given = [self.rfile.readline()]
        user = base64.b64decode(given[0]).decode().split("\0")[1:]
        self.reply("235 welcome" if ":".join(user) == self.server.options.user else "535 5.7.8 wrong password")

    def take_text(self):
        self.reply("354 go on")
        lines = []
        while (line := self.rfile.readline()) not in (b".\r\n", b""):
            lines.append(line[1:] if line.startswith(b".") else line)
        self.told["text"] = b"".join(lines).decode("latin-1")
        say(self.told)
        self.reply("250 2.0.0 queued as 4A1B2")

    def handle(self):
        self.encrypted = False
        self.told = {}
        self.reply("220 outside")
        while line := self.rfile.readline().decode().strip():
            verb = line.split()[0].upper()
            if verb == "EHLO":
                self.greeting = line[5:]
                self.extensions()
            elif verb == "STARTTLS":
                self.start_tls()
            elif verb == "AUTH" and line.split()[1] != "PLAIN":
                self.reply("535 5.7.8 this mechanism does not work here")
            elif verb == "AUTH":
                self.log_in(line.split()[2:])
            elif verb == "MAIL":
                self.told = {"from": line[10:].strip("<>"), "to": [], "encrypted": self.encrypted}
                self.told["greeting"] = self.greeting
                self.reply("250 ok")
            elif verb == "RCPT":
                self.recipient(line[8:].strip("<>"))
            elif verb == "DATA":
                self.take_text()
            elif verb == "QUIT":
                self.reply("221 bye")
                return
            else:
                self.reply("502 unknown")


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    daemon_threads = True

    def handle_error(self, request, client_address):
        pass  # a client that does not trust the certificate hangs up


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("kind", choices=["web", "mail"])
    parser.add_argument("--answers", default="200")
    parser.add_argument("--body")
    parser.add_argument("--silent", action="store_true")
    parser.add_argument("--moved")
    parser.add_argument("--refuse", action="append", default=[])
    parser.add_argument("--refuse-all")
    parser.add_argument("--defer-once", action="append", default=[])
    parser.add_argument("--retry-after")
    parser.add_argument("--user")
    parser.add_argument("--mechanisms", default="PLAIN")
    parser.add_argument("--tls", nargs=2)
    parser.add_argument("--port", type=int, default=0)
    options = parser.parse_args()
    Web.answers = [int(status) for status in options.answers.split(",")]
    server = Server(("127.0.0.1", options.port), Web if options.kind == "web" else Mail)
    server.options = options
    if options.kind == "web" and options.tls:
        server.socket = tls_of(options).wrap_socket(server.socket, server_side=True)
    say(str(server.server_address[1]))
    server.serve_forever()


main()
