package dev.millrace.engine.consensus;

import dev.millrace.engine.protocol.ReplyWriter;
import java.util.ArrayDeque;

/**
 * The last changes of role and membership that this node has logged, with their reasons.
 *
 * <p>Owned by: executor thread.
 */
final class RecentChanges {
  private static final int CHANGES_MAX = 16;

  private record Change(long millis, String text) {}

  private final ArrayDeque<Change> changes = new ArrayDeque<>();

  void add(long millis, String text) {
    changes.addFirst(new Change(millis, text));
    if (changes.size() > CHANGES_MAX) {
      changes.removeLast();
    }
  }

  /** Writes the reply to MILLRACE CONSENSUS CHANGES, newest first. */
  void write(ReplyWriter reply) {
    reply.array(changes.size());
    for (Change change : changes) {
      reply.map(2);
      reply.bulk("time-ms");
      reply.integer(change.millis);
      reply.bulk("text");
      reply.bulk(change.text);
    }
  }
}
