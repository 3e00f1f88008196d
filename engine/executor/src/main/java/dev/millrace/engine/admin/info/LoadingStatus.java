package dev.millrace.engine.admin.info;

/**
 * The progress of loading a dataset from a master. If no load is running, it describes the most
 * recent one.
 *
 * @param blocking whether commands are rejected during the load
 * @param async whether the old dataset is served during the load
 * @param startedMillis start time on the monotonic clock
 * @param totalBytes size of the RDB, or -1 if unknown
 * @param loadedBytes bytes read so far
 */
public record LoadingStatus(
    boolean blocking, boolean async, long startedMillis, long totalBytes, long loadedBytes) {}
