package dev.millrace.packages.kubernetes;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.Program;
import io.fabric8.kubernetes.api.model.ContainerStatus;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.apps.Deployment;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.readiness.Readiness;
import java.io.IOException;
import java.io.InputStream;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** A Helm release of the packaged chart in the test cluster. */
final class Release {
  static final String NAME = "millrace";
  static final String PASSWORD = "made-up \"pass\\word\" #1 é";

  private final Cluster cluster;
  private final Map<String, String> values = new TreeMap<>();
  private boolean isInstalled;

  Release(Cluster cluster) {
    this.cluster = cluster;
    cluster.putSecret("password", Map.of("password", PASSWORD));
    set("image.repository", Cluster.REPOSITORY);
    set("auth.existingSecret", "password");
    set("dnsCacheSeconds", ClusterDns.TTL_SECONDS);
  }

  /** Sets a Helm value. It takes effect at the next call to {@link #apply}. */
  Release set(String name, Object value) {
    values.put(name, value.toString());
    return this;
  }

  boolean isInstalled() {
    return isInstalled;
  }

  /** Lints the chart, installs or upgrades the release, and waits until the rollout is complete. */
  void apply() throws Exception {
    Path chart = Programs.packaged(".tgz");
    helm(chart, "lint", "--strict");
    helm(chart, "upgrade", "--install", NAME);
    isInstalled = true;
    awaitReady();
  }

  /** Renders the chart offline and applies the result with kubectl, as Argo CD does. */
  Program applyRendered() throws IOException {
    Path objects = cluster.supervisor().log("rendered");
    Files.writeString(objects, helm(Programs.packaged(".tgz"), "template", NAME), ISO_8859_1);
    return Program.run(
        Path.of("."),
        Programs.KUBECTL,
        "--kubeconfig=" + cluster.kubeconfig(),
        "apply",
        "--server-side",
        "--field-manager=helm",
        "--filename=" + objects);
  }

  /**
   * Runs a server-side dry run of an upgrade with one additional value. Throws if it is rejected.
   */
  void tryUpgrade(String value) throws IOException {
    helm(Programs.packaged(".tgz"), "upgrade", NAME, "--dry-run=server", "--set-string=" + value);
  }

  /**
   * Waits until a container has logged the given text.
   *
   * @param container the pod and the container, joined by a dot, such as {@code node-0.server}
   */
  void awaitLog(String container, String text) throws Exception {
    Path log = cluster.supervisor().log(NAME + "-" + container);
    cluster
        .supervisor()
        .await(container + " logs: " + text, () -> Files.readString(log).contains(text));
  }

  /** Deletes all pods at once, and waits for the new ones. */
  void replacePods() throws Exception {
    List<Pod> old = pods();
    cluster.supervisor().record("Test: deleting all pods");
    cluster.client().pods().delete();
    awaitRecovery(old);
  }

  private String helm(Path chart, String... command) {
    List<String> arguments = new ArrayList<>(List.of(command));
    arguments.add(chart.toString());
    values.forEach((name, value) -> arguments.add("--set=" + name + "=" + value));
    return cluster.helm(arguments);
  }

  /** Uninstalls the release. Also deletes the PersistentVolumeClaims, which Helm would keep. */
  void destroy() throws Exception {
    cluster.helm(List.of("uninstall", NAME));
    isInstalled = false;
    cluster.supervisor().await("all pods are gone", () -> pods().isEmpty());
    assertThat(cluster.client().persistentVolumeClaims().delete()).isNotEmpty();
    cluster
        .supervisor()
        .await(
            "all claims are gone",
            () -> cluster.objects().all(PersistentVolumeClaim.class).isEmpty());
  }

  void awaitReady() throws Exception {
    cluster
        .supervisor()
        .await(
            "every pod is ready and up to date",
            () ->
                pods().stream()
                        .allMatch(pod -> Readiness.isPodReady(pod) && !pod.isMarkedForDeletion())
                    && cluster.client().apps().statefulSets().list().getItems().stream()
                        .allMatch(this::isRolledOut)
                    && cluster.client().apps().deployments().list().getItems().stream()
                        .allMatch(Release::isRolledOut));
  }

  private boolean isRolledOut(StatefulSet set) {
    // Count the pods directly, because the StatefulSet's status may still include a deleted pod.
    List<Pod> pods = pods(set.getMetadata().getName().substring(NAME.length() + 1));
    return pods.stream().filter(Readiness::isPodReady).count() == set.getSpec().getReplicas()
        && set.getMetadata().getGeneration().equals(set.getStatus().getObservedGeneration())
        && set.getSpec().getReplicas().equals(set.getStatus().getUpdatedReplicas())
        && Readiness.isStatefulSetReady(set);
  }

  private static boolean isRolledOut(Deployment deployment) {
    return deployment
            .getMetadata()
            .getGeneration()
            .equals(deployment.getStatus().getObservedGeneration())
        && deployment.getSpec().getReplicas().equals(deployment.getStatus().getUpdatedReplicas())
        && Readiness.isDeploymentReady(deployment);
  }

  List<Pod> pods() {
    return cluster.objects().all(Pod.class);
  }

  /** Returns the pods of the given components: node, voter, proxy or backup. */
  List<Pod> pods(String... components) {
    return pods().stream()
        .filter(pod ->
            List.of(components)
                .contains(pod.getMetadata().getLabels().get("app.kubernetes.io/component")))
        .toList();
  }

  /** Waits until each of these pods has been replaced or restarted, and all are ready again. */
  void awaitRecovery(List<Pod> affected) throws Exception {
    Set<String> before = affected.stream().map(Release::incarnation).collect(Collectors.toSet());
    cluster
        .supervisor()
        .await(
            "the pods have restarted",
            () -> pods().stream().map(Release::incarnation).noneMatch(before::contains));
    awaitReady();
  }

  static String incarnation(Pod pod) {
    return pod.getMetadata().getUid()
        + pod.getStatus().getContainerStatuses().stream()
            .map(ContainerStatus::getRestartCount)
            .toList();
  }

  /** A metric from a pod's HTTP port, or NaN while the pod does not report it. */
  static double metric(Pod pod, String name) {
    int port =
        pod.getSpec().getContainers().getFirst().getPorts().stream()
            .filter(named -> named.getName().equals("http"))
            .findFirst()
            .orElseThrow()
            .getContainerPort();
    URI uri = URI.create("http://%s:%d/metrics".formatted(pod.getStatus().getPodIP(), port));
    try (InputStream body = uri.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
      return new String(body.readAllBytes(), UTF_8)
          .lines()
          .filter(line -> line.startsWith(name + " ") || line.startsWith(name + "{"))
          .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
          .findFirst()
          .orElse(Double.NaN);
    } catch (IOException _) {
      return Double.NaN;
    }
  }
}
