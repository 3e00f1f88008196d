package dev.millrace.packages.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.testing.NetworkNamespace;
import io.fabric8.kubernetes.api.model.ContainerPort;
import io.fabric8.kubernetes.api.model.Pod;
import java.io.IOException;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Failure and upgrade scenarios for both modes of the Helm chart, {@code single} and {@code
 * voters}. Each scenario checks that no acknowledged write is lost, every pod becomes ready without
 * intervention, and no container exits unexpectedly. The tests of a subclass share one
 * installation, with a password and TLS. They also share one writer, which connects through the
 * Service.
 */
@Tag("server")
@Tag("long")
@Timeout(900)
@ExtendWith(NetworkNamespace.class)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
abstract class ChartScenarios {
  private static @Nullable Shared shared;

  private final Map<String, String> values;
  Cluster cluster;
  Release release;
  private Issuer issuer;
  RecordingWriter writer;

  private record Shared(Cluster cluster, Release release, Issuer issuer, RecordingWriter writer) {}

  ChartScenarios(Map<String, String> values) {
    this.values = values;
  }

  @BeforeEach
  void startCluster() throws Exception {
    if (shared == null) {
      shared = share(new Cluster(getClass().getSimpleName()), values);
    }
    cluster = shared.cluster;
    release = shared.release;
    issuer = shared.issuer;
    writer = shared.writer;
  }

  private static Shared share(Cluster cluster, Map<String, String> values) throws Exception {
    Issuer issuer = new Issuer(cluster);
    issuer.renew();
    Release release = new Release(cluster).set("tls.existingSecret", Issuer.SECRET);
    values.forEach(release::set);
    String service = Release.NAME + "." + Cluster.DOMAIN;
    return new Shared(
        cluster,
        release,
        issuer,
        new RecordingWriter(cluster.supervisor(), () -> issuer.connect(service, 6379)));
  }

  /**
   * Runs a scenario and checks that the Helm release survives it. Installs the release first if
   * necessary.
   */
  final void survives(Supervisor.Task scenario) throws Exception {
    if (!release.isInstalled()) {
      release.apply();
    }
    writer.verify();
    scenario.run();
    writer.verify();
    release.awaitReady();
    assertThat(cluster.takeIncidents()).isEmpty();
  }

  final void inject(PodLifecycle.Fault fault, List<Pod> pods) throws Exception {
    assertThat(pods).isNotEmpty();
    pods.forEach(pod -> cluster.kubelet().inject(pod, fault));
    release.awaitRecovery(pods);
  }

  @Test
  void shouldRefuseAnotherNameThatWouldStartOnEmptyVolumes() throws Exception {
    survives(() ->
        assertThatThrownBy(() -> release.tryUpgrade("nameOverride=other"))
            .hasMessageContaining("would start on empty volumes"));
  }

  @Test
  void shouldSurviveNewAddressesForAllPods() throws Exception {
    survives(() -> {
      List<Pod> old = release.pods();
      release.replacePods();
      assertThat(addresses(release.pods())).doesNotContainAnyElementsOf(addresses(old));
    });
  }

  private static List<String> addresses(List<Pod> pods) {
    return pods.stream()
        .map(pod -> pod.getMetadata().getName() + " " + pod.getStatus().getPodIP())
        .toList();
  }

  @Test
  void shouldSurviveARestartOfEverything() throws Exception {
    survives(() -> inject(PodLifecycle.Fault.CRASH, release.pods()));
  }

  @Test
  void shouldReloadARenewedCertificateOnEveryPort() throws Exception {
    survives(() -> {
      List<Pod> servers = release.pods("node", "voter");
      Certificate renewed = issuer.renew();
      for (Pod pod : servers) {
        String host =
            String.join(
                ".", pod.getSpec().getHostname(), pod.getSpec().getSubdomain(), Cluster.DOMAIN);
        for (ContainerPort port : pod.getSpec().getContainers().getFirst().getPorts()) {
          if (!port.getName().equals("http")) {
            cluster
                .supervisor()
                .await(host + " has renewed " + port.getName(), () -> serves(renewed, host, port));
          }
        }
      }
      assertThat(release.pods().stream().map(Release::incarnation))
          .containsAll(servers.stream().map(Release::incarnation).toList());
    });
  }

  private boolean serves(Certificate certificate, String host, ContainerPort port)
      throws IOException {
    try (SSLSocket socket = issuer.connect(host, port.getContainerPort())) {
      boolean isServed = socket.getSession().getPeerCertificates()[0].equals(certificate);
      // Prevent session resumption, because a resumed session would report the old certificate.
      socket.getSession().invalidate();
      return isServed;
    }
  }

  @Test
  @Order(Integer.MAX_VALUE)
  void shouldRestoreItsBackupIntoEmptyVolumes() throws Exception {
    survives(() -> {
      useBackup("s3://backups/release");
      release.apply();
      awaitBackup();
      whileBackedUp();
      restoreIntoEmptyVolumes();
    });
  }

  private void useBackup(String url) throws Exception {
    Bucket.start(cluster);
    release.set("bucket.endpoint", Bucket.ENDPOINT).set("bucket.existingSecret", Bucket.SECRET);
    release.set("backup.url", url);
  }

  private void restoreIntoEmptyVolumes() throws Exception {
    writer.verify();
    writer.pauseDuring(() -> {
      awaitBackup();
      release.destroy();
      release.apply();
    });
    writer.verify();
    awaitBackup();
  }

  /**
   * Runs the subclass's extra scenarios while a backup is running. They need separate testing
   * because a pod that starts with an empty volume may now restore its data from the backup.
   */
  abstract void whileBackedUp() throws Exception;

  /** Waits until the bucket has every write that has been acknowledged so far. */
  private void awaitBackup() throws Exception {
    Pod backup = release.pods("backup").getFirst();
    // Wait for the backup to become active before reading its lag. Until then, the lag metric only
    // shows how long the process has been running.
    cluster
        .supervisor()
        .await("the backup runs", () -> Release.metric(backup, "millrace_backup_active") == 1);
    Instant now = Instant.now().plusSeconds(1);
    cluster
        .supervisor()
        .await(
            "the backup has caught up",
            () ->
                Duration.between(now, Instant.now()).toSeconds()
                    > Release.metric(backup, "millrace_backup_lag_seconds"));
  }
}
