/**
 * A deterministic simulation that runs real servers on one thread, in virtual time, driven by one
 * seed. The entry point is {@link dev.millrace.engine.simulation.machine.World}.
 *
 * <p>Everything here is owned by the scheduler's thread, so nothing needs a lock.
 *
 * <p>Every server of every such world is under an {@code Audit}, whatever the scenario:
 *
 * <ul>
 *   <li><b>All is given back:</b> at the end, and before a last shutdown, the running server loses
 *       all connections. Within 30 s it must have no socket, client, request batch, reply buffer,
 *       pin, hold, block reference or open file, except what its AOF, its locks and a delayed
 *       replica's reader need.
 *   <li><b>No peer is remembered:</b> at that point, no collection that is reachable from the
 *       server contains a client, connection, replica or transfer ({@code DepartedPeers}).
 *   <li><b>A stop leaves nothing:</b> no socket, open file or mapped memory, as an embedded server
 *       requires. A Sentinel, a voter and a slow or hung disk are excused.
 *   <li><b>No false timeout:</b> whenever {@code repl-timeout} ends a link or {@code timeout}
 *       closes a client, its socket has moved no byte for that long.
 *   <li><b>Expiry is not late:</b> once a second, against the stored entries: a master that may
 *       delete keeps no expired key or hash field for 3 s, plus 1 s for each 240 TTLs.
 * </ul>
 *
 * <p>The model tests of the backlog and the AOF also end by checking that no block, pin or open
 * file is left.
 */
package dev.millrace.engine.simulation.machine;
