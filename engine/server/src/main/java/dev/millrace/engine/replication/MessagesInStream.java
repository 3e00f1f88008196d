package dev.millrace.engine.replication;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.pubsub.MessageRoute;

/**
 * Messages are part of the replication stream, for replicas have listeners of their own; by law L1
 * they are so on disk too, where a replay passes over them. While no replica has come since the
 * start they are not: an old master that comes back is told by Sentinels, in messages, that it is
 * one no more, and its stream is to stay the one its new master had from it.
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
