package dev.millrace.engine.command.stream;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.engine.testing.StreamLoad;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the stream commands of Redis 8: replies, replication and persistence. */
@Timeout(120)
@Tag("server")
class LaterStreamsTest {
  private InProcessServer server;
  private RespClient client;

  @BeforeEach
  void start(@TempDir Path directory) {
    server =
        InProcessServer.start(
            directory, "--redis-version", "8.8", "--stream-node-max-entries", "5");
    client = server.client();
  }

  @AfterEach
  void stop() {
    server.close();
  }

  private String run(String line) {
    return client.text((Object[]) line.split(" ", -1));
  }

  private void deliverThreeOfFour() {
    for (int i = 1; i <= 4; i++) {
      run("XADD s " + i + " a 1");
    }
    run("XGROUP CREATE s g 0");
    run("XREADGROUP GROUP g c COUNT 3 STREAMS s >");
  }

  @Test
  void streamsShouldReplicateToRedis70AndSurviveARestart() {
    try (RealRedis replica = Followers.stock(server.port())) {
      Followers.awaitLink(replica);
      StreamLoad load = new StreamLoad(1);
      for (int i = 1; i <= 3000; i++) {
        client.call(i % 8 == 0 ? load.releasing() : load.later());
        if (i % 300 == 0) {
          Followers.awaitOffset(server, replica);
          assertThat(StreamLoad.contents(replica.client())).isEqualTo(StreamLoad.contents(client));
        }
      }
      assertThat(replica.infoNumber("stats", "unexpected_error_replies")).isZero();
    }
    List<String> before = StreamLoad.contents(client);
    server.stop();
    server.restart();
    assertThat(StreamLoad.contents(server.client())).isEqualTo(before);
  }

  @Test
  void theAckedOptionShouldDeleteOnlyAcknowledgedEntries() {
    deliverThreeOfFour();
    run("XACK s g 2");

    assertThat(client.call("XDELEX", "s", "ACKED", "IDS", 3, 1, 2, 4))
        .isEqualTo(List.of(2L, 1L, 2L));
    assertThat(client.call("XACKDEL", "s", "g", "ACKED", "IDS", 2, 3, 4))
        .isEqualTo(List.of(1L, -1L));
    assertThat(run("XTRIM s MAXLEN 0 ACKED")).isEqualTo("0");
    assertThat(run("XTRIM s MAXLEN 0 DELREF")).isEqualTo("2");
    assertThat(client.call("XPENDING", "s", "g", "-", "+", 9)).isEqualTo(List.of());
  }

  @Test
  void anXnackedEntryShouldBeClaimedFirstRegardlessOfIdleTime() {
    deliverThreeOfFour();

    assertThat(run("XNACK s g FAIL IDS 2 2 9")).isEqualTo("1");

    assertThat((List<?>) client.call("XINFO", "CONSUMERS", "s", "g")).hasSize(1);
    assertThat(run("XREADGROUP GROUP g d CLAIM 3600000 STREAMS s >"))
        .containsSubsequence("2-0", "4-0")
        .doesNotContain("1-0", "3-0");
  }

  @Test
  void xnackStateShouldSurviveFailoverAndRestart() {
    deliverThreeOfFour();
    run("XREADGROUP GROUP g c STREAMS s >");
    run("XDEL s 2");
    run("XNACK s g FAIL IDS 1 4");
    try (InProcessServer replica = InProcessServer.start("--redis-version", "8.8")) {
      replica.follow(server.port());
      Followers.awaitLink(replica);
      assertThat(run("XNACK s g FATAL IDS 3 3 2 1")).isEqualTo("3");
      Followers.awaitOffset(server, replica);
      replica.client().call("REPLICAOF", "NO", "ONE");
      server.stop();
      server.restart();

      for (Peer each : List.<Peer>of(replica, server)) {
        client = each.client();
        assertThat(run("XPENDING s g 2 2 1")).isEqualTo("[[2-0, , -1, " + Long.MAX_VALUE + "]]");
        assertThat(run("XREADGROUP GROUP g d CLAIM 3600000 STREAMS s >"))
            .containsSubsequence("4-0", "3-0", "1-0")
            .doesNotContain("2-0");
        assertThat(run("XAUTOCLAIM s g d 3600000 0")).isEqualTo("[0-0, [], [2-0]]");
      }
    }
  }

  @Test
  void aConsumerWithAnEmptyNameShouldNotOwnEntriesReleasedByXnack() {
    deliverThreeOfFour();
    run("XNACK s g FAIL IDS 1 2");

    assertThat(client.call("XPENDING", "s", "g", "-", "+", 9, "")).isEqualTo(List.of());
    assertThat(client.call("XGROUP", "DELCONSUMER", "s", "g", "")).isEqualTo(0L);
    assertThat(client.call("XGROUP", "CREATECONSUMER", "s", "g", "")).isEqualTo(1L);
    run("XREADGROUP GROUP g  STREAMS s >");
    assertThat(run("XREADGROUP GROUP g  STREAMS s 0")).isEqualTo("[[s, [[4-0, [a, 1]]]]]");
    assertThat(run("XPENDING s g")).isEqualTo("[4, 1-0, 4-0, [[, 1], [c, 2]]]");
    assertThat(client.call("XGROUP", "DELCONSUMER", "s", "g", "")).isEqualTo(1L);

    assertThat(run("XPENDING s g")).isEqualTo("[3, 1-0, 3-0, [[c, 2]]]");
    assertThat(run("XPENDING s g 2 2 1")).isEqualTo("[[2-0, , -1, 1]]");
  }

  @Test
  void xsetidShouldRejectAnIdBelowTheHighestDeletedId() {
    run("XADD s 5 a 1");
    run("XADD s 9 a 1");
    run("XDEL s 9");

    for (String line : List.of("XSETID s 6", "XSETID s 4", "XSETID s 6 MAXDELETEDID 6")) {
      assertThat(client.wire((Object[]) line.split(" ", -1)))
          .isEqualTo(
              "-ERR The ID specified in XSETID is smaller than current max_deleted_entry_id\r\n");
    }
    assertThat(run("XSETID s 9")).isEqualTo("OK");
  }

  @Test
  void aReplicaShouldAcceptAnXsetidBelowTheHighestDeletedId() {
    try (InProcessServer master = InProcessServer.start("--redis-version", "7.0")) {
      server.follow(master.port());
      Followers.awaitLink(server);
      client = master.client();
      List.of("XADD s 5 a 1", "XADD s 9 a 1", "XDEL s 9", "XSETID s 6", "XADD s 7 a 1")
          .forEach(this::run);
      Followers.awaitOffset(master, server);
      client = server.client();
      assertThat(run("XRANGE s - +")).contains("5-0", "7-0");
      run("REPLICAOF NO ONE");
    }
    server.stop();
    server.restart();

    assertThat(server.client().text("XRANGE", "s", "-", "+")).contains("5-0", "7-0");
  }

  @Test
  void xcfgsetOnAWatchedStreamShouldNotAbortTheTransaction() {
    run("XADD s 1 a 1");
    run("WATCH s");
    run("XCFGSET s IDMP-MAXSIZE 7");
    run("MULTI");
    run("XLEN s");

    assertThat(client.call("EXEC")).isEqualTo(List.of(1L));
  }

  @Test
  void rereadingPendingEntriesShouldNotIncrementTheDirtyCounter() {
    deliverThreeOfFour();
    long before = server.infoNumber("persistence", "rdb_changes_since_last_save");

    assertThat(run("XREADGROUP GROUP g c STREAMS s 0")).contains("1-0");

    assertThat(server.infoNumber("persistence", "rdb_changes_since_last_save")).isEqualTo(before);
  }

  @Test
  void aBlockedReaderShouldClaimEntriesThatBecomeIdle() {
    deliverThreeOfFour();
    run("XREADGROUP GROUP g c STREAMS s >");

    assertThat(run("XREADGROUP GROUP g d COUNT 1 BLOCK 0 CLAIM 200 STREAMS s >")).contains("1-0");
  }

  @Test
  void xaddDeduplicationShouldSurviveFailoverAndRestart() {
    run("XADD s 1 a 0");
    run("XCFGSET s IDMP-DURATION 86400 IDMP-MAXSIZE 2");
    String evicted = run("XADD s IDMP p zero * a 1");
    String inBase = run("XADD s IDMP p one * a 1");
    try (InProcessServer replica = InProcessServer.start("--redis-version", "8.8");
        RealRedis stock = Followers.stock(server.port())) {
      replica.follow(server.port());
      Followers.awaitLink(replica);
      Followers.awaitLink(stock);
      String inStream = run("XADD s IDMPAUTO p * a 1 b 2");
      Followers.awaitOffset(server, replica);
      Followers.awaitOffset(server, stock);
      assertThat(stock.client().call("XLEN", "s")).isEqualTo(4L);
      assertThat(stock.infoNumber("stats", "unexpected_error_replies")).isZero();
      replica.client().call("REPLICAOF", "NO", "ONE");
      server.stop();
      server.restart();

      for (Peer each : List.<Peer>of(replica, server)) {
        client = each.client();
        assertThat(run("XADD s IDMP p one * a 2")).isEqualTo(inBase);
        assertThat(run("XADD s IDMPAUTO p * b 2 a 1")).isEqualTo(inStream);
        run("COPY s copy");
        assertThat(run("XADD copy IDMP p one * a 2")).isEqualTo(inBase);
        assertThat(run("XADD s IDMP p zero * a 1")).isNotEqualTo(evicted);
      }
    }
  }

  @Test
  void xaddDeduplicationShouldSurviveDumpAndRestore() {
    run("XADD s 1 a 0");
    run("XCFGSET s IDMP-DURATION 86400 IDMP-MAXSIZE 7");
    String named = run("XADD s IDMP p one * a 1");
    String automatic = run("XADD s IDMPAUTO q * a 1");
    try (RealRedis stock = Followers.stock(server.port())) {
      Followers.awaitLink(stock);

      client.call("RESTORE", "moved", 0, Objects.requireNonNull(client.call("DUMP", "s")));

      Followers.awaitOffset(server, stock);
      assertThat(stock.client().call("XLEN", "moved")).isEqualTo(3L);
    }
    server.stop();
    server.restart();
    client = server.client();
    assertThat(run("XINFO STREAM moved")).isEqualTo(run("XINFO STREAM s"));
    assertThat(run("XADD moved IDMP p one * a 1")).isEqualTo(named);
    assertThat(run("XADD moved IDMPAUTO q * a 1")).isEqualTo(automatic);
  }

  @Test
  void xaddShouldNotDeduplicateOnceTheIdempotencyIdHasExpired() {
    run("XADD s 1 a 0");
    run("XIDMPRECORD s p old 1-0");

    assertThat(run("XADD s IDMP p old * a 1")).isNotEqualTo("1-0");
  }
}
