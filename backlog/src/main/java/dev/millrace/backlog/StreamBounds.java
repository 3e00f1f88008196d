package dev.millrace.backlog;

/**
 * The sizes of the replication stream in memory that no directive sets. A simulation shrinks them,
 * so that a few writes reach them.
 *
 * @param blockBytes the unit in which the backlog is mapped and trimmed; a power of two
 * @param backlogBytesMax what the backlog may hold before writers wait for the journal
 * @param ringEvents the capacity of the stream ring; a power of two
 * @param replicaWindowBytes how much of the stream a replica's connection is given at a time
 */
public record StreamBounds(
    int blockBytes, long backlogBytesMax, int ringEvents, int replicaWindowBytes) {
  public static final StreamBounds DEFAULT = new StreamBounds(1 << 20, 256L << 20, 4096, 1 << 20);
}
