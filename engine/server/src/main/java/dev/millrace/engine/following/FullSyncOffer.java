package dev.millrace.engine.following;

import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.keyspace.JsonDialect;

/**
 * A full sync announced by a master.
 *
 * @param link the link that carries it
 * @param id the master's replication ID
 * @param offset the offset at which the replication stream continues
 * @param bytes the RDB size, or -1 if unknown
 * @param dialect the JSON dialect of the stream; recorded in the RDB unless it is {@code MILLRACE}
 */
record FullSyncOffer(
    MasterLink link, ReplicationId id, long offset, long bytes, JsonDialect dialect) {}
