package dev.millrace.engine.consensus.member;

import java.util.List;

/** The server that a member is. Nothing here waits. */
public interface Host {
  /** A time that only goes forward, in nanoseconds from about 0. */
  long nanos();

  /** Where its stream ends. */
  long end();

  /** Up to where that is on its disk; -1 while a start would not find it. */
  long durable();

  /** Whether there are keys. */
  boolean hasKeys();

  /** Whether the dataset is all that its stream makes, and none is being loaded in its place. */
  boolean isWhole();

  /** Whether its disk is known to take nothing: it is full, or has failed. */
  boolean isDiskLost();

  /** Where clients and other nodes reach it. */
  String address();

  /** Follows nobody from now on, and adds nothing to the stream. */
  void await();

  /** When a leader was last told how far this node is, or asked to go on from there; 0: never. */
  long lastTold();

  /** Follows the node at this address. */
  void follow(String address);

  /** How long the node that is followed has been silent; -1 while it is not connected. */
  long silence();

  /** Becomes a master. */
  void lead();

  /** Asks those that follow how far they are; returns up to where the stream goes with that. */
  long askFollowers();

  /** The nodes that follow its stream, the newest connection last. */
  List<Follower> followers();

  /**
   * Answers an error in the place of every reply that waits, for nobody knows what becomes of it.
   */
  void giveUpReplies();

  /** Keeps this identity for the next start. */
  void keep(NodeIdentity identity);

  /** Something that whoever looks after the server should know. */
  void note(String text);
}
