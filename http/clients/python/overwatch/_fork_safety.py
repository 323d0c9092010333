"""Decides whether a process that has imported an app can be forked, and separates a child's state. For Linux."""

from __future__ import annotations

import fcntl
import gc
import os
import signal
import socket
import stat
import sys
import threading
import weakref
from collections.abc import Collection, Iterator
from contextlib import suppress
from os import fork, waitpid  # before the app's import, in which gevent may replace them
from time import monotonic, sleep

from ._bridge import IoLoopUse, io_loop_use

_SETTLE_SECONDS = 0.5  # for threads that are about to end
_POLL_SECONDS = 0.01


def close_django_connections() -> None:
    """Django opens them again on demand. It is loaded only if the app has done that."""
    conf, database, cache = (sys.modules.get(f"django.{x}") for x in ("conf", "db", "core.cache"))
    if not (conf and conf.settings.configured):
        return
    with suppress(Exception):  # `find_obstacle` reports what stays open
        for connection in database.connections.all() if database else ():
            connection.close()
            if hasattr(connection, "close_pool"):
                connection.close_pool()
        if cache:
            cache.close_caches()


def find_obstacle(own_descriptors: Collection[int]) -> str | None:
    """Describes a thread, which a child would lack, or a connection, which all children would share."""
    gc.collect()  # it closes the connections that nothing refers to
    deadline = monotonic() + _SETTLE_SECONDS
    while (obstacle := _python_thread(own := io_loop_use()) or _native_thread(own)) and monotonic() < deadline:
        sleep(_POLL_SECONDS)
    return obstacle or _connection({*own_descriptors, *own.descriptors})


def separate_child() -> None:
    """Gives a forked child what an import of its own would have given it."""
    for fd, status in _descriptors():
        if stat.S_ISREG(status.st_mode):
            with suppress(OSError):  # the app may have given up the right to open it
                _reopen(fd)
    if numpy_random := sys.modules.get("numpy.random"):  # Python reseeds its own `random`
        numpy_random.seed()
    if tempfile := sys.modules.get("tempfile"):  # the first child to exit would remove the directories of all
        for finalizer in list(getattr(weakref.finalize, "_registry", ())):
            if (call := finalizer.peek()) and isinstance(call[0], tempfile.TemporaryDirectory):
                finalizer.detach()


def _python_thread(own: IoLoopUse) -> str | None:
    if own.is_busy:
        return "a subscription or a request of an Overwatch client"
    others = (x for x in threading.enumerate() if x is not threading.current_thread() and x.native_id != own.thread)
    return next((f"the thread {x.name!r}" for x in others), None)


def _native_thread(own: IoLoopUse) -> str | None:
    """A library that supports forks, such as NumPy's OpenBLAS, ends its threads before one. A trial shows that."""

    def others() -> set[int]:
        return set(map(int, os.listdir("/proc/self/task"))) - {os.getpid(), own.thread}

    if others():
        if not (pid := fork()):
            os._exit(0)
        os.kill(pid, signal.SIGKILL)  # it may hang in a fork handler
        with suppress(ChildProcessError):  # the app ignores SIGCHLD
            waitpid(pid, 0)
    for thread in others():
        with suppress(OSError), open(f"/proc/self/task/{thread}/comm", errors="replace") as name:
            return f"the native thread {name.read().strip()!r}"
    return None


def _connection(own: Collection[int]) -> str | None:
    """A datagram socket, such as one for syslog or StatsD, and a log file can be shared. A database file cannot."""
    for fd, status in _descriptors():
        if fd in own or stat.S_ISCHR(status.st_mode) or stat.S_ISDIR(status.st_mode):
            continue
        target = os.readlink(f"/proc/self/fd/{fd}")
        if stat.S_ISSOCK(status.st_mode):
            if description := _describe_socket(fd):
                return description
        elif target.startswith("anon_inode:") or not stat.S_ISREG(status.st_mode):
            return f"the open descriptor {target}"
        elif fcntl.fcntl(fd, fcntl.F_GETFL) & (os.O_ACCMODE | os.O_APPEND) == os.O_RDWR:
            return f"the file {target} open for reading and writing"
    return None


def _describe_socket(fd: int) -> str | None:
    was_blocking = os.get_blocking(fd)
    with socket.socket(fileno=os.dup(fd)) as duplicate:
        os.set_blocking(fd, was_blocking)  # the app's default timeout applies to the duplicate, and they share the mode
        if duplicate.type == socket.SOCK_DGRAM:
            return None
        with suppress(OSError):
            if peer := duplicate.getpeername():
                return f"a connection to {peer}"
    return "an open socket"


def _descriptors() -> Iterator[tuple[int, os.stat_result]]:
    """Leaves out the standard streams and their duplicates, which all processes of a worker share anyway."""
    found = {}
    for fd in map(int, os.listdir("/proc/self/fd")):
        with suppress(OSError):  # that of the listing itself
            found[fd] = os.fstat(fd)
    standard = [found[fd] for fd in range(3) if fd in found]
    return ((fd, x) for fd, x in found.items() if not any(os.path.samestat(x, y) for y in standard))


def _reopen(fd: int) -> None:
    """An inherited descriptor shares its position and its `flock` with every other child."""
    own = os.open(f"/proc/self/fd/{fd}", fcntl.fcntl(fd, fcntl.F_GETFL) & ~os.O_NOFOLLOW)
    try:
        os.lseek(own, os.lseek(fd, 0, os.SEEK_CUR), os.SEEK_SET)
        os.dup2(own, fd, inheritable=os.get_inheritable(fd))
    finally:
        os.close(own)
