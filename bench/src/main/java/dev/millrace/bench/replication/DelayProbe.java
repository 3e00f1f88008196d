package dev.millrace.bench.replication;

import dev.millrace.bench.load.Measured;
import dev.millrace.bench.servers.ClusterNodes;
import dev.millrace.bench.servers.MeasuredServer;
import dev.millrace.bench.servers.PlainClient;
import java.io.IOException;
import org.HdrHistogram.Histogram;

/**
 * Sends single writes to a master, and observes when its replica has them.
 *
 * <p>Owned by: the benchmark's main thread.
 */
final class DelayProbe implements AutoCloseable {
  private static final long PAUSE_MILLIS = 5;

  private final PlainClient writer;
  private final PlainClient subscriber;
  private final PlainClient reader;
  private long number;

  /** Microseconds from sending a write, and the percentage of reads that missed theirs. */
  record Result(Histogram replied, Histogram visible, Histogram waited, double missedPercent) {}

  DelayProbe(PlainClient writer, MeasuredServer replica) throws IOException {
    this.writer = writer;
    subscriber = new PlainClient(replica.port());
    reader = new PlainClient(replica.port());
    if (ClusterNodes.isNode(replica)) {
      reader.call("READONLY");
    }
    subscriber.call("CONFIG SET notify-keyspace-events El");
    subscriber.run(PlainClient.command("SUBSCRIBE", "__keyevent@0__:rpush"));
  }

  /** Repeats the three kinds of probe for the given time, and at least once. */
  Result run(long nanos) throws IOException, InterruptedException {
    Histogram replied = Measured.newHistogram();
    Histogram visible = Measured.newHistogram();
    Histogram waited = Measured.newHistogram();
    int missed = 0;
    long end = System.nanoTime() + nanos;
    do {
      long start = pause();
      writer.call("RPUSH list x");
      replied.recordValue(microsSince(start));
      subscriber.receive();
      visible.recordValue(microsSince(start));

      start = pause();
      writer.call("SET own 0");
      writer.call("WAIT 1 0");
      waited.recordValue(microsSince(start));

      pause();
      String value = Long.toString(++number);
      writer.call("SET own " + value);
      missed += reader.call("GET own").equals(value) ? 0 : 1;
    } while (System.nanoTime() < end);
    return new Result(replied, visible, waited, 100.0 * missed / (double) replied.getTotalCount());
  }

  /** Lets the servers finish the previous probe, and returns the time. */
  private static long pause() throws InterruptedException {
    Thread.sleep(PAUSE_MILLIS);
    return System.nanoTime();
  }

  private static long microsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1000;
  }

  @Override
  public void close() throws IOException {
    try (subscriber) {
      reader.close();
    }
  }
}
