"""Reads from followers through redis-py, and prints the outcome of each read."""

import os
import sys
import time

import redis
from redis.cluster import LoadBalancingStrategy

port = int(sys.argv[1])
if sys.argv[2] == "CLUSTER":
    client = redis.RedisCluster("127.0.0.1", port, load_balancing_strategy=LoadBalancingStrategy.ROUND_ROBIN)
else:
    client = redis.Sentinel([("127.0.0.1", port)]).slave_for("main")
while True:
    try:
        if not os.path.exists("idle"):
            client.get("k")
            print("redis-py", flush=True)
    except redis.RedisError as error:
        print("redis-py", error, flush=True)
    time.sleep(0.05)
