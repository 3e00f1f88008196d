package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Markdown;
import dev.millrace.bench.load.Load;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Option;

/** A load at a low rate, as a server has it before its first peak or outage. */
final class CalmLoad {
  /** A peer has no JIT compiler, so it gains nothing from more time. */
  private static final int PEER_SECONDS_MAX = 3;

  @Option(
      names = "--calm-seconds",
      description =
          "Begin with the load at a low rate; a peer for at most " + PEER_SECONDS_MAX + " s.")
  private int seconds;

  @Option(names = "--calm-rate", description = "Its operations per second.")
  private int perSecond = 1000;

  int seconds() {
    return seconds;
  }

  int peerSeconds() {
    return Math.min(seconds, PEER_SECONDS_MAX);
  }

  /** Sends one batch at a time, each when the rate allows it. */
  void run(Load writer, int forSeconds) throws IOException, InterruptedException {
    long start = System.nanoTime();
    long end = start + TimeUnit.SECONDS.toNanos(forSeconds);
    long operations = 0;
    while (end - System.nanoTime() > 0) {
      operations += writer.run(Long.MAX_VALUE, 1).requests();
      long due = start + TimeUnit.SECONDS.toNanos(operations) / perSecond;
      long now = System.nanoTime();
      TimeUnit.NANOSECONDS.sleep(Math.min(due - now, end - now));
    }
  }

  String describe() {
    return Markdown.format(
        "%d s at %,d operations/s (the peers: %d s)", seconds, perSecond, peerSeconds());
  }
}
