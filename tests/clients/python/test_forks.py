"""Which code a child process runs, what it shares with the others, and when it is not forked."""

import gzip
import os
import signal

from fork_cases import NOT_FORKED, REPLACING, ForkTestCase
from support import WAIT, child_of, eventually, is_running

RELEASE = """
@app.task
def probe():
    return "{0}"

app.task("{1}")(lambda: None)
"""
OLD, NEW = RELEASE.format("old", "other"), RELEASE.format("newer", "renamed")
# Unlike the main process, the fork server leads a session.
SLOW_IMPORT = f"""
if os.getsid(0) == os.getpid():
    record("import")
    time.sleep(900)
{OLD}"""


class CodeTest(ForkTestCase):
    def test_children_keep_the_code_of_the_start_and_the_import_may_use_the_library(self):
        worker = self.start(f'app.client.request("GET", "/stats")\n{OLD}', *REPLACING)
        eventually(lambda: "attached as" in worker.output())
        self.write(NEW)
        self.assertEqual([self.probe() for _ in range(3)], ["old"] * 3)
        self.client.submit("other").result(WAIT)
        self.stop(worker)
        self.assertNotIn("WARNING", worker.output())

    def test_a_child_that_is_not_forked_hands_back_the_types_that_it_lacks(self):
        worker = self.start(OLD, "--no-fork", *REPLACING)
        self.assertEqual(self.probe(), "old")
        self.write(NEW)
        eventually(lambda: self.probe() == "newer")
        lacking = self.client.submit("other")
        self.addCleanup(lacking.cancel)
        eventually(lambda: "no longer has the task type 'other'" in worker.output())
        self.assertEqual(self.probe(), "newer")
        self.stop(worker)
        self.assertEqual((lacking.info()["status"], lacking.info()["failed_attempts"]), ("queued", 0))
        self.assertNotIn(NOT_FORKED, worker.output())

    def test_an_import_that_leaves_a_thread_or_a_connection_is_not_forked(self):
        port = self.node.url.rpartition(":")[2]
        for statement, obstacle in (
            ("threading.Thread(target=time.sleep, args=[900], name='poll', daemon=True).start()", "the thread 'poll'"),
            ("_thread.start_new_thread(time.sleep, (900,))", "the native thread"),
            (f"socket.create_connection(('127.0.0.1', {port}))", rf"a connection to \('127.0.0.1', {port}\)"),
            ("sqlite3.connect('scans.db')", r"the file \S+/scans.db open for reading and writing"),
            ("os.pipe()", "the open descriptor pipe"),
            ("app.client.subscribe(id)", "a subscription"),
        ):
            with self.subTest(obstacle):
                source = f"import _thread, socket, sqlite3, threading\nkept = {statement}\nrecord('import')\n"
                worker = self.start(f"{source}app.task('probe')(lambda: os.getpid())", "--concurrency=1")
                child = self.probe()
                self.stop(worker)
                self.assertEqual(self.events()[child], ["import"])
                self.assertRegex(worker.output(), f"WARNING .*{NOT_FORKED}, .* leaves {obstacle}")


class ChildTest(ForkTestCase):
    def test_each_child_has_its_group_its_hooks_and_its_exit_handlers(self):
        source = """
            import atexit
            record("import")
            atexit.register(record, "atexit")
            app.on_process_start(lambda: record("start"))
            app.on_process_stop(lambda: record("stop"))
            app.task("probe")(lambda: record("task") or [os.getpid(), os.getpgrp(), os.getppid()])
        """
        worker = self.start(source, *REPLACING)
        children = [self.probe(), self.probe()]
        self.stop(worker)
        events = self.events()
        for pid, group, server in children:
            self.assertEqual((group, events[pid]), (pid, ["start", "task", "stop", "atexit"]))
            self.assertEqual(events[server], ["import", "atexit"])
        self.assertFalse(any(map(is_running, events)))

    def test_a_child_finishes_its_threads_and_its_files_before_it_exits(self):
        source = """
            import gzip, threading
            files = [open("early", "a")]

            def write_late():
                threading.main_thread().join()
                for file in files:
                    file.write("written")

            @app.task
            def probe():
                files.extend([open("late", "w"), gzip.open("late.gz", "wt")])
                threading.Thread(target=write_late).start()
        """
        worker = self.start(source, "--concurrency=1")
        self.probe()
        self.stop(worker)
        early, late, compressed = ((self.folder / x).read_bytes() for x in ("early", "late", "late.gz"))
        self.assertEqual([early, late, gzip.decompress(compressed)], [b"written"] * 3)

    def test_children_do_not_disturb_what_the_import_has_opened(self):
        source = """
            import logging, random, signal, socket, tempfile
            logging.getLogger("scans").addHandler(logging.FileHandler("log"))
            statsd = socket.socket(type=socket.SOCK_DGRAM)
            scratch = tempfile.TemporaryDirectory(dir=".")
            (source := open(__file__, "rb", buffering=0)).read(1)
            signal.signal(signal.SIGCHLD, signal.SIG_IGN)

            @app.task
            def probe():
                ignores = signal.getsignal(signal.SIGCHLD) is signal.SIG_IGN
                return [random.random(), source.read(6).decode(), os.path.isdir(scratch.name), ignores]
        """
        worker = self.start(source, *REPLACING)
        results = [self.probe() for _ in range(4)]
        self.stop(worker)
        self.assertEqual([x[1:] for x in results], [["import", True, True]] * 4)
        self.assertEqual(len({x[0] for x in results}), 4)
        self.assertEqual(list(self.folder.glob("tmp*")), [])
        self.assertNotIn(NOT_FORKED, worker.output())

    def test_a_child_is_replaced_after_the_attempt_that_exceeds_its_memory(self):
        source = """
            kept = []
            app.task("probe")(lambda mib: kept.append(b"x" * (mib << 20)) or os.getpid())
        """
        for flags in ([], ["--no-fork"]):
            with self.subTest(flags=flags):
                worker = self.start(source, "--concurrency=1", "--max-memory-per-child=150000", *flags)
                pids = [self.probe(mib=x) for x in (1, 150, 1, 1)]
                self.stop(worker)
                self.assertEqual([pids.index(x) for x in pids], [0, 0, 2, 2])


class ServerTest(ForkTestCase):
    def start_slowly(self):
        """Returns the worker and its fork server, which is still importing the app."""
        worker = self.start(SLOW_IMPORT)
        [server] = eventually(lambda: (self.folder / "events").exists() and self.events())
        return worker, server

    def test_after_its_death_during_the_import_the_worker_exits_and_has_not_registered(self):
        worker, server = self.start_slowly()
        os.kill(server, signal.SIGKILL)
        self.assertEqual(worker.wait(WAIT), 1)
        self.assertIn("fork server was killed by signal 9", worker.output())
        self.assertNotIn("attached as", worker.output())

    def test_a_worker_stops_during_the_import(self):
        worker, server = self.start_slowly()
        self.stop(worker)
        self.assertFalse(is_running(server) or "attached as" in worker.output())

    def test_after_its_death_the_worker_finishes_its_attempts_and_exits(self):
        source = """
            app.on_process_stop(lambda: record("stop"))

            @app.task
            def probe():
                record(os.getppid())
                while not os.path.exists("go"):
                    time.sleep(0.02)
                return "done"
        """
        worker = self.start(source, "--concurrency=1", f"--drain-timeout={WAIT}")
        running = self.client.submit("probe")
        [(child, [server])] = eventually(lambda: (self.folder / "events").exists() and self.events()).items()
        os.kill(int(server), signal.SIGKILL)
        eventually(lambda: "so the worker drains and exits" in worker.output())
        waiting = self.client.submit("probe")
        self.addCleanup(waiting.cancel)
        (self.folder / "go").touch()
        self.assertEqual((worker.wait(WAIT), running.info()["result"], waiting.info()["attempt"]), (1, "done", 0))
        self.assertEqual(self.events()[child], [server, "stop"])

    def test_it_ends_with_a_killed_worker_or_supervisor(self):
        for victim in (lambda worker: worker.pid, lambda worker: child_of(worker.pid)):
            worker = self.start("app.task('probe')(lambda: [os.getpid(), os.getppid()])")
            pids = self.probe()
            os.kill(victim(worker), signal.SIGKILL)
            eventually(lambda pids=pids: not any(map(is_running, pids)))
