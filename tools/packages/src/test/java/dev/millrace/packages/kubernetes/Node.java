package dev.millrace.packages.kubernetes;

import io.fabric8.kubernetes.client.KubernetesClient;
import java.nio.file.Path;
import java.util.Map;
import java.util.Queue;

/**
 * The state shared by all pods on the cluster's only node.
 *
 * @param images the available images, by the reference used in pod specs
 * @param incidents container exits and kills that no test requested
 * @param pods the parent of the pods' directories
 */
record Node(
    KubernetesClient client,
    ApiObjects objects,
    Supervisor supervisor,
    Provisioner provisioner,
    Addresses addresses,
    Map<String, Image> images,
    Queue<String> incidents,
    Path pods) {
  static final String NAME = "stand-in";
}
