package dev.millrace.tools.combinations;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.tools.Waits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** A master, a replica and three Sentinels. */
final class PairWithSentinels extends Deployment {
  private static final int SENTINELS = 3;
  private static final String NAME = "main";

  PairWithSentinels(Site site) {
    super(site);
  }

  @Override
  void start() throws IOException {
    Shard shard = newShard(NAME);
    startNode(shard, _ -> List.of());
    awaitReady();
    addNode(shard);
    awaitReady();
    for (int i = 0; i < SENTINELS; i++) {
      startSentinel(site.newServer(Server.Role.SENTINEL));
    }
  }

  private void startSentinel(Server sentinel) throws IOException {
    Server master = shards.getFirst().master();
    List<String> lines =
        new ArrayList<>(
            List.of(
                "sentinel monitor main " + master.host + " " + master.port + " 2",
                "sentinel auth-pass main " + site.access.password(),
                "sentinel down-after-milliseconds main " + FAILURE_TIMEOUT_MILLIS,
                "sentinel failover-timeout main " + 3 * FAILURE_TIMEOUT_MILLIS));
    if (site.plan.has(Feature.ACL_USERS)) {
      lines.add("sentinel auth-user main " + site.access.name(Access.User.SENTINEL));
    }
    if (site.plan.has(Feature.HOST_NAMES)) {
      lines.addAll(
          0,
          List.of(
              "sentinel resolve-hostnames yes",
              "sentinel announce-hostnames yes",
              "sentinel announce-ip " + sentinel.host));
    }
    sentinel.configure(lines);
    sentinel.start();
    monitors.add(sentinel);
  }

  @Override
  void addNode(Shard shard) throws IOException {
    Server master = shard.master();
    startNode(shard, _ -> List.of("replicaof " + master.host + " " + master.port));
  }

  @Override
  void removeNode(Shard shard, Server replica) throws Exception {
    super.removeNode(shard, replica);
    forgetAbsentServers();
  }

  @Override
  void failOver(Shard shard) {
    Waits.until(
        "a Sentinel begins the failover",
        () -> monitors.getFirst().run("SENTINEL", "FAILOVER", NAME));
  }

  @Override
  void replaceMonitor(Server lost, boolean atSameAddress) throws IOException {
    monitors.remove(lost);
    forgetAbsentServers();
    startSentinel(atSameAddress ? lost : site.newServer(Server.Role.SENTINEL));
  }

  @Override
  void forgetAbsentServers() {
    monitors.forEach(sentinel -> sentinel.run("SENTINEL", "RESET", NAME));
  }

  @Override
  void changeMonitorsPassword() {
    monitors.forEach(
        sentinel -> sentinel.run("SENTINEL", "SET", NAME, "auth-pass", site.access.password()));
  }

  @Override
  void assertAgreement() {
    Shard shard = shards.getFirst();
    assertMonitorsReportMaster(shard);
    for (Server sentinel : monitors) {
      assertThat(sentinel.run("SENTINEL", "MASTER", NAME))
          .contains("flags, master, ")
          .contains("num-slaves, " + (shard.nodes().size() - 1))
          .contains("num-other-sentinels, " + (SENTINELS - 1));
      assertThat(sentinel.run("SENTINEL", "REPLICAS", NAME))
          .doesNotContain(
              "s_down", "disconnected", "master-link-status, err", "role-reported, master");
      assertThat(sentinel.run("SENTINEL", "SENTINELS", NAME))
          .doesNotContain("s_down", "disconnected");
    }
  }
}
