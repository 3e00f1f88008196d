"""A producer enqueues jobs and reads their results. RQ's workers fork for each job."""
import time

import redis
import rq

from driver import drive, start_module

WORKERS = 4


def open_queue(url):
    queue = rq.Queue(connection=redis.Redis.from_url(url))
    for _ in range(WORKERS):
        start_module("rq.cli", "worker", "--url", url, "--quiet")
    while rq.Worker.count(queue=queue) < WORKERS:
        time.sleep(0.05)

    def submit(prices):
        job = queue.enqueue("math.fsum", prices)
        return lambda: job.latest_result(timeout=3600).return_value

    return submit


drive(open_queue, jobs_in_flight=2 * WORKERS)
