package dev.millrace.engine.pubsub;

import dev.millrace.engine.command.Call;

/**
 * Forwards messages to subscribers on other servers.
 *
 * <p>Runs on: executor thread.
 */
@FunctionalInterface
public interface MessageRoute {
  /**
   * Forwards the message of a PUBLISH or SPUBLISH.
   *
   * @param toShard whether the channel is a shard channel
   */
  void forward(Call call, boolean toShard);
}
