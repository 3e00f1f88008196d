package dev.millrace.backlog;

/**
 * Size limits of the in-memory replication stream that are not configurable. A simulation shrinks
 * them, so that a few writes reach them.
 *
 * @param blockBytes the unit in which the backlog is mapped and trimmed; a power of two
 * @param backlogBytesMax backlog size at which writers wait for the journal
 * @param ringEvents the capacity of the stream ring; a power of two
 * @param replicaWindowBytes maximum stream bytes passed to a replica's connection at a time
 */
public record StreamBounds(
    int blockBytes, long backlogBytesMax, int ringEvents, int replicaWindowBytes) {
  public static final StreamBounds DEFAULT = new StreamBounds(1 << 20, 256L << 20, 4096, 1 << 20);
}
