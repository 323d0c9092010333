"""python3 -m load SYSTEM URL SECONDS SERVER-PID: the producer of one Python system. Prints its measurements as JSON.

The worker is a process of its own, which imports this module with BENCH_SYSTEM and BENCH_URL set.
"""

import json
import math
import os
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

TEXT = "x" * 290
THREADS = 16
SLOTS = 200

if __name__ == "__main__":
    os.environ["BENCH_SYSTEM"], os.environ["BENCH_URL"] = sys.argv[1:3]
URL = os.environ["BENCH_URL"]


def celery_handler(text):
    return None


if os.environ["BENCH_SYSTEM"] == "celery":
    import celery
    import redis

    # Late acknowledgements give Overwatch's at-least-once delivery. Results are not stored, which favours Celery.
    app = celery.Celery("load", broker=URL)
    app.conf.update(task_acks_late=True, task_ignore_result=True, broker_pool_limit=THREADS)
    submit = app.task(name="bench")(celery_handler).delay
    processes = len(os.sched_getaffinity(0))
    worker_arguments = ["celery", "--quiet", "--app=load", "worker", "--without-gossip", "--without-mingle"]
    worker_arguments += [f"--concurrency={processes}", f"--prefetch-multiplier={math.ceil(SLOTS / processes)}"]
    broker = redis.Redis.from_url(URL)

    def unfinished(submitted):
        return sum(broker.pipeline().llen("celery").hlen("unacked").execute())

else:
    import overwatch

    app = overwatch.App(URL)
    submit = app.task("bench")(lambda ctx, text: None).submit
    worker_arguments = ["overwatch", "worker", "load:app", f"--slots={SLOTS}"]

    def unfinished(submitted):
        return submitted - app.client.request("GET", "/stats")["total_completed"]


def cpu_microseconds(pid):
    """Of a process and its children, whether they run or have ended."""
    try:
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text().split()
        ticks = Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2].split()[11:15]
    except (FileNotFoundError, ProcessLookupError):
        return 0
    return sum(map(int, ticks)) * 1e6 / os.sysconf("SC_CLK_TCK") + sum(map(cpu_microseconds, children))


def main():
    seconds, server = float(sys.argv[3]), sys.argv[4]
    submitted = 0

    def produce(count):
        for _ in range(count):
            submit(text=TEXT)

    def run(tasks):
        """Measures from the first submit to the last durable outcome."""
        nonlocal submitted
        per_thread = math.ceil(tasks / THREADS)
        tasks = per_thread * THREADS
        start, server_cpu, own_cpu = time.monotonic(), cpu_microseconds(server), cpu_microseconds(os.getpid())
        list(threads.map(produce, [per_thread] * THREADS))
        submitted += tasks
        while unfinished(submitted):
            if worker.poll() is not None:
                raise RuntimeError(f"the worker exited with code {worker.returncode}")
            time.sleep(0.005)
        return {
            "rate": tasks / (time.monotonic() - start),
            "serverCpu": (cpu_microseconds(server) - server_cpu) / tasks,
            "clientCpu": (cpu_microseconds(os.getpid()) - own_cpu) / tasks,
        }

    with subprocess.Popen([sys.executable, "-m", *worker_arguments], stdout=sys.stderr) as worker:
        try:
            with ThreadPoolExecutor(THREADS) as threads:
                run(THREADS)  # waits for the start of the worker
                rate = run(SLOTS)["rate"]
                rate = run(rate * seconds / 2)["rate"]
                print(json.dumps(run(rate * seconds)))
        finally:
            worker.terminate()


if __name__ == "__main__":
    main()
