#!/usr/bin/env python3
"""Copies the keys of a Millrace cluster into one Redis server, through failovers and resharding.

    copy-cluster.py COPY NODE...        each as HOST:PORT; needs redis-py and change-stream-key changes

Database 0 of COPY gets the keys. Each shard's changes apply to that shard's own version of a key, so
the order in which the shards are read does not matter. While two shards have a key, one version
is held in its shard's database: COPY needs one database per shard that has ever existed, plus two.
Database 1 records the last ID of each shard, and whose version of each key is in database 0. It is
written in the same transaction as the changes, so this program may be killed at any time.
"""

import sys
import time

import redis
from redis.cluster import ClusterNode, RedisCluster
from redis.exceptions import RedisClusterException

STREAM = "changes"
CANNOT_CONTINUE = ("diverged", "does not know", "beyond the end", "AOF starts at", "no longer exists")

# A shard is identified by the number of its database, which is ARGV[1].
LUA = """
local shard = ARGV[1]
local function call(db, ...) redis.call('SELECT', db) return redis.call(...) end

local function show(db, key)
  local shown = call(1, 'HGET', 'shown', key)
  if shown ~= db then
    if shown then call(0, 'MOVE', key, shown) end
    call(db, 'MOVE', key, 0)
    call(1, 'HSET', 'shown', key, db)
  end
end

local function settle(key, yields)
  local deleted = call(0, 'EXISTS', key) == 0
  if deleted then call(1, 'HDEL', 'shown', key) end
  if deleted or yields then
    for _, db in ipairs(call(1, 'HVALS', 'databases')) do
      if call(db, 'EXISTS', key) == 1 then return show(db, key) end
    end
  end
end
"""
BEFORE = LUA + "for _, key in ipairs(KEYS) do show(shard, key) end"
AFTER = LUA + "for _, key in ipairs(KEYS) do settle(key, ARGV[2] == 'in') end"
DISCARD = LUA + """
call(shard, 'FLUSHDB')
call(1, 'HDEL', 'last', shard)
for _, key in ipairs(call(1, 'HKEYS', 'shown')) do
  if call(1, 'HGET', 'shown', key) == shard then call(0, 'DEL', key) settle(key) end
end
"""


def address(text):
    host, port = text.rsplit(":", 1)
    return host, int(port)


copy, state = redis.Redis(*address(sys.argv[1])), redis.Redis(*address(sys.argv[1]), db=1)
copy.response_callbacks.clear()  # commands are passed on as they are
before, after, discard = map(copy.register_script, (BEFORE, AFTER, DISCARD))


def database_of(shard_id):
    state.hsetnx("databases", shard_id, state.hlen("databases") + 2)
    return state.hget("databases", shard_id)


def apply(shard, entries):
    batch = copy.pipeline(transaction=True)
    for _, change in entries:
        words = [change[b"command"]] + [v for k, v in change.items() if k.startswith(b"arg")]
        if words[0] in (b"FLUSHALL", b"FLUSHDB"):
            discard(args=[shard], client=batch)
        elif b"key" in change:
            keys = copy.execute_command("COMMAND", "GETKEYS", *words)
            before(keys, [shard], client=batch)
            batch.execute_command(words[0].decode(), *words[1:])
            # For a key imported by a slot migration, the source shard's version stays visible.
            after(keys, [shard, change.get(b"migration", "")], client=batch)
    batch.select(1).hset("last", shard, entries[-1][0]).select(0).execute()


def read(master):
    shard = database_of(master.execute_command("CLUSTER", "MYSHARDID"))
    try:
        reply = master.xread({STREAM: state.hget("last", shard) or 0}, count=1000, block=50)
    except redis.ResponseError as error:
        if not any(cause in str(error) for cause in CANNOT_CONTINUE):
            raise RedisClusterException(error)  # such as CLUSTERDOWN, or UNBLOCKED by a failover
        print("copying a shard again:", error, file=sys.stderr)
        discard(args=[shard])
        return shard
    for _, entries in reply:
        apply(shard, entries)
    return shard


def follow(cluster, seconds):
    masters = [cluster.get_redis_connection(node) for node in cluster.get_primaries()]
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        shards = {read(master) for master in masters}
        for gone in set(state.hkeys("last")) - shards:  # the shard no longer owns any slots
            discard(args=[gone])


while True:
    try:  # A new client looks up the current masters.
        nodes = [ClusterNode(*address(node)) for node in sys.argv[2:]]
        with RedisCluster(startup_nodes=nodes, socket_timeout=10) as cluster:
            follow(cluster, seconds=2)
    except (redis.ConnectionError, redis.TimeoutError, RedisClusterException) as error:
        print("retrying:", error, file=sys.stderr)
        time.sleep(0.5)
