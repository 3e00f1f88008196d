package dev.millrace.packages.kubernetes;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodSecurityContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/**
 * Checks that a pod uses only the fields that the fake kubelet implements, because the kubelet
 * would silently ignore any other field. The {@code pod-features} resource lists the allowed
 * fields.
 */
final class PodFeatures {
  private PodFeatures() {}

  /** The pod's fields that the fake kubelet does not implement. */
  static List<String> unsupported(Pod pod) throws IOException {
    Set<String> accepted =
        Set.copyOf(Files.readAllLines(Path.of(Programs.resource("pod-features"))));
    List<String> found = new ArrayList<>();
    new ObjectMapper()
        .valueToTree(pod.getSpec())
        .forEachEntry((name, value) -> check(name, value, accepted, found));
    // Require the following fields, because the fake kubelet has no defaults for them.
    PodSecurityContext security = pod.getSpec().getSecurityContext();
    if (security == null || security.getRunAsUser() == null || security.getRunAsGroup() == null) {
      found.add("a pod without securityContext.runAsUser and runAsGroup");
    }
    if (Stream.concat(
            pod.getSpec().getInitContainers().stream(), pod.getSpec().getContainers().stream())
        .anyMatch(container -> container.getCommand().isEmpty())) {
      found.add("a container without a command");
    }
    return found;
  }

  private static void check(
      String field, JsonNode value, Set<String> accepted, List<String> found) {
    String path =
        field
            .replace("initContainers", "containers")
            .replaceAll("(startup|liveness|readiness)Probe", "probe");
    if (value.isArray()) {
      value.forEach(element -> check(field, element, accepted, found));
    } else if (value.asString("").matches("(?s).*\\$(\\(\\w+\\)|\\$).*")) {
      found.add("variable expansion in " + field);
    } else if (!accepted.contains(path) && !accepted.contains(path + "=" + value.asString(""))) {
      value.forEachEntry((name, member) -> check(field + "." + name, member, accepted, found));
      if (value.isValueNode()) {
        found.add(field + "=" + value.asString(""));
      }
    }
  }
}
