package dev.millrace.packages.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Pod;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.ObjectMapper;

@Tag("long")
class PodFeaturesTest {
  private static List<String> unsupported(String container) throws IOException {
    String pod =
        """
        {"spec": {"securityContext": {"runAsUser": 999, "runAsGroup": 999}, "initContainers": [%s]}}
        """
            .formatted(container);
    return PodFeatures.unsupported(new ObjectMapper().readValue(pod, Pod.class));
  }

  @Test
  void shouldReportEveryUnsupportedPodField() throws IOException {
    assertThat(
            unsupported(
                """
                {"command": ["sh"], "resources": {"limits": {"cpu": "1"}}, "livenessProbe": {"httpGet": {"scheme": "HTTP"}}}
                """))
        .isEmpty();
    assertThat(
            unsupported(
                """
                {"command": ["echo", "$(NAME)"], "volumeMounts": [{"name": "a", "subPath": "b"}], "livenessProbe": {"httpGet": {"scheme": "HTTPS"}}}
                """))
        .containsExactlyInAnyOrder(
            "variable expansion in initContainers.command",
            "initContainers.volumeMounts.subPath=b",
            "initContainers.livenessProbe.httpGet.scheme=HTTPS");
  }
}
