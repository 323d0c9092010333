"""The fork server: a process that imports the app once, runs no handler, and forks the worker's children.

So each child has the code that the worker started with, whatever happens to its files. See `_channel` for the messages.
"""

from __future__ import annotations

import gc
import os
import signal
import socket
from contextlib import suppress
from os import close, fork, read, waitpid  # before the app's import, in which gevent may replace them
from select import POLLIN, poll

from . import _channel, _child
from ._fork_exit import exit_child, find_files
from ._fork_safety import close_django_connections, find_obstacle, separate_child

_HANDLED_SIGNALS = (signal.SIGTERM, signal.SIGINT, signal.SIGCHLD)


class _Server:
    """Forks a child for each request, and reports the exit of each. It starts no thread, so that a fork is safe.

    A child is in its own process group before it is reported, and has the signal handlers that the import has left.
    """

    def __init__(self, channel: socket.socket) -> None:
        self._channel = channel
        self._handlers = {number: signal.getsignal(number) for number in _HANDLED_SIGNALS}
        self._woken, self._waker = os.pipe2(os.O_NONBLOCK | os.O_CLOEXEC)
        signal.signal(signal.SIGCHLD, lambda *_: None)
        signal.set_wakeup_fd(self._waker, warn_on_full_buffer=False)

    def serve(self) -> socket.socket | None:
        """In each child, returns its channel. In the server, returns None when it is to exit."""
        events = poll()
        for fd in (self._channel.fileno(), self._woken):
            events.register(fd, POLLIN)
        self._send("ready")
        while True:
            ready = dict(events.poll())
            if self._woken in ready:
                read(self._woken, 4096)
                self._report_exits()
            if self._channel.fileno() in ready:
                request, descriptors = self._receive()
                if request == _channel.EXIT_REQUEST:
                    return None
                if not descriptors:  # the kernel drops one that exceeds the limit
                    self._send("not forked", "too many open files")
                elif channel := self._fork(descriptors[0]):
                    return channel

    def _receive(self) -> tuple[bytes, list[int]]:
        request, descriptors = b"", list[int]()
        with suppress(OSError):
            request, descriptors, _, _ = socket.recv_fds(self._channel, 1, 1)
        if not request:
            _child.kill_group()
        return request, descriptors

    def _fork(self, fd: int) -> socket.socket | None:
        mask = signal.pthread_sigmask(signal.SIG_BLOCK, _HANDLED_SIGNALS)  # until the child has its handlers
        try:
            pid = fork()
        except OSError as error:
            self._send("not forked", str(error))
        else:
            if not pid:
                channel = self._become_child(fd)
                signal.pthread_sigmask(signal.SIG_SETMASK, mask)
                return channel
            with suppress(OSError):  # it has ended
                os.setpgid(pid, pid)
            self._send("forked", pid)
        signal.pthread_sigmask(signal.SIG_SETMASK, mask)
        close(fd)
        return None

    def _become_child(self, fd: int) -> socket.socket:
        os.setpgid(0, 0)
        signal.set_wakeup_fd(-1)
        self._channel.close()
        close(self._woken)
        close(self._waker)
        channel = _channel.adopt(fd)
        for number, handler in self._handlers.items():
            signal.signal(number, signal.SIG_DFL if handler is None else handler)
        separate_child()
        return channel

    def _report_exits(self) -> None:
        with suppress(ChildProcessError):
            while (ended := waitpid(-1, os.WNOHANG))[0]:
                self._send("exited", ended[0], os.waitstatus_to_exitcode(ended[1]))

    def _send(self, *message: object) -> None:
        with suppress(OSError):  # `_receive` notices that the supervisor is gone
            self._channel.sendall(_channel.frame(*message))


def main(fd: int) -> None:
    """The entry point of the fork server."""
    channel = _channel.adopt(fd)
    with channel.makefile("rb") as stream:
        [config] = next(_channel.executor_messages(stream))
    if not (app := _child.load_app(config, channel)):
        return
    close_django_connections()
    if obstacle := find_obstacle([fd]):
        channel.sendall(_channel.frame("unfit", obstacle))
        return
    files = find_files()
    gc.freeze()  # a collection in a child would copy the memory of every imported object
    if own_channel := _Server(channel).serve():
        _child.serve(app, config, own_channel, _channel.executor_messages(own_channel.makefile("rb")))
        exit_child(files)
