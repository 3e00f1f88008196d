package dev.millrace.engine.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the destination and format of the server log, and the PID file. */
@Timeout(value = 60, unit = TimeUnit.SECONDS)
@Tag("server")
class ServerLogSettingsTest {
  private static final String TIME = "\\d\\d [A-Z][a-z]{2} \\d{4} \\d\\d:\\d\\d:\\d\\d\\.\\d{3}";

  @Test
  void shouldLogToTheConfiguredFileInRedisFormat() throws Exception {
    try (LiveServer server =
        LiveServer.start("--logfile", "redis.log", "--enable-debug-command", "yes")) {
      Path log = server.directory().resolve("redis.log");
      // The server accepts commands shortly before it logs that it is ready.
      await()
          .untilAsserted(() ->
              assertThat(Files.readString(log))
                  .containsPattern(
                      "(?m)^"
                          + server.processId()
                          + ":M "
                          + TIME
                          + " \\* Ready to accept connections"));

      Path rotated = Files.move(log, log.resolveSibling("redis.log.1"));
      server.client().text("DEBUG", "LOG", "after it was moved away");
      assertThat(Files.readString(log)).contains("after it was moved away");
      assertThat(Files.readString(rotated)).doesNotContain("after it was moved away");

      server.client().text("CONFIG", "SET", "loglevel", "warning");
      server.client().text("CONFIG", "SET", "port", "0");
      assertThat(Files.readString(log)).doesNotContain("listening on");
    }
  }

  @Test
  void shouldSupportJsonAndLogfmtFormats() {
    try (LiveServer server =
        LiveServer.start(
            "--log-format",
            "json",
            "--log-timestamp-format",
            "iso8601",
            "--enable-debug-command",
            "yes")) {
      server.client().text("DEBUG", "LOG", "a \"quote\"\nand a line");
      server
          .client()
          .text("CONFIG", "SET", "log-format", "logfmt", "log-timestamp-format", "milliseconds");
      server.client().text("DEBUG", "LOG", "later");

      await()
          .untilAsserted(() ->
              assertThat(server.log())
                  .containsPattern(
                      "(?m)^\\{\"pid\":\\d+,\"role\":\"primary\",\"timestamp\":\"[-\\d]{10}T[:.\\d]{12}[-+]\\d\\d:\\d\\d\",\"level\":\"warning\",\"message\":")
                  .contains("a \\\"quote\\\"\\nand a line\"}\n")
                  .containsPattern(
                      "(?m)^pid=\\d+ role=primary timestamp=\"\\d{13}\" level=warning message=\".*later\"$"));
    }
  }

  @Test
  void shouldRedactClientNamesWhenHideUserDataIsSet() {
    try (LiveServer server = LiveServer.start("--hide-user-data-from-log", "yes")) {
      evictClientNamed("secret", server);
      server.client().text("CONFIG", "SET", "hide-user-data-from-log", "no");
      evictClientNamed("pub$1ic", server);

      await().untilAsserted(() -> assertThat(server.log()).contains(" name=pub$1ic "));
      assertThat(server.log()).contains(" name=*redacted* ").doesNotContain("secret");
    }
  }

  private static void evictClientNamed(String name, LiveServer server) {
    server.client().text("CLIENT", "NO-EVICT", "on");
    server.client().text("CONFIG", "SET", "maxmemory-clients", "1mb");
    server.client().text("SETRANGE", "large", "30000000", "x");
    try (RespClient reader = RespClient.connect(server.port())) {
      reader.text("CLIENT", "SETNAME", name);
      reader.send("GETRANGE", "large", "1", "-1");
      await().until(() -> !server.client().text("CLIENT", "LIST").contains(name));
    }
  }

  @Test
  void shouldPrintPortAndPidInTheStartupBanner() {
    try (LiveServer server = LiveServer.start("--always-show-logo", "yes")) {
      assertThat(server.log())
          .contains(" Port: " + server.port() + "\n")
          .contains(" PID: " + server.processId() + "\n");
    }
  }

  @Test
  void shouldWriteAPidFileAndDeleteItOnShutdown() throws Exception {
    try (LiveServer server = LiveServer.start("--pidfile", "redis.pid")) {
      Path file = server.directory().resolve("redis.pid");
      await().untilAsserted(() -> assertThat(file).hasContent(server.processId() + "\n"));
      server.stop();
      assertThat(file).doesNotExist();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"EXPIRE|k|10|secret", "FUNCTION|LOAD|#!lua name=l\nsecret secret"})
  void shouldRedactArgumentsInAofLoadErrors(String command, @TempDir Path directory)
      throws IOException {
    String[] args = command.split("\\|", -1);
    StringBuilder aof = new StringBuilder("*" + args.length + "\r\n");
    for (String arg : args) {
      aof.append('$').append(arg.length()).append("\r\n").append(arg).append("\r\n");
    }
    Files.writeString(directory.resolve("appendonly.aof"), aof);

    assertThat(LiveServer.startupFailure(directory, "--hide-user-data-from-log", "yes"))
        .contains("*redacted*")
        .doesNotContain("secret");
  }
}
