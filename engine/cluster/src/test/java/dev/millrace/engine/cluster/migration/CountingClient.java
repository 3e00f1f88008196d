package dev.millrace.engine.cluster.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.RespError;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;

/**
 * A client that increments its own keys and follows redirects. It fails if a write is lost or
 * applied twice.
 *
 * <p>Owned by: its own thread; {@link #stop} may be called from any thread.
 */
final class CountingClient implements Callable<Long> {
  private static final long PAUSE_NANOS = 1_000_000;

  private final int firstPort;
  private final List<String> keys;
  private final Map<Integer, RespClient> connections = new HashMap<>();
  private final Map<String, Integer> owners = new HashMap<>();
  private volatile boolean stopped;

  CountingClient(int firstPort, List<String> keys) {
    this.firstPort = firstPort;
    this.keys = keys;
  }

  /** Makes the client stop after one more pass over all keys. */
  void stop() {
    stopped = true;
  }

  /** Runs until {@link #stop} is called, and returns the number of acknowledged writes. */
  @Override
  public Long call() {
    long pass = 0;
    try {
      for (boolean last = false; !last; ) {
        last = stopped;
        pass++;
        for (String key : keys) {
          assertThat(increment(key)).as(key).isEqualTo(pass);
          LockSupport.parkNanos(PAUSE_NANOS);
        }
      }
    } finally {
      connections.values().forEach(RespClient::close);
    }
    return pass * keys.size();
  }

  private long increment(String key) {
    int port = owners.getOrDefault(key, firstPort);
    boolean asking = false;
    while (!Thread.currentThread().isInterrupted()) {
      RespClient connection = connections.computeIfAbsent(port, RespClient::connect);
      if (asking) {
        connection.call("ASKING");
      }
      Object reply = connection.call("INCR", key);
      if (reply instanceof Long count) {
        return count;
      }
      String error = reply instanceof RespError refusal ? refusal.text() : String.valueOf(reply);
      assertThat(error).matches("(MOVED|ASK|TRYAGAIN|CLUSTERDOWN) .*");
      asking = error.startsWith("ASK");
      if (asking || error.startsWith("MOVED")) {
        port = Integer.parseInt(error.substring(error.lastIndexOf(':') + 1));
      }
      if (!asking) {
        owners.put(key, port);
        LockSupport.parkNanos(PAUSE_NANOS);
      }
    }
    throw new IllegalStateException("interrupted");
  }
}
