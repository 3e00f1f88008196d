package dev.millrace.packages.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.fabric8.kubernetes.api.model.Pod;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Runs the chart scenarios in {@code voters} mode, with the default of three nodes, three voters
 * and two proxies.
 */
class VoterScenariosTest extends ChartScenarios {
  VoterScenariosTest() {
    // Raise consensus-timeout from its default of 1 s. When six JVMs start together on a small
    // machine, the leader can stall for longer than that.
    super(Map.of("mode", "voters", "nodes.config", "consensus-timeout 3000"));
  }

  @Test
  void shouldSurviveAKilledLeader() throws Exception {
    survives(() -> inject(PodLifecycle.Fault.CRASH, List.of(leader())));
  }

  @Test
  void shouldSurviveTheLossOfTheLeadersVolume() throws Exception {
    survives(() -> loseVolume(leader()));
  }

  @Test
  void shouldSurviveIfOneVoterAfterAnotherLosesItsVolume() throws Exception {
    survives(() -> {
      for (Pod voter : release.pods("voter")) {
        loseVolume(voter);
      }
      // Kill the leader to check that the voters' Raft state has survived. Without that state they
      // cannot elect a new leader.
      inject(PodLifecycle.Fault.LOSS, List.of(leader()));
    });
  }

  @Test
  void aProxyShouldStopInTimeDespiteConnectedClients() throws Exception {
    survives(() -> {
      List<Pod> proxies = release.pods("proxy");
      proxies.forEach(pod -> cluster.client().resource(pod).delete());
      release.awaitRecovery(proxies);
    });
  }

  @Test
  void helmUpgradeShouldAcceptAnotherSecretOnlyIfItHoldsTheSamePassword() throws Exception {
    survives(() -> {
      cluster.putSecret("same", Map.of("password", Release.PASSWORD));
      release.tryUpgrade("auth.existingSecret=same");
      cluster.putSecret("other", Map.of("password", "other"));
      assertThatThrownBy(() -> release.tryUpgrade("auth.existingSecret=other"))
          .hasMessageContaining("cannot change to another password");
    });
  }

  @Test
  void authAndTlsChangesShouldRequireAFullRestart() throws Exception {
    survives(() -> {
      cluster.putSecret("other", Map.of("password", "other"));
      release.set("auth.existingSecret", "other");
      awaitRefusal("auth.existingSecret cannot be changed");
      release.set("auth.existingSecret", "").set("auth.enabled", false);
      awaitRefusal("auth.enabled cannot be turned off");
      release.set("tls.existingSecret", "");
      awaitRefusal("TLS (tls.existingSecret) cannot be turned off");
      writer.verify();
      release.replacePods();

      release.set("auth.existingSecret", "password").set("auth.enabled", true);
      awaitRefusal("auth.enabled cannot be turned on");
      release.set("tls.existingSecret", Issuer.SECRET);
      awaitRefusal("TLS (tls.existingSecret) cannot be turned on");
      release.replacePods();
      assertThat(cluster.takeIncidents())
          .isNotEmpty()
          .allMatch(incident -> incident.contains("/check-voters exited"));
      release.apply();
    });
  }

  private void awaitRefusal(String reason) throws Exception {
    release.applyRendered().outputOfSuccess();
    release.awaitLog("voter-2.check-voters", reason);
    release.awaitLog("node-2.check-voters", reason);
  }

  @Test
  void shouldRejectAModeChangeOnAnExistingVolume() throws Exception {
    survives(() -> {
      assertThat(release.set("mode", "single").applyRendered().output()).contains("Forbidden");
      cluster.client().pods().withName(Release.NAME + "-node-0").delete();
      release.awaitLog("node-0.server", "mode cannot change from voters");
      release.set("mode", "voters").apply();
      assertThat(cluster.takeIncidents())
          .isNotEmpty()
          .allMatch(incident -> incident.contains("node-0/server exited"));
    });
  }

  /**
   * Deletes the volume of node 0 while the other nodes keep running. Node 0 must then sync from the
   * leader. It must not restore the backup, which is what it normally does when its volume is
   * empty.
   */
  @Override
  void whileBackedUp() throws Exception {
    loseVolume(cluster.client().pods().withName(Release.NAME + "-node-0").get());
  }

  private void loseVolume(Pod pod) throws Exception {
    var claim =
        cluster.client().persistentVolumeClaims().withName("data-" + pod.getMetadata().getName());
    String lost = claim.get().getMetadata().getUid();
    claim.delete();
    inject(PodLifecycle.Fault.LOSS, List.of(pod));
    assertThat(claim.get().getMetadata().getUid()).isNotEqualTo(lost);
  }

  private Pod leader() throws Exception {
    List<Pod> leaders = new ArrayList<>();
    cluster
        .supervisor()
        .await(
            "a node leads",
            () ->
                leaders.addAll(
                    release.pods("node").stream()
                        .filter(node -> Release.metric(node, "millrace_writable") == 1)
                        .toList()));
    return leaders.getFirst();
  }
}
