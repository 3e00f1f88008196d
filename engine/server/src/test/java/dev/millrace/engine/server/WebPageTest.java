package dev.millrace.engine.server;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the protection against cross-protocol scripting, where a web page makes a browser post a
 * form to the server's port.
 */
@Timeout(60)
@Tag("server")
class WebPageTest {
  @TempDir Path directory;

  @Test
  void shouldCloseAnHttpConnectionWithoutExecutingTheBody() {
    try (InProcessServer server = InProcessServer.start(directory, "--appendonly", "no")) {
      for (String head : new String[] {"POST / HTTP/1.1\r\n", "PUT / HTTP/1.1\r\nHost: x\r\n"}) {
        try (RespClient browser = RespClient.connect(server.port())) {
          browser.sendRaw((head + "\r\nSET page 1\r\n").getBytes(StandardCharsets.US_ASCII));

          assertThat(browser.isAtEnd()).as(head).isTrue();
        }
      }

      assertThat(server.client().call("EXISTS", "page")).isEqualTo(0L);
    }
  }
}
