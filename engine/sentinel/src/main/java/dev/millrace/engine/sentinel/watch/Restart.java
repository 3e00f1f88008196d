package dev.millrace.engine.sentinel.watch;

/**
 * A restart of a master.
 *
 * @param before its replication history before the restart
 * @param lostData whether it was found to have lost much of its data
 */
record Restart(History before, long at, boolean lostData) {}
