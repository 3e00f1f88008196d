package dev.millrace.engine.cluster.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.RespError;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * A client that detects lost and duplicated writes. It increments counters, appends each result to
 * a list, and follows redirects.
 *
 * <p>Owned by: its own thread; the test reads its state after {@link #stopAndVerify}.
 */
final class Writer {
  private static final int KEYS = 20;
  private static final long PAUSE_NANOS = 200_000;

  private final int[] ports;
  private final String name;
  private final long[] counts = new long[KEYS];
  private final Thread thread;
  private @Nullable RespClient client;
  private int at;
  private volatile boolean done;
  private volatile @Nullable RuntimeException failure;

  /**
   * Starts writing to the server at the first port. After each MOVED reply, the writer tries the
   * next port.
   */
  Writer(String name, int... ports) {
    this.name = name;
    this.ports = ports;
    this.thread = Thread.ofPlatform().name(name).start(this::run);
  }

  private void run() {
    try {
      for (int i = 0; !done; i++) {
        int key = i % KEYS;
        Object count = write("INCR", name + ":n:" + key);
        assertThat(count).isEqualTo(++counts[key]);
        write("RPUSH", name + ":l:" + key, counts[key]);
        LockSupport.parkNanos(PAUSE_NANOS);
      }
    } catch (RuntimeException | AssertionError e) {
      failure = new IllegalStateException(name + " has failed", e);
    }
    close();
  }

  private void close() {
    if (client != null) {
      client.close();
      client = null;
    }
  }

  private Object write(Object... command) {
    while (true) {
      if (client == null) {
        client = RespClient.connect(ports[at]);
      }
      Object reply = client.call(command);
      if (reply instanceof RespError error && error.text().startsWith("MOVED")) {
        close();
        at = (at + 1) % ports.length;
      } else if (reply instanceof Long) {
        return reply;
      } else {
        throw new IllegalStateException(RespClient.render(reply));
      }
    }
  }

  /**
   * Stops the writer and asserts that the cluster has every acknowledged write exactly once and in
   * order.
   */
  void stopAndVerify(TwoMasters cluster) throws InterruptedException {
    done = true;
    thread.join();
    if (failure != null) {
      throw failure;
    }
    for (int key = 0; key < KEYS; key++) {
      assertThat(cluster.run("GET", name + ":n:" + key)).isEqualTo("" + counts[key]);
      assertThat(cluster.run("LRANGE", name + ":l:" + key, 0, -1))
          .isEqualTo(LongStream.rangeClosed(1, counts[key]).boxed().toList().toString());
    }
  }
}
