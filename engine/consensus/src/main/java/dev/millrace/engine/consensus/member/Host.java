package dev.millrace.engine.consensus.member;

import java.util.List;
import java.util.function.Consumer;

/** The server that a {@link Member} controls. Nothing here waits. */
public interface Host {
  /** A monotonic time, in nanoseconds from about 0. */
  long nanos();

  /** Calls {@link Member#tick} within a few milliseconds, besides the regular calls. */
  void tickSoon();

  /** Runs a task between two rounds, after that time. */
  void after(long nanos, Runnable task);

  /** Where its replication stream ends. */
  long end();

  /** Up to where the stream is fsynced; -1 while a restart would not find it. */
  long durable();

  /** The replication ID under which the end of the stream was written. */
  String replicationId();

  /** Whether a stream that ends at {@code offset} under that ID is a prefix of this one. */
  boolean contains(String replicationId, long offset);

  /** Whether there are keys. */
  boolean hasKeys();

  /** Whether the dataset is complete, is not being replaced, and the node is not stuck. */
  boolean mayBePromoted();

  /** Whether it has stopped at a command of the stream that it cannot execute. */
  boolean isStuck();

  /** Whether its disk is known to be full or to have failed. */
  boolean isDiskLost();

  /** {@code min-replicas-to-write}. */
  int copiesWanted();

  /** {@code consensus-follower-reads}. */
  boolean servesFollowerReads();

  /** What other nodes should know about this one. */
  Profile profile();

  /** Where clients and other nodes reach it. */
  String address();

  /** Follows no leader from now on, and adds nothing to the stream. */
  void await();

  /** When it last received anything of a leader's stream; 0 for never. */
  long lastHeard();

  /**
   * Follows the node at this address if that accepts {@code hello}; otherwise {@link
   * Member#refused} is called, and the link tries again.
   */
  void follow(String address, Message.Hello hello);

  /** How long the leader has been silent; -1 while it is not connected. */
  long silence();

  /** Whether its dataset is a prefix of the followed leader's stream, which is flowing. */
  boolean isLinkUp();

  /** Becomes a master. */
  void lead();

  /** Asks the followers for an ACK; returns where the stream ends with that request. */
  long askFollowers();

  /** The nodes that follow its stream, the newest connection last. */
  List<Follower> followers();

  /** {@code cluster-enabled}. */
  boolean isInCluster();

  /** Whether a follower could serve this leader's slots; always true outside a cluster. */
  boolean isInShard(Follower follower);

  /** The slots that clients have read on this follower since the last call, as one word. */
  String takeSlotsRead();

  /** Whether this leader owns these slots of {@link #takeSlotsRead}. */
  boolean ownsSlots(String slots);

  /** As {@link #send}, by a connection that stays open. It may wait until {@link #giveUpReads}. */
  void confirmReads(String address, Message.Reads reads, Consumer<Verdict> then);

  /** Fails the held replies with this error, and abandons the open {@link #confirmReads}. */
  void giveUpReads(String error);

  /** Sends a message to another node; {@code then} is called later, on this thread. */
  void send(String address, Message message, Consumer<Verdict> then);

  /** Sends the held replies that are committed, and fails the others with UNCOMMITTED. */
  void giveUpReplies();

  /** Closes the connections of clients, so that they ask the voters for the leader again. */
  void disconnectClients();

  /** A node name that was never used. */
  String newName();

  /** Uses this identity from now on, and stores it for the next start. */
  void keep(NodeIdentity identity);

  /** Logs an event. */
  void note(String text);

  /** Logs something that an operator may have to act on. */
  void warn(String text);
}
