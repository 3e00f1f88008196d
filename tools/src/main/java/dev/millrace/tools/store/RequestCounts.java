package dev.millrace.tools.store;

import java.util.EnumMap;
import java.util.Map;

/**
 * How many requests went to a store, retries included, and how many of them failed. Thread-safe.
 */
public final class RequestCounts {
  /** The kinds of requests. */
  public enum Operation {
    GET,
    PUT,
    LIST,
    DELETE
  }

  private final Map<Operation, Long> sent = new EnumMap<>(Operation.class);
  private final Map<Operation, Long> failed = new EnumMap<>(Operation.class);
  private long lastUploadMillis;

  /** Returns the time of the last successful write in Unix milliseconds, or 0 if there was none. */
  public synchronized long lastUploadMillis() {
    return lastUploadMillis;
  }

  /** Returns the number of requests sent for this operation. */
  public synchronized long sent(Operation operation) {
    return sent.getOrDefault(operation, 0L);
  }

  /** The number of failed requests, not counting missing objects or failed preconditions. */
  public synchronized long failed(Operation operation) {
    return failed.getOrDefault(operation, 0L);
  }

  synchronized void countSent(Operation operation) {
    sent.merge(operation, 1L, Long::sum);
  }

  synchronized void countFailed(Operation operation) {
    failed.merge(operation, 1L, Long::sum);
  }

  synchronized void uploadedAt(long millis) {
    lastUploadMillis = millis;
  }
}
