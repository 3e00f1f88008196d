package dev.millrace.engine.plugin;

import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.command.SentKeys;
import dev.millrace.engine.pipeline.SlotCheck;
import dev.millrace.engine.pubsub.MessageRoute;

/** The server's membership in a sharded cluster. */
public interface Membership {
  /** Checks whether this node serves a command's keys. */
  SlotCheck slots();

  /** The keys that MIGRATE has sent without a committed result. Call only once the server runs. */
  SentKeys sentKeys();

  /** Routes Pub/Sub messages to subscribers on other nodes. */
  MessageRoute messages();

  /**
   * Looks up a cluster command's handler by full name. Covers the CLUSTER subcommands, READONLY,
   * READWRITE, ASKING and the cluster-related DEBUG subcommands.
   */
  CommandHandler handler(String command);

  /** The interface through which consensus sets this node's role in its shard. */
  ShardRole shardRole();

  /**
   * Keeps this node responsive to other cluster nodes during a slow script. Runs on the executor
   * thread.
   */
  void serveDuringScript();

  /**
   * Fails over to a replica before this master shuts down, and waits for the result. Must not be
   * called on the executor thread.
   */
  void failOverBeforeShutdown() throws InterruptedException;

  /** The number of cluster bus connections. */
  int connections();

  /** The memory used by the cluster bus connections. */
  long connectionBytes();
}
