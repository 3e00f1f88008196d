#!/usr/bin/env python3
"""Copies every change of a Millrace server into an SQLite database, each exactly once.

    copy-changes.py PORT FILE [KEY]        KEY as in change-stream-key; needs redis-py

Both sides may be killed at any time. The last ID is stored in the same transaction as the changes,
so the copy resumes exactly where it stopped. If the server cannot continue from that ID, the program
exits with the server's error, which says where to resume.
"""

import json
import sqlite3
import sys
import time

import redis

port, file = int(sys.argv[1]), sys.argv[2]
stream = sys.argv[3] if len(sys.argv) > 3 else "changes"

database = sqlite3.connect(file)
with database:
    database.execute("CREATE TABLE IF NOT EXISTS change (id INTEGER PRIMARY KEY, command TEXT)")
    database.execute("CREATE TABLE IF NOT EXISTS place (last TEXT)")
    if not database.execute("SELECT last FROM place").fetchone():
        database.execute("INSERT INTO place VALUES ('0')")

server = redis.Redis(port=port, encoding="latin-1", decode_responses=True)
while True:
    (last,) = database.execute("SELECT last FROM place").fetchone()
    try:
        answer = server.xread({stream: last}, count=1000, block=5000)
    except redis.exceptions.ConnectionError:
        time.sleep(0.2)  # the server is down or loading: BusyLoadingError is a ConnectionError
        continue
    for _, entries in answer:
        with database:
            for _, change in entries:
                words = [change["command"]] + [v for k, v in change.items() if k.startswith("arg")]
                database.execute("INSERT INTO change (command) VALUES (?)", (json.dumps(words),))
            database.execute("UPDATE place SET last = ?", (entries[-1][0],))
