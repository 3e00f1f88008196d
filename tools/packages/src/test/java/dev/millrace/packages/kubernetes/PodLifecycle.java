package dev.millrace.packages.kubernetes;

import dev.millrace.process.ServerProcess;
import io.fabric8.kubernetes.api.model.BindingBuilder;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.ContainerStatus;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodBuilder;
import io.fabric8.kubernetes.api.model.PodCondition;
import io.fabric8.kubernetes.api.model.PodConditionBuilder;
import io.fabric8.kubernetes.api.model.PodStatus;
import io.fabric8.kubernetes.api.model.PodStatusBuilder;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.client.KubernetesClientException;
import java.net.HttpURLConnection;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Takes one pod from scheduling to deletion. Owned by: its own thread, except for {@link #inject}.
 */
final class PodLifecycle {
  private final Pod pod;
  private final Node node;
  private final List<ContainerLifecycle> initContainers = new ArrayList<>();
  private final List<ContainerLifecycle> containers = new ArrayList<>();
  private final Map<String, PodCondition> conditions = new LinkedHashMap<>();
  private @Nullable PodStatus reported;
  private volatile Fault fault = Fault.NONE;

  /** A fault that a test can inject into the pod. */
  enum Fault {
    NONE,
    /** The pod's processes are killed and restarted. The pod keeps its IP address. */
    CRASH,
    /** The pod is killed and deleted, as after the loss of its machine. */
    LOSS
  }

  PodLifecycle(Pod pod, Node node) {
    this.pod = pod;
    this.node = node;
  }

  /** Requests a fault, which the pod's thread applies at its next poll. Thread-safe. */
  void inject(Fault fault) {
    this.fault = fault;
  }

  void run() throws Exception {
    List<String> unsupported = PodFeatures.unsupported(pod);
    if (!unsupported.isEmpty()) {
      String message = "The kubelet stand-in does not implement " + unsupported;
      publish(
          new PodStatusBuilder()
              .withPhase("Pending")
              .withReason("Unsupported")
              .withMessage(message)
              .build());
      throw new UnsupportedOperationException(pod.getMetadata().getName() + ": " + message);
    }
    if (!schedule()) {
      return;
    }
    Path directory = Files.createDirectories(node.pods().resolve(pod.getMetadata().getUid()));
    PodVolumes volumes = new PodVolumes(pod, node, directory);
    try (Sandbox sandbox = new Sandbox(pod, node.addresses(), directory)) {
      ContainerRuntime runtime = new ContainerRuntime(pod, node, sandbox, volumes, directory);
      Function<Container, ContainerLifecycle> lifecycle =
          container -> new ContainerLifecycle(pod, container, node, runtime, sandbox.address());
      initContainers.addAll(pod.getSpec().getInitContainers().stream().map(lifecycle).toList());
      containers.addAll(pod.getSpec().getContainers().stream().map(lifecycle).toList());
      while (fault != Fault.LOSS
          && current().filter(now -> !now.isMarkedForDeletion()).isPresent()) {
        advance(volumes);
        publish(status(sandbox.address()));
        Thread.sleep(Supervisor.TICK);
      }
      terminate();
      publish(status(sandbox.address()));
    }
    ServerProcess.delete(directory);
    remove();
  }

  /**
   * Binds the pod to the node once its PersistentVolumeClaims are bound. Returns false if the pod
   * is deleted first.
   */
  private boolean schedule() throws InterruptedException {
    while (current().isPresent() && !pod.getSpec().getVolumes().stream().allMatch(this::isUsable)) {
      Thread.sleep(Supervisor.TICK);
    }
    return current().isPresent()
        && succeeds(() ->
            node.client()
                .bindings()
                .inNamespace(pod.getMetadata().getNamespace())
                .resource(
                    new BindingBuilder()
                        .withNewMetadata()
                        .withName(pod.getMetadata().getName())
                        .withUid(pod.getMetadata().getUid())
                        .endMetadata()
                        .withNewTarget()
                        .withKind("Node")
                        .withName(Node.NAME)
                        .endTarget()
                        .build())
                .create());
  }

  private boolean isUsable(Volume volume) {
    return volume.getPersistentVolumeClaim() == null
        || node.objects()
            .find(
                PersistentVolumeClaim.class, pod, volume.getPersistentVolumeClaim().getClaimName())
            .filter(claim ->
                !claim.isMarkedForDeletion() && "Bound".equals(claim.getStatus().getPhase()))
            .isPresent();
  }

  private void advance(PodVolumes volumes) throws Exception {
    if (fault == Fault.CRASH) {
      fault = Fault.NONE;
      all().forEach(ContainerLifecycle::kill);
    }
    try {
      volumes.update();
    } catch (ApiObjects.Missing _) {
      // A Secret or ConfigMap is missing. We can ignore that: running containers keep their old
      // files, and a starting container reports the error itself.
    }
    List<ContainerLifecycle> next =
        initContainers.stream().filter(init -> !init.hasSucceeded()).limit(1).toList();
    for (ContainerLifecycle container : next.isEmpty() ? containers : next) {
      container.advance();
    }
  }

  private void terminate() throws Exception {
    long graceSeconds =
        current().map(now -> now.getMetadata().getDeletionGracePeriodSeconds()).orElse(0L);
    for (ContainerLifecycle container : all()) {
      if (graceSeconds == 0) {
        container.kill();
      }
      container.terminate(graceSeconds);
    }
    while (!all().stream().allMatch(ContainerLifecycle::hasTerminated)) {
      Thread.sleep(Supervisor.TICK);
      for (ContainerLifecycle container : all()) {
        container.advance();
      }
    }
  }

  private void remove() {
    // Delete the pod only if its UID matches, because a newer pod may already have the same name.
    String options =
        "{\"gracePeriodSeconds\": 0, \"preconditions\": {\"uid\": \"%s\"}}"
            .formatted(pod.getMetadata().getUid());
    String path =
        "/api/v1/namespaces/%s/pods/%s"
            .formatted(pod.getMetadata().getNamespace(), pod.getMetadata().getName());
    succeeds(() -> node.client().raw(path, "DELETE", options));
  }

  private PodStatus status(String address) {
    List<ContainerStatus> statuses = containers.stream().map(ContainerLifecycle::status).toList();
    boolean isInitialized = initContainers.stream().allMatch(ContainerLifecycle::hasSucceeded);
    boolean isReady = statuses.stream().allMatch(ContainerStatus::getReady);
    return new PodStatusBuilder()
        .withPhase(phase(isInitialized))
        .withHostIP(Addresses.NODE)
        .withPodIP(address)
        .withConditions(
            condition("PodScheduled", true),
            condition("Initialized", isInitialized),
            condition("ContainersReady", isReady),
            condition("Ready", isReady))
        .withInitContainerStatuses(initContainers.stream().map(ContainerLifecycle::status).toList())
        .withContainerStatuses(statuses)
        .build();
  }

  private String phase(boolean isInitialized) {
    if (containers.stream().allMatch(ContainerLifecycle::hasSucceeded)) {
      return "Succeeded";
    } else if (containers.stream().allMatch(ContainerLifecycle::hasTerminated)
        || initContainers.stream().anyMatch(init -> init.hasTerminated() && !init.hasSucceeded())) {
      return "Failed";
    }
    return isInitialized ? "Running" : "Pending";
  }

  /**
   * Builds a pod condition. If the condition's status is unchanged, keeps the previous transition
   * time, because Kubernetes measures {@code minReadySeconds} from that time.
   */
  private PodCondition condition(String type, boolean holds) {
    PodCondition now =
        new PodConditionBuilder()
            .withType(type)
            .withStatus(holds ? "True" : "False")
            .withLastTransitionTime(Instant.now().truncatedTo(ChronoUnit.SECONDS).toString())
            .build();
    return conditions.merge(
        type, now, (before, _) -> before.getStatus().equals(now.getStatus()) ? before : now);
  }

  private void publish(PodStatus status) {
    Optional<Pod> now = current();
    if (now.isPresent()
        && !status.equals(reported)
        && succeeds(() ->
            node.client()
                .resource(new PodBuilder(now.get()).withStatus(status).build())
                .updateStatus())) {
      reported = status;
    }
  }

  /**
   * Runs an API request. Returns false if the pod was deleted or modified since the last watch
   * event.
   */
  private static boolean succeeds(Runnable request) {
    try {
      request.run();
      return true;
    } catch (KubernetesClientException e) {
      if (e.getCode() == HttpURLConnection.HTTP_NOT_FOUND
          || e.getCode() == HttpURLConnection.HTTP_CONFLICT) {
        return false;
      }
      throw e;
    }
  }

  private Optional<Pod> current() {
    return node.objects()
        .find(Pod.class, pod, pod.getMetadata().getName())
        .filter(now -> now.getMetadata().getUid().equals(pod.getMetadata().getUid()));
  }

  private List<ContainerLifecycle> all() {
    return Stream.concat(initContainers.stream(), containers.stream()).toList();
  }
}
