package dev.millrace.packages.kubernetes;

import io.fabric8.kubernetes.client.KubernetesClient;
import java.nio.file.Path;
import java.util.Map;
import java.util.Queue;

/**
 * The state shared by all pods on the cluster's only node.
 *
 * @param images the available container images, keyed by the image name that pod specs use
 * @param incidents descriptions of containers that exited or were killed unexpectedly
 * @param pods the directory that holds one subdirectory per pod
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
