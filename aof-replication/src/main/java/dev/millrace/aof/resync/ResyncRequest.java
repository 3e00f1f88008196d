package dev.millrace.aof.resync;

import dev.millrace.backlog.ReplicationId;
import org.jspecify.annotations.Nullable;

/**
 * The inputs of the resync decision.
 *
 * @param replica the replica's display name, such as its address
 * @param requestedId its replication ID; null for {@code PSYNC ?}
 * @param requestedStart its offset; meaningless without an ID
 * @param betweenCommands false if the offset is known to be inside a command of this server's
 *     stream
 * @param sources the data available on this server
 */
public record ResyncRequest(
    String replica,
    @Nullable ReplicationId requestedId,
    long requestedStart,
    boolean betweenCommands,
    ResyncSources sources) {}
