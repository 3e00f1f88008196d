package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.cluster.wire.Profile;

/** The directives that a node goes by, as they are now; each is named as its directive. */
public interface Settings {
  /** How long a node may be silent, in milliseconds. */
  long nodeTimeout();

  /** For how many seconds a forgotten node is not added again from gossip. */
  long blacklistTtl();

  /** A replica's data may be older than its master's failure by so many timeouts; 0 for any. */
  long replicaValidityFactor();

  /** So many replicas stay with a master when one goes to another. */
  long migrationBarrier();

  boolean allowReplicaMigration();

  boolean replicaNoFailover();

  boolean requireFullCoverage();

  /** How many bytes may wait for one node; 0 for any number. */
  long linkSendbufLimit();

  /** How often a master sends something to its replicas, in milliseconds. */
  long replicaPingPeriod();

  /** Where others are to reach this node; without an IP where they see it. */
  Address announced();

  /** The names and client addresses that this node announces. */
  Profile profile();

  /** {@code tls-cluster}. */
  boolean busUsesTls();

  /** How many bytes may wait for one node whatever {@link #linkSendbufLimit} says. */
  long queuedBytesMax();
}
