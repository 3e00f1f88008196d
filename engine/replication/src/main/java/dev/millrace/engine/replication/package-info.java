/**
 * The master side of replication. The entry point is {@code Serving}, which builds the parts in the
 * subpackages. Each of those uses only the ones before it:
 *
 * <ol>
 *   <li>{@code absent}: the replicas that are not connected.
 *   <li>{@code attached}: the replicas that are, and sending them the stream.
 *   <li>{@code resync}: answering PSYNC from the backlog, from the AOF or by a full sync.
 *   <li>{@code role}: master or replica, and FAILOVER.
 *   <li>{@code forecast}: how long replicas can still resume.
 *   <li>{@code command}: the commands of replication.
 * </ol>
 */
@NullMarked
package dev.millrace.engine.replication;

import org.jspecify.annotations.NullMarked;
