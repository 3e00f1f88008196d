package dev.millrace.bench;

import dev.millrace.bench.load.ClosedLoop;
import dev.millrace.bench.load.Form;
import dev.millrace.bench.load.Measured;
import dev.millrace.engine.config.ConfigFileException;
import java.io.IOException;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures the whole life of a key in a server that removes keys as fast as it gets new ones: the
 * SET, the expiry or eviction, and both in the AOF. Results are per key, with 64-byte values.
 */
@Warmup(iterations = 5, time = 2)
@Measurement(iterations = 5, time = 2)
@OperationsPerInvocation(KeyLifeBenchmark.KEYS)
@SuppressWarnings("NullAway.Init")
public class KeyLifeBenchmark extends Microbenchmark {
  static final int KEYS = 1 << 14;

  /** A server that gets only new keys. */
  public abstract static class NewKeys {
    /** Several, so that the executor has no idle time in which it could delete keys for free. */
    private static final int CONNECTIONS = 4;

    private static final int PIPELINE = 128;

    private ServerInProcess server;
    private ClosedLoop clients;
    private long nextKey;

    /** Starts the server, and writes until the given INFO field counts the first removed key. */
    final void start(Form form, String removedKeys, String... directives)
        throws IOException, ConfigFileException {
      server = new ServerInProcess(directives);
      server.client().call("CONFIG SET auto-aof-rewrite-percentage 0");
      clients =
          new ClosedLoop(
              server.port(), CONNECTIONS, PIPELINE, form, Requests.VALUE_BYTES, () -> nextKey++);
      while (server.client().info("stats", removedKeys) == 0) {
        write();
      }
    }

    final Measured write() throws IOException {
      return clients.run(KEYS);
    }

    /** Stops the server. */
    @TearDown
    public void stop() throws IOException, InterruptedException {
      server.stop();
    }
  }

  /** Keys live for 3 s, so a rate of 400,000 per second keeps more than a million in memory. */
  @State(Scope.Thread)
  public static class Expiring extends NewKeys {
    /** Writes until keys expire. */
    @Setup
    public void fill() throws IOException, ConfigFileException {
      start(Form.SET_EX, "expired_keys");
    }
  }

  /** A full cache, by default of about two million keys. */
  @State(Scope.Thread)
  public static class Full extends NewKeys {
    @Param({"allkeys-lru", "allkeys-lfu", "allkeys-random"})
    public String policy;

    @Param("256mb")
    public String maxmemory;

    /** Writes until keys are evicted. */
    @Setup
    public void fill() throws IOException, ConfigFileException {
      start(Form.SET, "evicted_keys", "--maxmemory", maxmemory, "--maxmemory-policy", policy);
    }
  }

  /** A key is created with a TTL, and active expiry deletes it. */
  @Benchmark
  public Measured expire(Expiring server) throws IOException {
    return server.write();
  }

  /** A new key evicts another. */
  @Benchmark
  public Measured evict(Full server) throws IOException {
    return server.write();
  }
}
