package dev.millrace.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.RespClient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(300)
@Tag("server")
class ClientsFollowTheLeaderTest {
  private static final Duration LIMIT = Duration.ofSeconds(5);

  @Test
  @Tag("long")
  void clientLibrariesShouldResumeWritingSoonAfterFailover(@TempDir Path directory)
      throws Exception {
    try (LiveGroup group = new LiveGroup(2)) {
      int _ = group.awaitLeader(1);
      try (LibraryClients writers = new LibraryClients(directory)) {
        writers.write(group.voter().port());
        int _ = change("a takeover", group, writers, leader -> takeOver(group, 1 - leader));
        group.restart(
            change("a planned stop", group, writers, leader -> group.node(leader).stop()));
        group.restart(change("a crash", group, writers, leader -> group.node(leader).kill()));
        group.heal(change("a partition", group, writers, group::partition));
      }
    }
  }

  private static void takeOver(LiveGroup group, int node) {
    await()
        .atMost(Duration.ofSeconds(20))
        .untilAsserted(() ->
            assertThat(group.node(node).connect().text("MILLRACE", "CONSENSUS", "TAKEOVER"))
                .isEqualTo("OK"));
  }

  /**
   * Injects a fault that changes the leader, and waits until all client libraries write again.
   * Returns the former leader's index.
   */
  private static int change(
      String name, LiveGroup group, LibraryClients writers, IntConsumer fault) {
    int leader = group.awaitLeader(1);
    long before = System.nanoTime();
    await().atMost(Duration.ofSeconds(60)).until(() -> writers.stuckSince(before).isEmpty());
    await().atMost(Duration.ofSeconds(20)).until(() -> group.isInSync(1 - leader));

    long began = System.nanoTime();
    fault.accept(leader);
    await()
        .pollInterval(Duration.ofMillis(20))
        .atMost(LIMIT)
        .until(() -> group.isLeader(1 - leader));
    long changed = System.nanoTime();
    await()
        .alias("after " + name)
        .atMost(LIMIT.minusNanos(changed - began))
        .untilAsserted(() -> assertThat(writers.stuckSince(changed)).isEmpty());
    return leader;
  }

  @Test
  void aPartitionedLeaderShouldDisconnectClients() throws Exception {
    try (LiveGroup group = new LiveGroup(2)) {
      int leader = group.awaitLeader(1);
      RespClient idle = group.node(leader).connect();
      RespClient popping = group.node(leader).connect();
      RespClient listening = group.node(leader).connect();
      idle.text("PING");
      popping.send("BLPOP", "jobs", 0);
      listening.text("SUBSCRIBE", "news");

      group.partition(leader);
      assertThat(List.of(idle, popping, listening)).allMatch(RespClient::isAtEnd);

      for (String command : List.of("SET", "PUBLISH")) {
        RespClient returning = group.node(leader).connect();
        assertThat(returning.wire(command, "a", "b")).contains("cannot confirm its leadership");
        assertThat(returning.isAtEnd()).isTrue();
      }
      RespClient listeningAgain = group.node(leader).connect();
      listeningAgain.send("SUBSCRIBE", "news");
      assertThat(listeningAgain.isAtEnd()).isTrue();
    }
  }

  @Test
  @Tag("long")
  void aTakeoverShouldMoveWritersToTheNewLeader() throws Exception {
    // The third node replaces a new leader that it cannot connect to within half a timeout. On a
    // busy machine, the first handshake takes longer than LiveGroup's short timeout allows.
    try (LiveGroup group =
        new LiveGroup(3, "--min-replicas-to-write", "1", "--consensus-timeout", "4000")) {
      int leader = group.awaitLeader(2);
      int next = (leader + 1) % 3;
      RespClient ofFollower = group.node((leader + 2) % 3).connect();
      await().atMost(Duration.ofSeconds(20)).until(() -> group.isInSync(next));

      RespClient operator = group.node(next).connect();
      assertThat(operator.text("MILLRACE", "CONSENSUS", "TAKEOVER")).isEqualTo("OK");
      assertThat(operator.text("SET", "k", "v")).isEqualTo("OK");

      for (String command : List.of("SET", "PUBLISH")) {
        RespClient early = group.node(leader).connect();
        assertThat(early.wire(command, "a", "b")).containsAnyOf("READONLY", "MASTERDOWN");
        assertThat(early.isAtEnd()).isTrue();
      }
      assertThat(ofFollower.wire("SET", "a", "b")).containsAnyOf("READONLY", "MASTERDOWN");
      assertThat(ofFollower.text("PING")).isEqualTo("PONG");
    }
  }
}
