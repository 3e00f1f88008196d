package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.sentinel.watch.World.Level;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The last events, for SENTINEL EVENTS and the status page.
 *
 * <p>Owned by: the Sentinel's thread.
 */
public final class RecentEvents {
  static final int EVENTS_MAX = 100;

  private final Deque<Reply> newestFirst = new ArrayDeque<>();

  /** Records an event, unless it is below the default log level. */
  public void add(long unixMillis, Level level, String type, String text) {
    // The status page may have no password, and +set shows the secret name of a renamed command.
    if (level.compareTo(Level.NOTICE) < 0 || type.equals("+set")) {
      return;
    }
    if (newestFirst.size() == EVENTS_MAX) {
      newestFirst.removeLast();
    }
    Map<String, Reply> fields = new LinkedHashMap<>();
    fields.put("time-ms", new Reply.Number(unixMillis));
    fields.put("type", new Reply.Text(type));
    fields.put("text", new Reply.Text(text));
    newestFirst.addFirst(new Reply.Fields(fields));
  }

  /** The reply to SENTINEL EVENTS. */
  public Reply answer() {
    return new Reply.Items(List.copyOf(newestFirst));
  }
}
