package dev.millrace.engine.consensus.member;

import dev.millrace.engine.config.ConsensusSettings.DismissSlow;
import dev.millrace.engine.consensus.group.Group;
import java.util.List;
import java.util.function.Consumer;

/** The server that a {@link Member} controls. No method blocks. */
public interface Host {
  /** Reads a monotonic clock, in nanoseconds. The clock starts near 0. */
  long nanos();

  /** Reads the wall clock, on which no guarantee may depend. */
  long wallMillis();

  /** Calls {@link Member#tick} within a few milliseconds, besides the regular calls. */
  void tickSoon();

  /** Runs a task between executor loop iterations, after the given delay. */
  void after(long nanos, Runnable task);

  /** The end offset of the replication stream. */
  long end();

  /**
   * The offset up to which the AOF is fsynced. Returns -1 if there is no usable AOF, for example
   * while the AOF is still being created.
   */
  long durable();

  /**
   * The offset up to which the AOF is written. Unlike {@link #durable}, it moves within a value.
   */
  long written();

  /** The offset up to which the leader's stream has arrived; -1 while the link is not up. */
  long received();

  /** The replication ID that was in effect when the newest bytes of the stream were written. */
  String replicationId();

  /**
   * Whether the local replication stream includes the given replication ID up to {@code offset}.
   */
  boolean contains(String replicationId, long offset);

  /**
   * Whether this node has keys or has ever applied a write. A dataset without keys may still have
   * functions, and be the only record that those keys were deleted.
   */
  boolean hasData();

  /** Whether any write has run or was loaded since this process started. */
  boolean hasWrites();

  /** Whether the dataset is complete and not being replaced, and replication is not stuck. */
  boolean mayBePromoted();

  /** Whether this node has stopped at a command of the leader that failed, or has skipped one. */
  boolean hasFailedCommand();

  /** Whether this node's disk is known to be full or to have failed. */
  boolean isDiskFailing();

  /** The value of {@code min-replicas-to-write}. */
  int minReplicas();

  /** The value of {@code consensus-dismiss-slow}. */
  DismissSlow dismissSlow();

  /** Whether {@code consensus-follower-reads} is enabled. */
  boolean servesFollowerReads();

  /** The profile that this node announces to others. */
  Profile profile();

  /** This node's address for clients and other nodes. */
  String address();

  /** Stops acting as a leader or follower. The replication stream then stops growing. */
  void awaitLeader();

  /** When data last arrived from a leader; 0 if never. */
  long lastHeard();

  /**
   * Starts replicating from this address. If that node rejects the {@code hello} handshake, {@link
   * Member#refused} is called and the connection is retried.
   */
  void follow(String address, Message.Hello hello);

  /** How long the leader has been silent; -1 while it is not connected. */
  long leaderIdleNanos();

  /** Whether the replication link is up and the dataset matches a prefix of the leader's stream. */
  boolean isLinkUp();

  /** Becomes a master. */
  void lead();

  /** Called once the leadership has begun, before any command runs. */
  void elected(Group group);

  /** Requests an ACK from the followers; returns the stream's end offset including that request. */
  long requestAcks();

  /** The connected followers, newest last. */
  List<Follower> followers();

  /** Whether {@code cluster-enabled} is set. */
  boolean isInCluster();

  /**
   * Whether the cluster topology shows the follower as this leader's replica, so that it could take
   * over the slots. Always true outside cluster mode.
   */
  boolean isInShard(Follower follower);

  /**
   * The slots that clients have read on this follower since the last call, encoded as one token.
   */
  String takeSlotsRead();

  /** Whether this leader owns all the given slots, encoded as by {@link #takeSlotsRead}. */
  boolean ownsSlots(String slots);

  /**
   * Asks the leader to confirm reads. Unlike {@link #send}, this uses a persistent connection, and
   * the request may stay pending until {@link #failReads}.
   */
  void confirmReads(String address, Message.Reads reads, Consumer<Verdict> then);

  /**
   * Fails the reads that await the leader's confirmation with the given error, and cancels the
   * pending {@link #confirmReads} request.
   */
  void failReads(String error);

  /** Sends a message to another node; {@code then} is called later, on this thread. */
  void send(String address, Message message, Consumer<Verdict> then);

  /**
   * Stops holding replies for a commit. A reply whose data is already committed is sent, and every
   * other reply becomes an UNCOMMITTED error.
   */
  void failHeldReplies();

  /** Closes the connections of clients, so that they ask the voters for the leader again. */
  void disconnectClients();

  /** Generates a new, unique node name. */
  String newName();

  /** Uses this identity from now on, and stores it for the next start. */
  void saveIdentity(NodeIdentity identity);

  /** Logs an event. */
  void info(String text);

  /** Logs something that an operator may have to act on. */
  void warn(String text);
}
