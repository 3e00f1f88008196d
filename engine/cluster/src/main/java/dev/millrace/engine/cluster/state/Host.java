package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.cluster.wire.Body;
import org.jspecify.annotations.Nullable;

/** What the cluster has from the server that is its node, and asks of it. */
public interface Host {
  /** How far this server has its stream. */
  long offset();

  /** How many replicas have acknowledged this offset of the replication stream. */
  long replicasAt(long offset);

  /** For how long a replica has heard nothing from its master, in milliseconds. */
  long silenceOfMaster();

  /** The age of this replica's data in milliseconds; negative if it is unknown or not to count. */
  long ageOfData();

  /** Why a planned failover should not hand over to this replica now; null if it may. */
  @Nullable String handoverObstacle();

  /** Whether this replica's offset describes its dataset, and it could serve all of that. */
  boolean mayBePromoted();

  /** Whether this replica is connected to its current master and applies its stream. */
  boolean isLinkUp();

  /** Whether it follows a master. */
  boolean isFollowing();

  /** Follows a master from now on. */
  void follow(Address master);

  /** Is a master from now on. */
  void promote();

  /** How many keys it has. */
  long keys();

  /** How many of them are in a slot; copies that are not whole yet are none. */
  long keys(int slot);

  /**
   * A slot belongs to another master by now. Its keys here are no more than copies, and go when
   * nobody can need them.
   */
  void drop(int slot);

  /** Deletes at once what copies of a slot's keys there are: others come in their place. */
  void forgetCopies(int slot);

  /** Deletes all keys. */
  void flush();

  /** Holds all writes back, or lets them run again. */
  void holdWrites(boolean held);

  /** Another shard has a slot from now on, or none has it: who listens to its channels is told. */
  void leftShard(int slot);

  /** Has those hear a message who listen here. */
  void deliver(Body.Message message, boolean toShard);
}
