package dev.millrace.engine.replication;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.pubsub.MessageRoute;

/**
 * Propagates Pub/Sub messages in the replication stream, because replicas have their own
 * subscribers. The messages therefore also reach the AOF (law L1), where replay skips them.
 *
 * <p>Nothing is propagated until a replica has connected. This protects a former master that
 * restarts after a failover. Sentinels publish messages on that server, and appending them would
 * make its stream diverge from the new master's.
 *
 * <p>Owned by: executor thread.
 */
record MessagesInStream(Replication replication) implements MessageRoute {
  @Override
  public void forward(Call call, boolean toShard) {
    if (replication.replicas().anyEverAttached()) {
      call.propagateAnyway();
    }
  }
}
