"""A producer sends tasks and reads their results. The server is Celery's broker and its result backend."""
import celery

from driver import drive, start_module


@celery.shared_task(name="total")
def total(prices):
    return sum(prices)


def open_queue(url):
    start_module("celery", "--broker", url, "--result-backend", url, "--quiet",
                 "worker", "--include", "celery_tasks", "--concurrency", "4", "--without-mingle")
    task = celery.Celery(broker=url, backend=url).tasks["total"]
    return lambda prices: task.delay(prices).get


if __name__ == "__main__":
    drive(open_queue, jobs_in_flight=50)
