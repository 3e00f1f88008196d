package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.cluster.wire.Profile;

/** The current values of the cluster directives. Most methods are named after their directive. */
public interface Settings {
  /** How long a node may be silent, in milliseconds. */
  long nodeTimeout();

  /** How long gossip about a node is ignored after CLUSTER FORGET, in seconds. */
  long blacklistTtl();

  /** The maximum age of a replica's data for a failover, in node timeouts; 0 disables the check. */
  long replicaValidityFactor();

  /**
   * A replica may migrate to another master only if its current master keeps at least this many
   * replicas.
   */
  long migrationBarrier();

  boolean allowReplicaMigration();

  /** Whether readers follow this node's change stream, which ends if it joins another shard. */
  boolean hasChangeStream();

  boolean replicaNoFailover();

  boolean requireFullCoverage();

  /** The limit on bytes queued for one node; 0 means unlimited. */
  long linkSendbufLimit();

  /** The interval at which a master pings its replicas, in milliseconds. */
  long replicaPingPeriod();

  /** The announced address. If its IP is empty, peers use the connection's source address. */
  Address announced();

  /** The names and client addresses that this node announces. */
  Profile profile();

  /** Whether the cluster bus uses TLS ({@code tls-cluster}). */
  boolean busUsesTls();

  /** A hard limit on bytes queued for one node, regardless of {@link #linkSendbufLimit}. */
  long queuedBytesMax();
}
