package dev.millrace.engine.integration.link;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.RespClient;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How INFO and ROLE list replicas to the clients that discover servers by them. */
@Timeout(60)
@Tag("server")
class ReplicaListingTest {
  private static final String PLAIN =
      "slave0:ip=127.0.0.1,port=7001,state=online,offset=\\d+,lag=\\d+";
  private static final String OURS =
      ",source=[a-z]+,lag_bytes=\\d+,lag_seconds=\\d+,left_bytes=-?\\d+,left_seconds=-?\\d+"
          + ",catch_up_seconds=-?\\d+";

  private static RespClient attach(InProcessServer master, String options) {
    RespClient link = RespClient.connect(master.port());
    assertThat(link.text((Object[]) ("REPLCONF sync-less 1 " + options).split(" ", -1)))
        .isEqualTo("OK");
    link.send("PSYNC", "?", "-1");
    await().until(() -> master.info("replication").toString().contains("state=online"));
    return link;
  }

  private static List<String> linesFor(String library, InProcessServer master) {
    assertThat(master.client().text("CLIENT", "SETINFO", "LIB-NAME", library)).isEqualTo("OK");
    return master.client().text("INFO").lines().filter(line -> line.startsWith("slave0")).toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {"Lettuce", "Lettuce(spring-data-redis_v4.0.0)"})
  void onlyLettuceShouldAlsoGetTheLineOfAReplicaInRedisForm(String library) {
    try (InProcessServer master = InProcessServer.start();
        RespClient _ = attach(master, "listening-port 7001")) {
      assertThat(linesFor(library, master))
          .satisfiesExactly(
              first -> assertThat(first).matches(PLAIN),
              last -> assertThat(last).matches(PLAIN + OURS));
      assertThat(linesFor("jedis", master)).singleElement().asString().matches(PLAIN + OURS);
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"listening-port 0", "listening-port -1"})
  void lettuceShouldGetNoPlainLineThatItCannotConnectTo(String options) {
    try (InProcessServer master = InProcessServer.start();
        RespClient _ = attach(master, options)) {
      assertThat(linesFor("Lettuce", master)).singleElement().asString().contains("lag_bytes");
    }
  }

  @Test
  void roleShouldShowAnInvalidPortAsZero() {
    try (InProcessServer master = InProcessServer.start();
        RespClient _ = attach(master, "listening-port -1")) {
      assertThat(master.client().text("ROLE")).contains("[[127.0.0.1, 0, ");
    }
  }
}
