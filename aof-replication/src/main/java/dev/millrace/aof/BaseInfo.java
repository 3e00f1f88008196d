package dev.millrace.aof;

import java.nio.file.Path;

/**
 * Describes a base snapshot (RDB file) on disk.
 *
 * @param offset replication offset of the snapshot
 * @param path location of the file
 * @param bytes length of the file
 */
public record BaseInfo(long offset, Path path, long bytes) {}
