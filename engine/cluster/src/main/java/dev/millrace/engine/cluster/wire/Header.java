package dev.millrace.engine.cluster.wire;

import java.util.BitSet;
import java.util.Set;

/**
 * The packet header, which describes the sender.
 *
 * @param sender its ID
 * @param master its master's ID; empty for a master
 * @param flags its node flags
 * @param address its address; an empty IP means the packet's source address
 * @param currentEpoch the greatest epoch that it has seen
 * @param configEpoch its config epoch, or its master's
 * @param offset its replication offset
 * @param slots its slots, or its master's
 * @param ok whether its cluster state is ok
 * @param paused whether it has paused writes for a manual failover
 * @param forced whether it requests votes although its master is up
 * @param hidden whether it is a replica that must not be offered to clients
 */
public record Header(
    String sender,
    String master,
    Set<NodeFlag> flags,
    Address address,
    long currentEpoch,
    long configEpoch,
    long offset,
    BitSet slots,
    boolean ok,
    boolean paused,
    boolean forced,
    boolean hidden) {}
