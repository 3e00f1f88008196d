package dev.millrace.engine.replication;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.pubsub.MessageRoute;
import dev.millrace.engine.replication.resync.ReplicaLinks;
import dev.millrace.engine.replication.role.PromotedStandby;

/**
 * Propagates Pub/Sub messages in the replication stream, because replicas have their own
 * subscribers. The messages therefore also reach the AOF (law L1), where replay skips them.
 *
 * <p>Nothing is propagated until the first replica connects. This matters when an old master
 * restarts after a failover, and Sentinels publish messages on it. If the old master propagated
 * those messages, its replication stream would diverge from the new master's.
 *
 * <p>Owned by: executor thread.
 */
record MessagesInStream(ReplicaLinks replication, PromotedStandby standby) implements MessageRoute {
  @Override
  public void forward(Call call, boolean toShard) {
    standby.published(call);
    if (replication.replicas().anyEverAttached()) {
      call.propagateAnyway();
    }
  }
}
