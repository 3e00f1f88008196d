package dev.millrace.engine.consensus;

import dev.millrace.engine.consensus.member.Operation;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.RespError;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A client that reads and writes a few keys on any responsive node, and records the history of its
 * operations.
 *
 * <p>Owned by: its own thread; other threads may read the history after it has finished.
 */
final class RecordingClient implements Runnable {
  private static final int KEYS = 2;
  private static final int PAUSE_MILLIS = 10;

  private final LiveGroup group;
  private final int number;
  private final SplittableRandom random;
  private final Map<String, List<Operation>> history = new HashMap<>();
  private final AtomicInteger completed = new AtomicInteger();
  private volatile boolean stopped;
  private int written;
  private int target;
  private @Nullable RespClient client;

  RecordingClient(LiveGroup group, int number, long seed) {
    this.group = group;
    this.number = number;
    this.random = new SplittableRandom(seed + number);
    this.target = number % group.size();
  }

  void stop() {
    stopped = true;
  }

  /** The number of operations that have succeeded so far. Thread-safe. */
  int completed() {
    return completed.get();
  }

  Map<String, List<Operation>> history() {
    return history;
  }

  @Override
  public void run() {
    while (!stopped) {
      runOperation();
      try {
        Thread.sleep(random.nextInt(PAUSE_MILLIS));
      } catch (InterruptedException e) {
        break;
      }
    }
    disconnect();
  }

  private void runOperation() {
    String key = "k" + random.nextInt(KEYS);
    written++;
    String value = random.nextInt(5) < 2 ? number + "-" + written : null;
    long invoked = System.nanoTime();
    long returned = Long.MAX_VALUE;
    String read = null;
    boolean mayBeDone = false;
    try {
      RespClient to = client;
      if (to == null) {
        to = LiveGroup.connectWithTimeout(group.node(target).port());
        client = to;
      }
      mayBeDone = true;
      Object reply = value == null ? to.call("GET", key) : to.call("SET", key, value);
      if (reply instanceof RespError error) {
        mayBeDone = error.text().startsWith("UNCOMMITTED");
        switchNode();
      } else {
        returned = System.nanoTime();
        completed.incrementAndGet();
        read = value == null && reply != null ? RespClient.render(reply) : null;
      }
    } catch (IOException | UncheckedIOException e) {
      switchNode();
    }
    if (returned != Long.MAX_VALUE || (mayBeDone && value != null)) {
      history
          .computeIfAbsent(key, _ -> new ArrayList<>())
          .add(new Operation(invoked, returned, value, read));
    }
  }

  private void switchNode() {
    disconnect();
    target = random.nextInt(group.size());
  }

  private void disconnect() {
    RespClient current = client;
    client = null;
    if (current != null) {
      current.close();
    }
  }
}
