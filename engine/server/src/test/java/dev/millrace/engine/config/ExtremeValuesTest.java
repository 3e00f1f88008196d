package dev.millrace.engine.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RespClient;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * A master and its replica work with the smallest and the largest value of every number that CONFIG
 * SET accepts.
 */
@Tag("server")
@Timeout(120)
class ExtremeValuesTest {
  enum Extreme {
    SMALLEST(
        number -> Long.toString(Math.max(0, number.min())),
        "maxclients|repl-timeout|repl-apply-until"),
    LARGEST(
        number -> Long.toUnsignedString(number.max()),
        "min-replicas-to-write|key-load-delay|rdb-key-save-delay|repl-apply-.*|repl-diskless-sync-delay");

    @SuppressWarnings("ImmutableEnumChecker") // a lambda without state
    private final Function<NumberDirective, String> value;

    /** The directives whose extreme stops clients or replicas by design. */
    private final String prohibitive;

    Extreme(Function<NumberDirective, String> value, String prohibitive) {
      this.value = value;
      this.prohibitive = prohibitive;
    }
  }

  @ParameterizedTest
  @EnumSource
  void everyAcceptedExtremeShouldWorkAlsoAfterARestart(Extreme extreme) {
    try (InProcessServer master = InProcessServer.start("--redis-version", "8.8");
        InProcessServer replica = InProcessServer.start("--redis-version", "8.8")) {
      String[] accepted = set(master, extreme);
      set(replica, extreme);
      replica.follow(master.port());
      work(master, replica);
      for (InProcessServer server : List.of(master, replica)) {
        server.stop();
        server.restart(accepted);
      }
      replica.follow(master.port());
      work(master, replica);
      assertThat(replica.client().text("GET", "n")).isEqualTo("2");
    }
  }

  private static String[] set(Peer server, Extreme extreme) {
    List<String> accepted = new ArrayList<>();
    for (Directive directive : new Config().all()) {
      if (directive instanceof NumberDirective number
          && !number.name().matches(".*port|" + extreme.prohibitive)) {
        String value = extreme.value.apply(number);
        String reply = server.client().wire("CONFIG", "SET", number.name(), value);
        assertThat(reply).as(number.name()).matches("(?s)\\+OK.*|-ERR CONFIG SET failed.*");
        if (reply.startsWith("+")) {
          accepted.addAll(List.of("--" + number.name(), value));
        }
      }
    }
    return accepted.toArray(String[]::new);
  }

  private static void work(InProcessServer master, InProcessServer replica) {
    RespClient client = master.connect();
    for (String line :
        List.of(
            "RPUSH l",
            "SADD s",
            "HSET h f",
            "ZADD z 1",
            "XADD x * f",
            "PFADD p",
            "SETEX e 1000",
            "PUBLISH c")) {
      for (int i = 0; i < 20; i++) {
        client.text((Object[]) (line + " " + "7".repeat(1 + i * i * i)).split(" "));
      }
    }
    client.text("EVAL", "return redis.call('INCR', 'n')", 0);
    assertThat(client.text("WAIT", 1, 0)).isEqualTo("1");
    await().until(() -> client.wire("SAVE").equals("+OK\r\n"));
    assertThat(replica.digest()).isEqualTo(master.digest());
    for (InProcessServer server : List.of(master, replica)) {
      assertThat(server.connect().text("INFO", "everything")).contains("internal_errors:0");
    }
  }
}
