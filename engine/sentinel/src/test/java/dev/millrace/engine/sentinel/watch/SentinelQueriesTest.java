package dev.millrace.engine.sentinel.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.glob.GlobPattern;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the replies and effects of SENTINEL subcommands while the monitored servers are up. */
class SentinelQueriesTest {
  private final FakeWorld world =
      FakeWorld.watching("myid " + "0".repeat(40), "monitor m 10.0.0.1 6379 2");
  private final FakeServer master = world.server("10.0.0.1", 6379);
  private final FakeServer replica = world.server("10.0.0.2", 6379).follow(master);

  private static Reply error(String text) {
    return new Reply.Failure(text);
  }

  @Test
  void shouldReportTheReplicationStateOfReplicas() {
    replica.extraInfo = "master_link_down_since_seconds:5\r\nslave_priority:7\r\n";
    replica.isLinkUp = false;
    world.advance(2_000);
    assertThat(world.field("master-link-down-time", "replicas", "m")).isEqualTo("5000");
    assertThat(world.field("master-link-status", "replicas", "m")).isEqualTo("err");
    assertThat(world.field("master-host", "replicas", "m")).isEqualTo("10.0.0.1");
    assertThat(world.field("master-port", "replicas", "m")).isEqualTo("6379");
    assertThat(world.field("slave-priority", "replicas", "m")).isEqualTo("7");
    assertThat(world.field("slave-repl-offset", "replicas", "m")).isEqualTo("1000");
    assertThat(world.field("runid", "replicas", "m")).isEqualTo(replica.runId);
  }

  @Test
  void ckquorumShouldReportWhetherTheQuorumIsReachable() {
    assertThat(world.call("ckquorum", "m"))
        .isEqualTo(
            error(
                "NOQUORUM 1 usable Sentinels. Not enough available Sentinels to reach the specified"
                    + " quorum for this master"));
    FakeServer peer = world.peer("10.0.1.1", "m");
    assertThat(world.call("ckquorum", "m"))
        .isEqualTo(
            new Reply.Status(
                "OK 2 usable Sentinels. Quorum and failover authorization can be reached"));
    peer.stop();
    world.advance(32_000);
    assertThat(world.call("ckquorum", "m"))
        .isEqualTo(
            error(
                "NOQUORUM 1 usable Sentinels. Not enough available Sentinels to reach the specified"
                    + " quorum for this master. Not enough available Sentinels to reach the"
                    + " majority and authorize a failover"));
  }

  @Test
  void shouldReturnTheCachedInfoOfAMasterAndItsReplicas() {
    world.advance(2_000);
    assertThat(String.valueOf(world.call("info-cache", "m")))
        .contains("Text[text=m]", "run_id:" + master.runId, "run_id:" + replica.runId);
  }

  @Test
  void shouldRefuseAMasterNameWithControlCharacters() {
    for (String name : List.of("a\r\nb", "a\tb", "a\177")) {
      assertThat(world.call("monitor", name, "10.0.0.5", "6379", "1"))
          .isEqualTo(error("ERR Master name must not contain control characters"));
    }
    assertThat(world.sentinel.masterNames()).containsExactly("m");
  }

  @Test
  void shouldMonitorAMasterUntilItIsRemoved() {
    assertThat(world.call("monitor", "n", "10.0.0.5", "6379", "1")).isEqualTo(SentinelQueries.OK);
    assertThat(world.disk).contains(List.of("monitor", "n", "10.0.0.5", "6379", "1"));
    assertThat(world.sentinel.masterNames()).containsExactly("m", "n");
    FakeServer other = world.server("10.0.0.5", 6379);
    world.advance(500);
    assertThat(world.call("remove", "n")).isEqualTo(SentinelQueries.OK);
    assertThat(other.connections).hasSize(2).noneMatch(FakeConnection::isOpen);
    assertThat(world.disk).doesNotContain(List.of("monitor", "n", "10.0.0.5", "6379", "1"));
    assertThat(world.events)
        .contains("+monitor master n 10.0.0.5 6379 quorum 1", "-monitor master n 10.0.0.5 6379");
  }

  @Test
  void shouldReturnAnErrorWhenTheConfigCannotBeSaved() {
    world.diskFailure = "No space left on device";
    assertThat(world.call("set", "m", "quorum", "3"))
        .isEqualTo(error("ERR Failed to save config file. Check server logs."));
    assertThat(world.call("reset", "m"))
        .isEqualTo(error("ERR Failed to save config file. Check server logs."));
    assertThat(world.call("flushconfig"))
        .isEqualTo(error("ERR Failed to save config file. Check server logs."));
  }

  @Test
  void resetShouldForgetDiscoveredReplicasAndSentinels() {
    world.peer("10.0.1.1", "m");
    world.advance(2_000);
    world.events.clear();
    assertThat(world.call("reset", "[a-m]*")).isEqualTo(new Reply.Number(1));
    assertThat(world.field("num-slaves", "master", "m")).isEqualTo("0");
    assertThat(world.field("num-other-sentinels", "master", "m")).isEqualTo("0");
    assertThat(world.events).containsExactly("+reset-master master m 10.0.0.1 6379");
    world.advance(2_000);
    assertThat(world.field("num-slaves", "master", "m")).isEqualTo("1");
  }

  @Test
  void shouldEmitSetEventsWithPasswordsMasked() {
    world.events.clear();
    world.call("set", "m", "auth-pass", "secret", "quorum", "1", "rename-command", "A", "B");
    assertThat(world.events)
        .containsExactly(
            "+set master m 10.0.0.1 6379 auth-pass ******",
            "+set master m 10.0.0.1 6379 quorum 1",
            "+set master m 10.0.0.1 6379 rename-command A B");
  }

  @Test
  void sentinelSetShouldApplyTheOptionsThatPrecedeAnInvalidOne() {
    assertThat(world.call("set", "m", "quorum", "1", "parallel-syncs", "x"))
        .isEqualTo(error("ERR Invalid argument 'x' for SENTINEL SET 'parallel-syncs'"));
    world.advance(100);
    assertThat(world.disk).contains(List.of("monitor", "m", "10.0.0.1", "6379", "1"));
  }

  @Test
  void shouldHonorDenyScriptsReconfig() {
    assertThat(String.valueOf(world.call("set", "m", "notification-script", "/notify")))
        .contains("Reconfiguration of scripts path is denied for security reasons");
    FakeWorld open = FakeWorld.watching("monitor m 10.0.0.1 6379 2", "deny-scripts-reconfig no");
    assertThat(open.call("set", "m", "notification-script", "/notify"))
        .isEqualTo(SentinelQueries.OK);
    open.advance(100);
    assertThat(open.programs.getFirst().arguments())
        .containsExactly("/notify", "+set", "master m 10.0.0.1 6379 notification-script /notify");
    assertThat(open.call("set", "m", "client-reconfig-script", "/missing"))
        .isEqualTo(error("ERR Client reconfiguration script seems non existing or non executable"));
    assertThat(open.call("set", "m", "notification-script", "")).isEqualTo(SentinelQueries.OK);
    assertThat(open.field("notification-script", "master", "m")).startsWith("no field");
  }

  @Test
  void shouldSendAuthFirstOnEachConnection() {
    world.advance(500);
    master.received.clear();
    world.call("set", "m", "auth-pass", "secret");
    world.advance(1_100);
    world.call("set", "m", "auth-user", "watcher", "rename-command", "AUTH", "LOGIN");
    world.advance(1_100);
    assertThat(master.received)
        .containsSubsequence(
            "AUTH secret",
            "CLIENT SETNAME sentinel-00000000-millrace-cmd",
            "AUTH secret",
            "CLIENT SETNAME sentinel-00000000-millrace-pubsub",
            "SUBSCRIBE __sentinel__:hello",
            "LOGIN watcher secret");
  }

  @Test
  void shouldPreferSentinelPassForPeerAuthentication() {
    world.password = "shared";
    FakeServer peer = world.peer("10.0.1.1", "m");
    world.advance(500);
    assertThat(peer.takeReceived("AUTH")).containsExactly("AUTH shared");
    world.call("config", "set", "sentinel-pass", "theirs");
    world.call("config", "set", "sentinel-user", "others");
    world.advance(1_100);
    assertThat(peer.takeReceived("AUTH")).containsExactly("AUTH others theirs");
  }

  @Test
  void shouldCrashAtThePointSetBySimulateFailure() {
    world.call("simulate-failure", "crash-after-election");
    assertThat(world.sentinel.info()).containsEntry("sentinel_simulate_failure_flags", "1");
    world.advance(2_000);
    world.call("failover", "m");
    world.advance(300);
    assertThat(world.hasCrashed).isTrue();
    world.hasCrashed = false;
    world.call("simulate-failure", "crash-after-promotion");
    assertThat(world.sentinel.info()).containsEntry("sentinel_simulate_failure_flags", "2");
    world.advance(1_500);
    assertThat(world.hasCrashed).isFalse();
    replica.promote();
    world.advance(500);
    assertThat(world.hasCrashed).isTrue();
  }

  @Test
  void shouldSummarizeMastersInInfo() {
    world.advance(1_000);
    assertThat(world.sentinel.info())
        .containsExactly(
            java.util.Map.entry("sentinel_masters", "1"),
            java.util.Map.entry("sentinel_tilt", "0"),
            java.util.Map.entry("sentinel_tilt_since_seconds", "-1"),
            java.util.Map.entry("sentinel_running_scripts", "0"),
            java.util.Map.entry("sentinel_scripts_queue_length", "0"),
            java.util.Map.entry("sentinel_simulate_failure_flags", "0"),
            java.util.Map.entry(
                "master0", "name=m,status=ok,address=10.0.0.1:6379,slaves=1,sentinels=1"));
  }

  @Test
  void shouldUseThePeriodsSetBySentinelDebug() {
    world.advance(1_000);
    world.call("debug", "publish-period", "200");
    master.received.clear();
    world.advance(1_000);
    assertThat(master.takeReceived("PUBLISH")).hasSizeBetween(3, 5);
  }

  @ParameterizedTest
  @CsvSource({
    "*, anything, true",
    "a*c, abbc, true",
    "a*c, abb, false",
    "a?c, abc, true",
    "[a-c]x, bx, true",
    "[c-a]x, bx, true",
    "[^a-c]x, bx, false",
    "[^a-c]x, dx, true",
    "[\\]]x, ]x, true",
    "\\*, *, true",
    "\\*, a, false",
    "a**, a, true",
    "a, ab, false",
    "ab, a, false",
    "[a, a, true",
    "*a*b, xaxbxab, true",
  })
  void shouldMatchPatternsAsRedisDoes(String pattern, String text, boolean matches) {
    assertThat(GlobPattern.of(pattern).matches(text)).isEqualTo(matches);
  }
}
