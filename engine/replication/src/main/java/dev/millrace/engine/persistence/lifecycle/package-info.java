/**
 * The life cycle of the AOF, and its base snapshots.
 *
 * <p>{@code AofLifeCycle} owns the {@code LogState} of the AOF, and documents crash recovery for
 * each step of an AOF replacement. All requests for a base or a new AOF go through {@code
 * BaseRequests}; {@code AofCreator} does the I/O. Before {@code Bases} starts a snapshot, the
 * segment is rolled and the AOF is pinned against deletion (law L4).
 *
 * <p>{@code AofLifeCycle} refuses any transition that is not listed below, and answers whether a
 * write may be acknowledged, a base may begin, or a base may be sent. {@code BaseRequests} has the
 * one queue and the one retry timer; a replica's full sync or rollback calls {@code
 * AofLifeCycle.beginSwitch}. An AOF is either for restarts, or with {@code appendonly no} for
 * replicas only.
 *
 * <ul>
 *   <li>{@code OFF}: there is no AOF. Leaves for {@code RUNNING} at a start; {@code STARTING} for a
 *       first replica or {@code appendonly yes}; {@code SWITCHING}.
 *   <li>{@code AWAITS_BASE}: the journal writes, but a start would not read the AOF. Leaves for
 *       {@code RUNNING} with its first base; otherwise as {@code RUNNING}.
 *   <li>{@code RUNNING}: the journal writes, or waits for space or descriptors. Leaves for {@code
 *       FAILED} after an I/O error; {@code DETACHED} at the promotion of a dataset that the AOF
 *       does not hold, or at {@code CLUSTER RESET} with a change stream; {@code STARTING}; {@code
 *       SWITCHING}.
 *   <li>{@code FAILED}: an error has ended the journal or a renewal; writes are refused. Leaves for
 *       {@code RENEWING}; {@code STARTING} in memory if only replicas need it; {@code SWITCHING}.
 *   <li>{@code DETACHED}: the journal was stopped; writers wait if clients need the AOF. Leaves for
 *       {@code RENEWING}, {@code STARTING}, {@code SWITCHING}.
 *   <li>{@code STARTING}: {@code AofCreator} creates an AOF without a base. Leaves for the state
 *       that describes the result.
 *   <li>{@code RENEWING}: {@code AofCreator} replaces the AOF by a base from memory. Leaves for the
 *       state that describes the result.
 *   <li>{@code SWITCHING}: {@code DatasetSwitch} replaces the AOF and the dataset: a full sync or a
 *       rollback. Leaves for the state that describes the result.
 *   <li>{@code DELETING}: {@code AofCreator} deletes an AOF for replicas only, in any state that is
 *       not a change, because a full sync of this server needs the space. Leaves for {@code OFF}.
 * </ul>
 */
@NullMarked
package dev.millrace.engine.persistence.lifecycle;

import org.jspecify.annotations.NullMarked;
