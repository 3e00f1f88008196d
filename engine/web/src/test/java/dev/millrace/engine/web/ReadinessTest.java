package dev.millrace.engine.web;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ReadinessTest {
  private static InfoReply info(String... lines) {
    return InfoReply.parse(String.join("\r\n", lines));
  }

  @Test
  void shouldIncludeRepairAdviceWhenTheClusterIsDown() {
    assertThat(Readiness.clusterFault(info("cluster_state:fail", "cluster_fault:Run this")))
        .contains("CLUSTERDOWN Run this.");
  }

  @Test
  void shouldStayReadyWhileTheClusterStateIsOk() {
    assertThat(Readiness.clusterFault(info("cluster_state:ok", "cluster_fault:Run this")))
        .isEmpty();
  }

  @Test
  void shouldNotBeReadyAsAClusterReplicaBeforeItsFirstSync() {
    assertThat(Readiness.checkClusterReplica(info("cluster_state:ok", "cluster_replica_syncing:1")))
        .isPresent();
    assertThat(Readiness.checkClusterReplica(info("cluster_state:ok"))).isEmpty();
  }

  @Test
  void aBaseThatComesFirstIsNotCalledAFullSync() {
    assertThat(Readiness.checkFields(info("master_sync_in_progress:1", "repl_skip_state:loading")))
        .contains("This replica is loading its master's base (repl_skip_state:loading).");
  }

  @Test
  void aReplicaIsReadyWhileItFetchesItsHistory() {
    assertThat(Readiness.checkFields(info("master_sync_in_progress:0", "repl_skip_state:fetching")))
        .isEmpty();
  }

  @Test
  void aFollowerShouldBeReadyOnlyWhenInSync() {
    assertThat(
            Readiness.checkMember(
                info("master_link_status:up", "consensus_state:following", "consensus_in_sync:0")))
        .get()
        .asString()
        .contains("consensus_state:following");
    assertThat(Readiness.checkMember(info("master_link_status:up", "consensus_in_sync:1")))
        .isEmpty();
  }

  @Test
  void aConnectedButStaleReplicaShouldNotBeReady() {
    assertThat(
            Readiness.checkMember(
                info("master_link_status:up", "master_data_stale:1", "master_data_age_ms:53000")))
        .get()
        .asString()
        .contains("53000");
    assertThat(
            Readiness.checkMember(
                info("master_link_status:up", "master_data_stale:0", "master_data_age_ms:3600000")))
        .as("a delayed replica")
        .isEmpty();
  }
}
