package dev.millrace.engine.admin.info;

/**
 * Progress of the current, or else the last, load of a dataset from a master.
 *
 * @param blocking whether commands are rejected during the load
 * @param async whether the old dataset is served during the load
 * @param startedMillis start time in Unix milliseconds
 * @param totalBytes size of the RDB, or -1 if unknown
 * @param loadedBytes bytes read so far
 */
public record LoadingStatus(
    boolean blocking, boolean async, long startedMillis, long totalBytes, long loadedBytes) {}
