"""Writes to the master reported by the Sentinels until stdin closes; prints each key that a replica has acknowledged."""
import sys
import threading
import time

from redis import RedisError
from redis.sentinel import Sentinel

done = threading.Event()
threading.Thread(target=lambda: (sys.stdin.read(), done.set()), daemon=True).start()
ports = [int(port) for port in sys.argv[1:]]
sentinel = Sentinel([("127.0.0.1", port) for port in ports], socket_timeout=2)
master = sentinel.master_for("main", socket_timeout=2)
number = 0
while not done.is_set():
    number += 1
    key = "redis-py:%d" % number
    try:
        with master.pipeline(transaction=False) as both:
            both.set(key, number)
            both.execute_command("WAIT", 1, 1000)
            if both.execute()[1] >= 1:
                print(key, flush=True)
    except RedisError:
        time.sleep(0.05)
