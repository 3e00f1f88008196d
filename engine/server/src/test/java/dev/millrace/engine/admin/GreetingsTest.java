package dev.millrace.engine.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the commands that current client libraries send automatically on connect. */
@Tag("server")
class GreetingsTest {
  @TempDir Path directory;

  @Test
  void clientSetinfoShouldStoreTheLibraryNameAndVersion() {
    try (AdminFixture admin = new AdminFixture()) {
      CommandRunner.Session client = admin.both.runner().client();
      assertThat(client.wire("CLIENT", "INFO")).endsWith(" resp=2 lib-name= lib-ver=\n\r\n");
      assertThat(client.wire("CLIENT", "SETINFO", "lib-name", "redis-py(x_v1.0)"))
          .isEqualTo("+OK\r\n");
      assertThat(client.wire("CLIENT", "SETINFO", "LIB-VER", "1.2.3")).isEqualTo("+OK\r\n");
      assertThat(client.wire("CLIENT", "INFO"))
          .contains(" lib-name=redis-py(x_v1.0) lib-ver=1.2.3\n");
      assertThat(client.wire("CLIENT", "SETINFO", "lib-name", "a b"))
          .isEqualTo("-ERR lib-name cannot contain spaces, newlines or special characters.\r\n");
      assertThat(client.wire("CLIENT", "SETINFO", "lib", "a"))
          .isEqualTo("-ERR Unrecognized option 'lib'\r\n");
      // RESET keeps the library name and version.
      assertThat(client.wire("RESET")).isEqualTo("+RESET\r\n");
      assertThat(client.wire("CLIENT", "INFO")).contains(" lib-name=redis-py(x_v1.0) ");
      assertThat(client.wire("CLIENT", "SETINFO", "LIB-NAME", "")).isEqualTo("+OK\r\n");
      assertThat(client.wire("CLIENT", "INFO")).contains(" lib-name= lib-ver=1.2.3\n");
    }
  }

  @Test
  void clientNoTouchShouldNotUpdateAccessTimes() {
    try (AdminFixture admin = new AdminFixture()) {
      CommandRunner runner = admin.both.runner();
      CommandRunner.Session client = runner.client();
      client.wire("SET", "k", "v");
      runner.advanceMillis(10_000);
      assertThat(client.wire("CLIENT", "NO-TOUCH", "x")).isEqualTo("-ERR syntax error\r\n");
      assertThat(client.wire("CLIENT", "NO-TOUCH", "on")).isEqualTo("+OK\r\n");
      assertThat(client.wire("CLIENT", "INFO")).contains(" flags=T ");
      client.wire("GET", "k");
      client.wire("APPEND", "k", "w");
      client.wire("EVAL", "return redis.call('GET', 'k')", 0);
      assertThat(client.wire("OBJECT", "IDLETIME", "k")).isEqualTo(":10\r\n");
      client.wire("TOUCH", "k");
      assertThat(client.wire("OBJECT", "IDLETIME", "k")).isEqualTo(":0\r\n");
      runner.advanceMillis(10_000);
      runner.connect().wire("GET", "k");
      assertThat(client.wire("OBJECT", "IDLETIME", "k")).isEqualTo(":0\r\n");
      runner.advanceMillis(10_000);
      client.wire("CLIENT", "NO-TOUCH", "off");
      client.wire("GET", "k");
      assertThat(client.wire("OBJECT", "IDLETIME", "k")).isEqualTo(":0\r\n");
    }
  }

  @Test
  void shouldNotCountClientLibraryFeatureProbesAsErrors() {
    try (InProcessServer server = InProcessServer.start(directory)) {
      RespClient client = server.client();
      assertThat(client.wire("CLIENT", "MAINT_NOTIFICATIONS", "ON", "moving-endpoint-type", "none"))
          .isEqualTo("-ERR unknown subcommand 'MAINT_NOTIFICATIONS'. Try CLIENT HELP.\r\n");
      assertThat(client.text("CLIENT", "CAPA", "redirect")).isEqualTo("OK");
      assertThat(client.text("INFO", "everything"))
          .contains("total_error_replies:0\r\n")
          .doesNotContain("errorstat_");
      assertThat(client.wire("CLIENT", "NOSUCH")).startsWith("-ERR unknown subcommand 'NOSUCH'");
      assertThat(client.text("INFO", "errorstats")).contains("errorstat_ERR:count=1");
    }
  }
}
