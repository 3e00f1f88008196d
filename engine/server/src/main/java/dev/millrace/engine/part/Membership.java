package dev.millrace.engine.part;

import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.pipeline.SlotCheck;
import dev.millrace.engine.pubsub.MessageRoute;

/** The server's place in a cluster, where each server has some of the keys. */
public interface Membership {
  /** Who knows which keys are here. */
  SlotCheck slots();

  /** How messages reach those who listen at the other servers. */
  MessageRoute messages();

  /**
   * The work of CLUSTER's subcommands, READONLY, READWRITE and ASKING, by their full names, and of
   * DEBUG where it is about other nodes.
   */
  CommandHandler handler(String command);

  /** How consensus sets this node's role in its shard. */
  ShardRole shardRole();

  /** Keeps this node reachable for the others while a script is busy. Executor thread. */
  void serveDuringScript();

  /** Hands this master's slots to a replica before a shutdown, and waits. Not on the executor. */
  void failOverBeforeShutdown() throws InterruptedException;

  /** How many connections there are with the other servers. */
  int connections();

  /** Bytes that those connections keep. */
  long connectionBytes();
}
