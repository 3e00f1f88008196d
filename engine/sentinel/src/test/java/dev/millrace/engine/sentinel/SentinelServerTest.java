package dev.millrace.engine.sentinel;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Program;
import dev.millrace.engine.testing.RespClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares a server in Sentinel mode with a stock Sentinel that has the same configuration. */
@Timeout(120)
@Tag("server")
class SentinelServerTest {
  private static final List<String> UNREACHABLE_MASTER = List.of("monitor m 127.0.0.1 1 2");

  private static SentinelProcess ours;
  private static SentinelProcess stock;

  @BeforeAll
  static void start() {
    ours = SentinelProcess.ours(UNREACHABLE_MASTER, "redis-version 7.0\n");
    stock = SentinelProcess.stock(UNREACHABLE_MASTER);
  }

  @AfterAll
  static void stop() {
    ours.close();
    stock.close();
  }

  private static String reply(SentinelProcess sentinel, String command) {
    return RespClient.render(sentinel.client().call((Object[]) command.split(" ")));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "PING",
        "ROLE",
        "COMMAND COUNT",
        "GET key",
        "MULTI",
        "CONFIG GET port",
        "PUBLISH news hello",
        "PUBLISH __sentinel__:hello nonsense",
        "SENTINEL",
        "SENTINEL NONSENSE",
        "SENTINEL MASTER",
        "SENTINEL MASTER nobody",
        "SENTINEL GET-MASTER-ADDR-BY-NAME m",
        "SENTINEL GET-MASTER-ADDR-BY-NAME nobody",
        "ACL WHOAMI"
      })
  void shouldReplyLikeAStockSentinel(String command) {
    assertThat(reply(ours, command)).isEqualTo(reply(stock, command));
  }

  @Test
  void shouldHaveTheStockSentinelCommandsValkeyAliasesAndTwoOfItsOwn() {
    TreeSet<String> expected = words(reply(stock, "COMMAND LIST"));
    List.of("get-primary-addr-by-name", "is-primary-down-by-addr", "primaries", "primary")
        .forEach(name -> expected.add("sentinel|" + name));
    expected.addAll(List.of("sentinel|candidates", "sentinel|events"));
    assertThat(words(reply(ours, "COMMAND LIST"))).isEqualTo(expected);
  }

  private static TreeSet<String> words(String list) {
    return new TreeSet<>(Arrays.asList(list.replaceAll("[\\[\\]\"]", "").split(", *")));
  }

  @Test
  void shouldReportAnInvalidConfigurationLine(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("sentinel.conf");
    Files.writeString(file, "# mine\nsentinel down-after-milliseconds nobody 5000\n");

    Program refused = run(directory, file.toString(), "--sentinel");

    assertThat(refused.status()).isEqualTo(1);
    assertThat(refused.output())
        .contains(
            "Reading the configuration file, at line 2\n"
                + ">>> 'sentinel down-after-milliseconds nobody 5000'\n"
                + "No such master with specified name.");
  }

  @Test
  void shouldRefuseToStartWithoutAConfigFile(@TempDir Path directory) {
    Program refused = run(directory, "--sentinel", "--port", "0");

    assertThat(refused.status()).isEqualTo(1);
    assertThat(refused.output()).contains("Sentinel needs a config file on disk to save its state");
  }

  private static Program run(Path directory, String... arguments) {
    List<String> command = new ArrayList<>(LiveServer.program());
    command.addAll(List.of(arguments));
    return Program.run(directory, command.toArray(String[]::new));
  }
}
