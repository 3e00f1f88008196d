package dev.millrace.engine.limits;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.memory.Pages;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Arrays;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that a buffer that one command has grown is given back, and is counted meanwhile. */
@Timeout(120)
@Tag("server")
class GrownBuffersTest {
  /** More than the pools of reply and request buffers keep. */
  private static final int BYTES = 40 << 20;

  private final InProcessServer server =
      InProcessServer.start(
          "--appendonly", "no",
          "--save", "",
          "--rdbcompression", "no",
          "--enable-debug-command", "yes");
  private final RespClient client = server.client();
  private final byte[] value = new byte[BYTES];

  @AfterEach
  void stop() {
    server.close();
  }

  private long mappedBytes() {
    client.call("MEMORY", "PURGE");
    return Pages.mappedBytes();
  }

  private void assertGivesBack(Runnable command) {
    long before = mappedBytes();
    command.run();
    await().pollInSameThread().until(() -> mappedBytes() - before < BYTES * 3L / 4);
  }

  @Test
  void serializingAValueShouldLeaveNoBuffer() {
    client.call("RPUSH", "k", value);

    assertGivesBack(() -> assertThat(client.text("DEBUG", "OBJECT", "k")).contains("length:419"));
    assertGivesBack(() -> assertThat(client.text("DEBUG", "DIGEST")).hasSize(40));
    assertGivesBack(() -> assertThat((byte[]) client.call("DUMP", "k")).hasSizeGreaterThan(BYTES));
  }

  @Test
  void restoringACompressedValueShouldLeaveNoBuffer() {
    client.call("CONFIG", "SET", "rdbcompression", "yes");
    client.call("SETRANGE", "k", BYTES, "x");
    Object dump = Objects.requireNonNull(client.call("DUMP", "k"));

    assertGivesBack(
        () -> assertThat(client.text("RESTORE", "k", 0, dump, "REPLACE")).isEqualTo("OK"));
  }

  @Test
  void aMessageShouldLeaveNoBuffer() {
    Arrays.fill(value, (byte) 'x');
    server.connect().call("SUBSCRIBE", "news");
    assertGivesBack(() -> assertThat(client.call("PUBLISH", "news", value)).isEqualTo(1L));

    RespClient monitor = server.connect();
    monitor.call("MONITOR");
    long before = Pages.mappedBytes();
    client.call("EXISTS", value);
    monitor.close();
    // A further command would make the monitors' buffer shrink in any case.
    await().until(() -> Pages.mappedBytes() - before < BYTES);
  }

  @Test
  void migrateShouldCountItsBufferUntilItGivesItBack() throws IOException {
    client.call("SETRANGE", "k", BYTES, "x");
    long used = server.infoNumber("memory", "used_memory");
    long mapped = mappedBytes();
    RespClient mover = server.connect();
    try (ServerSocket target = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      mover.send("MIGRATE", "127.0.0.1", target.getLocalPort(), "k", 0, 60_000);
      try (Socket _ = target.accept()) {
        assertThat(server.infoNumber("memory", "used_memory") - used).isGreaterThan(BYTES);
        assertThat(server.infoNumber("memory", "mem_not_counted_for_evict")).isGreaterThan(BYTES);
      }
    }

    assertThat(mover.readWire()).startsWith("-IOERR");
    assertThat(server.infoNumber("memory", "used_memory") - used).isLessThan(BYTES / 4);
    assertThat(mappedBytes() - mapped).isLessThan(BYTES / 4);
  }
}
