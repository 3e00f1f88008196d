/**
 * Slot moves between shards with voters, in the simulation: real nodes, and the voters' register in
 * place of Ratis. Start with {@code SlotMovesTest}.
 *
 * <p>{@code SlotMovesTest} runs two or three shards with voters, of which one may be empty, and
 * moves a slot there and back: key by key, in either order of {@code SETSLOT NODE}, or by an
 * import. Clients write, delete and read through any node. Each move has one to three incidents, in
 * either shard. An incident is a cut at one step and a blow at the same or a later step, and each
 * begins a drawn number of messages into its step. They are drawn from:
 *
 * <ul>
 *   <li><b>Cuts:</b> the leader, its followers or both from the cluster bus; the leader from its
 *       followers, the voters, both, or everything. The held packets arrive later, stale. The
 *       voters may also lose replies and decide proposals late.
 *   <li><b>Blows:</b> a leader that is killed, loses power, freezes, or wakes without the voters; a
 *       planned takeover; a killed follower; a crash of the whole shard after a rewrite.
 * </ul>
 *
 * <p>The test checks the four rules (see "One slot move, with voters" in ARCHITECTURE.md). Each
 * write returns the key's previous value, which must be one that the model allows. After the
 * faults, all nodes must agree and every key must be reachable before the operator closes a slot.
 * At the end each node must have exactly its shard's keys.
 *
 * <p>{@code SlotStoriesTest} plays chosen orders of events, a forced takeover, {@code CLUSTER
 * RESET} and a master without voters.
 */
@NullMarked
package dev.millrace.engine.consensus.slots;

import org.jspecify.annotations.NullMarked;
