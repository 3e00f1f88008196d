package dev.millrace.backlog;

/**
 * The non-configurable size limits of the in-memory replication stream. A simulation uses smaller
 * limits, which a few writes can reach.
 *
 * @param blockBytes the unit in which the backlog is mapped and trimmed; a power of two
 * @param backlogBytesMax backlog size at which writing clients wait for the AOF to catch up
 * @param ringEvents the capacity of the {@link StreamRing}; a power of two
 * @param replicaWindowBytes maximum stream bytes passed to a replica's connection at a time
 */
public record StreamBounds(
    int blockBytes, long backlogBytesMax, int ringEvents, int replicaWindowBytes) {
  public static final StreamBounds DEFAULT = new StreamBounds(1 << 20, 256L << 20, 4096, 1 << 20);
}
