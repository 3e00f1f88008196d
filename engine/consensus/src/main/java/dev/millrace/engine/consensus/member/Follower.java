package dev.millrace.engine.consensus.member;

import org.jspecify.annotations.Nullable;

/**
 * One connection by which a node follows this one, and what it has acknowledged there. After the
 * connection has closed, the values stay as they were.
 */
public interface Follower {
  /** The name it has as long as it has its AOF. */
  String node();

  /** Where clients and other nodes reach it. */
  String address();

  /** How it opened the link; null for a node of a release that sends no such message. */
  Message.@Nullable Hello hello();

  /** Up to where it has applied our stream. */
  long applied();

  /** Up to where it has fsynced our stream; -1 when it does not say. */
  long durable();
}
