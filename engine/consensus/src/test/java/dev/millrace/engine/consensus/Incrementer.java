package dev.millrace.engine.consensus;

import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.RespError;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A client that increments a counter with {@code MILLRACE ONCE}. If a command is not acknowledged,
 * the client retries it on one node after another until it finds the leader.
 *
 * <p>Owned by: its own thread; other threads may call {@link #retries} after it has finished.
 */
final class Incrementer implements Runnable {
  private static final int PAUSE_MILLIS = 20;

  private final LiveGroup group;
  private final int increments;
  private int target;
  private int retries;
  private @Nullable RespClient client;

  Incrementer(LiveGroup group, int increments) {
    this.group = group;
    this.increments = increments;
  }

  int retries() {
    return retries;
  }

  @Override
  public void run() {
    String session = callWithRetry("MILLRACE", "SESSION");
    for (int i = 1; i <= increments; i++) {
      String _ = callWithRetry("MILLRACE", "ONCE", session, i, "INCR", "n");
    }
    disconnect();
  }

  private String callWithRetry(Object... command) {
    while (true) {
      try {
        RespClient to = client;
        if (to == null) {
          to = LiveGroup.connectWithTimeout(group.node(target).port());
          client = to;
        }
        Object reply = to.call(command);
        if (!(reply instanceof RespError)) {
          return RespClient.render(reply);
        }
      } catch (IOException | UncheckedIOException e) {
        // The outcome is unknown, so retry.
      }
      retries++;
      disconnect();
      target = (target + 1) % group.size();
      pause();
    }
  }

  private static void pause() {
    try {
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private void disconnect() {
    RespClient current = client;
    client = null;
    if (current != null) {
      current.close();
    }
  }
}
