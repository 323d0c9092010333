"""python3 -m load SYSTEM URL SCALE: the producer of one Python system. Prints its measurements as JSON.

The worker is a process of its own, which imports this module with BENCH_SYSTEM and BENCH_URL set.
"""

import json
import math
import os
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

TEXT = "x" * 290
THREADS = 16
SLOTS = 200
WARM_UP = 0.125  # tasks that run first and are not timed, per timed task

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


def main():
    per_thread = math.ceil(16_000 * float(sys.argv[3]) / THREADS)
    submitted = 0

    def produce(count):
        for _ in range(count):
            submit(text=TEXT)

    def run(count):
        """Returns the rate from the first submit to the last durable outcome."""
        nonlocal submitted
        start = time.monotonic()
        list(threads.map(produce, [count] * THREADS))
        submitted += count * THREADS
        while unfinished(submitted):
            if worker.poll() is not None:
                raise RuntimeError(f"the worker exited with code {worker.returncode}")
            time.sleep(0.005)
        return count * THREADS / (time.monotonic() - start)

    with subprocess.Popen([sys.executable, "-m", *worker_arguments], stdout=sys.stderr) as worker:
        try:
            with ThreadPoolExecutor(THREADS) as threads:
                run(math.ceil(per_thread * WARM_UP))
                rate = run(per_thread)
        finally:
            worker.terminate()
    rows = {"end to end, 200 slots (tasks/s)": rate}
    print(json.dumps({"rows": rows, "tasks": submitted, "cpuSeconds": sum(os.times()[:4])}))


if __name__ == "__main__":
    main()
