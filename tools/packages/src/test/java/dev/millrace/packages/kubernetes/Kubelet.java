package dev.millrace.packages.kubernetes;

import static java.util.Objects.requireNonNull;

import io.fabric8.kubernetes.api.model.NodeBuilder;
import io.fabric8.kubernetes.api.model.Pod;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * A fake scheduler and kubelet for a single-node cluster. It runs a {@link PodLifecycle} for each
 * pod. The real kubelet is not used because it would change the machine's kernel settings and
 * cgroups.
 */
final class Kubelet {
  private final Node node;
  private final Map<String, PodLifecycle> byUid = new ConcurrentHashMap<>();

  Kubelet(Node node) {
    this.node = node;
    node.client()
        .resource(new NodeBuilder().withNewMetadata().withName(Node.NAME).endMetadata().build())
        .create();
  }

  void reconcile() {
    for (Pod pod : node.objects().all(Pod.class)) {
      if (!byUid.containsKey(pod.getMetadata().getUid())) {
        PodLifecycle lifecycle = new PodLifecycle(pod, node);
        byUid.put(pod.getMetadata().getUid(), lifecycle);
        node.supervisor().start(lifecycle::run);
      }
    }
  }

  void inject(Pod pod, PodLifecycle.Fault fault) {
    node.supervisor().record("Test: " + fault + " of " + pod.getMetadata().getName());
    requireNonNull(byUid.get(pod.getMetadata().getUid())).inject(fault);
  }
}
