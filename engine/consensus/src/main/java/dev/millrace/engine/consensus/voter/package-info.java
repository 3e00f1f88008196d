/**
 * The voter, which replicates the state of all groups with Apache Ratis. It serves that state to
 * nodes, and to clients through the Sentinel protocol. Start with {@link
 * dev.millrace.engine.consensus.voter.VoterPlugin}.
 */
@NullMarked
package dev.millrace.engine.consensus.voter;

import org.jspecify.annotations.NullMarked;
