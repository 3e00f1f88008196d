"""Writes through redis-py with its default settings, and prints its name after each success."""

import sys
import time

import redis

client = redis.Sentinel([("127.0.0.1", int(sys.argv[1]))]).master_for("main")
while True:
    try:
        client.set("redis-py", "v")
        print("redis-py", flush=True)
    except redis.RedisError as error:
        print("redis-py", error, file=sys.stderr)
    time.sleep(0.05)
