package dev.millrace.bench.replication;

import dev.millrace.bench.servers.PlainClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.stream.IntStream;

/**
 * The writes of one client and when each was acknowledged. Write {@code n} sets key {@code n %
 * keys} to a value that begins with {@code n}, so the keys show exactly which writes a crash lost.
 *
 * <p>Owned by: the client's thread until it ends, then the benchmark's main thread.
 */
final class NumberedWrites {
  /** The number of writes that are sent and acknowledged together. */
  static final int PIPELINE = 16;

  /** The length of the number at the start of each value. */
  static final int DIGITS = 12;

  private static final int READ_PIPELINE = 256;

  private final String keyPrefix;
  private final int keys;
  private final String padding;
  private final List<Long> acknowledgedNanos = new ArrayList<>();

  NumberedWrites(int client, int keys, int valueBytes) {
    this.keyPrefix = "key:" + client + ":";
    this.keys = keys;
    this.padding = ValueDraw.incompressible(valueBytes - DIGITS);
  }

  /** Sends the next pipeline and waits for its replies; an error reply is thrown. */
  void send(PlainClient client) throws IOException {
    long first = acknowledged();
    client.fill(PIPELINE, i -> command(first + i));
    acknowledge(System.nanoTime());
  }

  /** Records the time at which the server acknowledged one more pipeline. */
  void acknowledge(long nanos) {
    acknowledgedNanos.add(nanos);
  }

  private String command(long write) {
    String number = Long.toString(write);
    String value = "0".repeat(DIGITS - number.length()) + number + padding;
    return PlainClient.command("SET", keyPrefix + write % keys, value);
  }

  private long acknowledged() {
    return (long) acknowledgedNanos.size() * PIPELINE;
  }

  /** Returns the number of writes that were acknowledged at or after the given time. */
  long acknowledgedSince(long nanos) {
    return acknowledgedNanos.stream().filter(each -> each - nanos >= 0).count() * PIPELINE;
  }

  /**
   * Reads all keys from the server. For each key, returns the number of the write that set its
   * value, or -1 if the key is missing.
   */
  long[] stored(PlainClient client) throws IOException {
    long[] stored = new long[keys];
    for (int first = 0; first < keys; first += READ_PIPELINE) {
      List<String> requests =
          IntStream.range(first, Math.min(keys, first + READ_PIPELINE))
              .mapToObj(
                  key -> PlainClient.command("GETRANGE", keyPrefix + key, "0", "" + (DIGITS - 1)))
              .toList();
      int key = first;
      for (String number : client.pipeline(requests)) {
        stored[key++] = number.isEmpty() ? -1 : Long.parseLong(number);
      }
    }
    return stored;
  }

  /**
   * Finds the acknowledged writes that were lost, and summarizes their acknowledgement times. A
   * write was lost if its key holds the value of an earlier write, according to {@link #stored}.
   */
  LongSummaryStatistics lost(long[] stored) {
    LongSummaryStatistics lost = new LongSummaryStatistics();
    for (long write = 0; write < acknowledged(); write++) {
      if (write > stored[(int) (write % keys)]) {
        lost.accept(acknowledgedNanos.get((int) (write / PIPELINE)));
      }
    }
    return lost;
  }
}
