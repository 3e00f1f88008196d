package dev.millrace.engine.sentinel.watch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that Sentinel directives round-trip, and that error messages match those of Redis. */
class ConfigurationTest {
  private static final String ID = "1".repeat(40);

  private final FakeWorld world = new FakeWorld();

  @Test
  void shouldRoundTripAllDirectivesInRedisOrder() {
    String[] directives = {
      "myid " + "0".repeat(40),
      "deny-scripts-reconfig no",
      "resolve-hostnames yes",
      "announce-hostnames yes",
      "monitor m redis-0 6379 2",
      "down-after-milliseconds m 1000",
      "failover-timeout m 2000",
      "parallel-syncs m 3",
      "notification-script m /notify",
      "client-reconfig-script m /reconfigure",
      "auth-pass m secret",
      "auth-user m watcher",
      "master-reboot-down-after-period m 4000",
      "allow-empty-master m yes",
      "config-epoch m 5",
      "leader-epoch m 6",
      "known-replica m 10.0.0.2 6379",
      "known-sentinel m 10.0.1.1 26379 " + ID,
      "rename-command m CONFIG hidden",
      "monitor n 10.0.0.5 6379 1",
      "config-epoch n 0",
      "leader-epoch n 0",
      "current-epoch 7",
      "announce-ip 1.2.3.4",
      "announce-port 99",
      "sentinel-user others",
      "sentinel-pass theirs",
    };
    world.configure(directives);
    assertThat(world.sentinel.lines().stream().map(line -> String.join(" ", line)))
        .containsExactly(directives);
  }

  @Test
  void shouldReadDirectivesInAnyOrderAndInOldSpellings() {
    world.configure(
        "known-slave m 10.0.0.2 6379",
        "known-sentinel m 10.0.1.1 26379",
        "DOWN-AFTER-MILLISECONDS m 1000",
        "monitor m redis-0 6379 2",
        "resolve-hostnames yes");
    assertThat(world.sentinel.lines())
        .contains(
            List.of("known-replica", "m", "10.0.0.2", "6379"),
            List.of("down-after-milliseconds", "m", "1000"))
        .noneMatch(line -> line.getFirst().equals("known-sentinel"));
  }

  @Test
  void shouldDropABackupThatWasRecordedAsAReplica() {
    world.configure(
        "monitor m 10.0.0.1 6379 2",
        "known-replica m millrace-backup.invalid 0",
        "known-replica m 10.0.0.2 0",
        "known-replica m 10.0.0.2 -1");
    assertThat(world.sentinel.lines()).noneMatch(line -> line.contains("known-replica"));
  }

  @Test
  void shouldReportTheLineOfAnError() {
    List<List<String>> lines =
        List.of(List.of("parallel-syncs", "m", "1"), List.of("monitor", "m", "10.0.0.1", "1", "0"));
    assertThatThrownBy(() -> world.sentinel.configure(lines))
        .isInstanceOfSatisfying(
            ConfigurationError.class, error -> assertThat(error.line()).isEqualTo(1))
        .hasMessage("Quorum must be 1 or greater.");
  }

  @ParameterizedTest
  @CsvSource({
    "monitor m 10.0.0.2 6379 1, Duplicate master name.",
    "monitor n 10.0.0.2 65536 1, Invalid port number.",
    "monitor n redis-1 6379 1, Can't resolve instance hostname.",
    "monitor n 10.0.0.2 6379, Unrecognized sentinel configuration statement.",
    "quorum m 2, Unrecognized sentinel configuration statement.",
    "nonsense x, Unrecognized sentinel configuration statement.",
    "down-after-milliseconds n 1, No such master with specified name.",
    "down-after-milliseconds m x, negative or zero time parameter.",
    "failover-timeout m 0, negative or zero time parameter.",
    "master-reboot-down-after-period m -1, negative time parameter.",
    "notification-script m /missing, "
        + "Notification script seems non existing or non executable.",
    "client-reconfig-script m /missing, "
        + "Client reconfiguration script seems non existing or non executable.",
    "myid 123, Malformed Sentinel id in myid option.",
    "known-replica m 10.0.0.9 6379, Duplicate hostname and port for replica.",
    "known-sentinel m 10.0.1.9 26379 x, Duplicate runid for sentinel.",
    "rename-command m config other, " + "Same command renamed multiple times with rename-command.",
    "deny-scripts-reconfig 1, " + "Please specify yes or no for the deny-scripts-reconfig options.",
    "resolve-hostnames 1, Please specify yes or no for the resolve-hostnames option.",
    "announce-hostnames 1, Please specify yes or no for the announce-hostnames option.",
    "allow-empty-master m 1, Please specify yes or no for the allow-empty-master option.",
  })
  void shouldRejectInvalidDirectivesWithASpecificMessage(String directive, String message) {
    world.configure(
        "monitor m 10.0.0.1 6379 1",
        "known-replica m 10.0.0.9 6379",
        "known-sentinel m 10.0.1.1 26379 x",
        "rename-command m CONFIG hidden");
    assertThatThrownBy(() -> world.configure(directive))
        .isInstanceOf(ConfigurationError.class)
        .hasMessage(message);
  }

  @Test
  void shouldPersistTheNewMasterOnceItIsPromoted() {
    world.configure("monitor m 10.0.0.1 6379 1", "down-after-milliseconds m 1000");
    world.sentinel.start();
    FakeServer master = world.server("10.0.0.1", 6379);
    FakeServer replica = world.server("10.0.0.2", 6379).follow(master);
    world.server("10.0.0.3", 6379).follow(master);
    replica.offset = 2_000;
    world.advance(2_000);
    master.stop();
    world.advance(2_500);
    replica.promote();
    world.advance(500);
    assertThat(world.field("failover-state", "master", "m")).isEqualTo("reconf_slaves");
    assertThat(world.disk)
        .contains(
            List.of("monitor", "m", "10.0.0.2", "6379", "1"),
            List.of("known-replica", "m", "10.0.0.1", "6379"),
            List.of("known-replica", "m", "10.0.0.3", "6379"));
  }

  @Test
  void shouldDeduplicateReplicasThatResolveToTheSameAddress() {
    world.configure(
        "resolve-hostnames yes",
        "monitor m 10.0.0.1 6379 1",
        "known-replica m redis-1 6379",
        "known-replica m redis-2 6379");
    world.hosts.put("redis-1", "10.0.0.2");
    world.hosts.put("redis-2", "10.0.0.2");
    world.sentinel.start();
    world.advance(500);
    assertThat(world.sentinel.lines())
        .filteredOn(line -> line.getFirst().equals("known-replica"))
        .hasSize(1);
  }
}
