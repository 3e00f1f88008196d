/**
 * Synchronous replication with leader election. The voters elect the leader, and a write is
 * acknowledged only after every electable node has fsynced it.
 *
 * <p>Start with {@link dev.millrace.engine.consensus.member.Member}, which makes all decisions;
 * {@link dev.millrace.engine.consensus.ConsensusPlugin} connects it to a server.
 */
@NullMarked
package dev.millrace.engine.consensus;

import org.jspecify.annotations.NullMarked;
