package dev.millrace.engine.replication;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.pubsub.MessageRoute;

/**
 * Propagates Pub/Sub messages in the replication stream, because replicas have their own
 * subscribers. By L1 they also reach the AOF, where replay skips them. Nothing is propagated until
 * a replica has connected since startup: Sentinels publish messages to a restarted former master,
 * and these must not make its stream diverge from its successor's.
 *
 * <p>Owned by: executor thread.
 */
record MessagesInStream(Replication replication) implements MessageRoute {
  @Override
  public void passOn(Call call, boolean toShard) {
    if (replication.replicas().haveComeBefore()) {
      call.propagateAnyway();
    }
  }
}
