package dev.millrace.engine.cluster.wire;

import java.util.Set;

/**
 * A gossip entry about one node.
 *
 * @param node its ID
 * @param pingSentSeconds when its pending PING was sent; 0 if there is none
 * @param pongReceivedSeconds when it last replied
 */
public record Gossip(
    String node,
    long pingSentSeconds,
    long pongReceivedSeconds,
    Address address,
    Set<NodeFlag> flags) {}
