package dev.millrace.engine.part;

import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.pipeline.SlotCheck;
import dev.millrace.engine.pubsub.MessageRoute;

/** The server's membership in a sharded cluster. */
public interface Membership {
  /** Checks whether this node serves a command's keys. */
  SlotCheck slots();

  /** Routes Pub/Sub messages to subscribers on other nodes. */
  MessageRoute messages();

  /**
   * Returns the handler, by full name, for a CLUSTER subcommand, READONLY, READWRITE, ASKING or a
   * cluster-related DEBUG subcommand.
   */
  CommandHandler handler(String command);

  /** The interface through which consensus sets this node's role in its shard. */
  ShardRole shardRole();

  /** Keeps this node reachable for the others while a script is busy. Executor thread. */
  void serveDuringScript();

  /** Hands this master's slots to a replica before a shutdown, and waits. Not on the executor. */
  void failOverBeforeShutdown() throws InterruptedException;

  /** The number of cluster bus connections. */
  int connections();

  /** The memory used by the cluster bus connections. */
  long connectionBytes();
}
