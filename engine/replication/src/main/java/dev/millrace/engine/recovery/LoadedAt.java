package dev.millrace.engine.recovery;

/**
 * The position of a dataset that a start has loaded.
 *
 * @param database the database selected in the replication stream at that offset
 */
public record LoadedAt(long offset, int database) {}
