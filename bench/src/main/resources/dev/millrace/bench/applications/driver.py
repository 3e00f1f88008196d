"""The Python side of Driver.java, for job queues."""
import collections
import functools
import subprocess
import sys
import time


def start_module(*arguments):
    subprocess.Popen([sys.executable, "-m", *arguments], stdin=subprocess.DEVNULL, stdout=sys.stderr)


def drive(open_queue, jobs_in_flight):
    """open_queue(url) starts workers and returns submit(prices), which returns a function that awaits their sum."""
    open_queue = functools.cache(open_queue)
    for line in sys.stdin:
        port, millis = map(int, line.split())
        submit = open_queue(f"redis://127.0.0.1:{port}/0")
        end = time.monotonic() + millis / 1000
        pending, completed = collections.deque([submit([0, 20, 3])]), 0
        while pending:
            total = pending.popleft()()
            assert total == completed + 23, f"job {completed} returned {total}"
            completed += 1
            while len(pending) < jobs_in_flight and time.monotonic() < end:
                pending.append(submit([completed + len(pending), 20, 3]))
        print(completed, flush=True)
