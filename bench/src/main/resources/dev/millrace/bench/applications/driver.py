"""The Python side of Driver.java."""
import collections
import functools
import subprocess
import sys
import time


def start_module(*arguments):
    subprocess.Popen([sys.executable, "-m", *arguments], stdin=subprocess.DEVNULL, stdout=sys.stderr)


def turns(open_application):
    """Yields, for each request, what open_application(url) returned for that server, and the end of the turn."""
    open_application = functools.cache(open_application)
    for line in sys.stdin:
        port, millis = map(int, line.split())
        yield open_application(f"redis://127.0.0.1:{port}/0"), time.monotonic() + millis / 1000


def drive(open_queue, jobs_in_flight):
    """open_queue(url) starts workers and returns submit(prices), which returns a function that awaits their sum."""
    for submit, end in turns(open_queue):
        pending, completed = collections.deque([submit([0, 20, 3])]), 0
        while pending:
            total = pending.popleft()()
            assert total == completed + 23, f"job {completed} returned {total}"
            completed += 1
            while len(pending) < jobs_in_flight and time.monotonic() < end:
                pending.append(submit([completed + len(pending), 20, 3]))
        print(completed, flush=True)
