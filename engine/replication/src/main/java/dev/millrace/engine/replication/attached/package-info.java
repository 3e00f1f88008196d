/**
 * The replicas that are connected. {@code Replicas} holds a {@code Replica} for each, with its
 * handshake ({@code ReplicaOptions}) and its acknowledgements, which {@code WriteWaits} and {@code
 * MinReplicas} count. Its {@code ReplicaSender} sends the stream from the backlog or the AOF, and
 * {@code Feeder} wakes the senders.
 */
@NullMarked
package dev.millrace.engine.replication.attached;

import org.jspecify.annotations.NullMarked;
