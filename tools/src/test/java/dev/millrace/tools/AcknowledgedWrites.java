package dev.millrace.tools;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.RespError;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A client that keeps writing numbered keys through failovers. It follows {@code MOVED}, and after
 * any other error looks for the master again and repeats the write.
 */
final class AcknowledgedWrites implements AutoCloseable {
  private static final long PAUSE_NANOS = 1_000_000;

  private final String password;
  private final IntSupplier masterPort;
  private final AtomicInteger acknowledged = new AtomicInteger();
  private final CompletableFuture<?> writer;
  private volatile boolean isClosed;

  AcknowledgedWrites(String password, IntSupplier masterPort) {
    this.password = password;
    this.masterPort = masterPort;
    this.writer = CompletableFuture.runAsync(this::write, Thread.ofPlatform().daemon()::start);
  }

  private void write() {
    while (!isClosed) {
      try (Connections servers = new Connections()) {
        while (!isClosed && "OK".equals(servers.call("SET", "write:" + acknowledged, "x"))) {
          acknowledged.incrementAndGet();
          LockSupport.parkNanos(PAUSE_NANOS);
        }
      } catch (UncheckedIOException _) {
        // A failover closes the connections of clients.
      }
      LockSupport.parkNanos(PAUSE_NANOS);
    }
  }

  /** Waits until writes succeed, and checks that the masters have all that were acknowledged. */
  void assertNoneIsLost() {
    int count = acknowledged.get() + 200;
    await("writes").atMost(Duration.ofSeconds(60)).until(() -> acknowledged.get() >= count);
    try (Connections servers = new Connections()) {
      for (int i = 0; i < count; i++) {
        assertThat(servers.call("EXISTS", "write:" + i)).as("write %d", i).isEqualTo(1L);
      }
    }
  }

  @Override
  public void close() {
    isClosed = true;
    writer.join();
  }

  private final class Connections implements AutoCloseable {
    private final Map<Integer, RespClient> byPort = new HashMap<>();
    private int port = masterPort.getAsInt();

    @Nullable Object call(Object... arguments) {
      while (true) {
        Object reply = byPort.computeIfAbsent(port, this::logIn).call(arguments);
        if (!(reply instanceof RespError error && error.text().startsWith("MOVED"))) {
          return reply;
        }
        port = Integer.parseInt(error.text().replaceFirst(".*:", ""));
      }
    }

    private RespClient logIn(int at) {
      RespClient client = RespClient.connect(at);
      client.text("AUTH", password);
      return client;
    }

    @Override
    public void close() {
      byPort.values().forEach(RespClient::close);
    }
  }
}
