package dev.millrace.engine.limits;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.memory.Pages;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.ResourceLimit;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * At its address space limit, the server must reject commands that need memory and keep running.
 */
@Tag("server")
class AllocationFailureTest {
  private static final String REFUSED =
      "OOM the operating system refused to allocate memory for this command.";

  @Test
  void shouldReplyOomWhenAllocationFailsAndKeepServing() throws IOException {
    try (LiveServer server = LiveServer.start("--save", "")) {
      RespClient client = server.client();
      client.text("SET", "small", "1");
      long bytes = addressSpaceBytes(server.processId()) + (200L << 20);

      try (ResourceLimit _ = ResourceLimit.ofAddressSpace(server.processId(), bytes)) {
        assertThat(client.wire("SETRANGE", "large", "500000000", "x")).contains(REFUSED);
        assertThat(client.text("EXISTS", "large")).isEqualTo("0");
        assertThat(
                client.wire(
                    "EVAL", "return redis.pcall('SETRANGE', KEYS[1], 500000000, 'x')", 1, "l"))
            .contains(REFUSED);
        client.text("MULTI");
        client.text("INCR", "small");
        client.text("SETRANGE", "large", "500000000", "x");
        assertThat(client.wire("EXEC")).contains("2").contains(REFUSED);
        assertThat(client.text("GET", "small")).isEqualTo("2");
      }

      assertThat(client.text("SETRANGE", "large", "50000000", "x")).isEqualTo("50000001");
      server.stop();
    }
  }

  private static long addressSpaceBytes(long process) throws IOException {
    String pages = Files.readString(Path.of("/proc/" + process + "/statm")).split(" ")[0];
    return Long.parseLong(pages) * Pages.PAGE_BYTES;
  }
}
