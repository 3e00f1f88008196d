package dev.millrace.packages.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import dev.millrace.engine.testing.Program;
import io.fabric8.kubernetes.api.model.Container;
import io.fabric8.kubernetes.api.model.EnvFromSource;
import io.fabric8.kubernetes.api.model.EnvVar;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodSecurityContext;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.SecretKeySelector;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;

/** Starts the processes of one pod's containers. Owned by: the pod's thread. */
final class ContainerRuntime {
  private final Pod pod;
  private final Node node;
  private final Sandbox sandbox;
  private final PodVolumes volumes;
  private final Path directory;

  /**
   * A started container.
   *
   * @param parent the process that launched the container. It exits when the container exits, and
   *     with the same status.
   */
  record Started(Process parent, String stopSignal) {
    void terminate() {
      // Ignore the result: kill fails if the process has just exited.
      parent
          .children()
          .forEach(child ->
              Program.run(Path.of("."), "sh", "-c", "kill -s " + stopSignal + " " + child.pid()));
    }

    void kill() {
      parent.children().forEach(ProcessHandle::destroyForcibly);
    }
  }

  ContainerRuntime(Pod pod, Node node, Sandbox sandbox, PodVolumes volumes, Path directory) {
    this.pod = pod;
    this.node = node;
    this.sandbox = sandbox;
    this.volumes = volumes;
    this.directory = directory;
  }

  Started start(Container container) throws Exception {
    volumes.update();
    Image image =
        container.getImage().matches("(.*/)?haproxy:.*")
            ? Image.HAPROXY
            : node.images().get(container.getImage());
    if (image == null) {
      throw new ApiObjects.Missing("Image " + container.getImage());
    }
    List<String> variables = variables(container);
    Path scratch = Files.createTempDirectory(directory, container.getName());
    PodSecurityContext security = pod.getSpec().getSecurityContext();

    List<String> command = new ArrayList<>(sandbox.enter());
    command.addAll(
        List.of("unshare", "--mount", "--pid", "--fork", Programs.resource("container")));
    command.addAll(List.of(scratch.toString(), image.root().toString()));
    command.addAll(
        List.of(security.getRunAsUser().toString(), security.getRunAsGroup().toString()));
    command.add("+" + requireNonNullElse(security.getFsGroup(), security.getRunAsGroup()));
    command.add(image.workingDirectory());
    for (String file : List.of("hosts", "resolv.conf")) {
      command.addAll(List.of(directory.resolve(file).toString(), "/etc/" + file, "ro"));
    }
    container.getVolumeMounts().forEach(mount -> command.addAll(volumes.arguments(mount)));
    command.add("--");
    command.addAll(image.variables());
    command.addAll(variables);
    command.add("--");
    command.addAll(container.getCommand());

    Path log = node.supervisor().log(pod.getMetadata().getName() + "." + container.getName());
    Process parent = Programs.start(log, command);
    Path ready = Path.of(scratch + ".ready");
    node.supervisor()
        .await("a container is set up", () -> !parent.isAlive() || Files.exists(ready));
    if (!Files.exists(ready)) {
      throw new IOException("Cannot set up a container: see " + log);
    }
    return new Started(parent, image.stopSignal());
  }

  private List<String> variables(Container container) throws ApiObjects.Missing {
    List<String> all = new ArrayList<>(List.of("HOSTNAME=" + sandbox.hostName()));
    for (EnvFromSource source : container.getEnvFrom()) {
      secret(source.getSecretRef().getName())
          .forEach((name, value) -> all.add(name + "=" + decode(value)));
    }
    for (EnvVar variable : container.getEnv()) {
      all.add(variable.getName() + "=" + value(variable));
    }
    return all;
  }

  private String value(EnvVar variable) throws ApiObjects.Missing {
    if (variable.getValueFrom() == null) {
      return requireNonNullElse(variable.getValue(), "");
    }
    SecretKeySelector selector = variable.getValueFrom().getSecretKeyRef();
    if (selector == null) {
      return pod.getMetadata().getName();
    }
    String value = secret(selector.getName()).get(selector.getKey());
    if (value == null) {
      throw new ApiObjects.Missing("Key " + selector.getKey() + " of Secret " + selector.getName());
    }
    return decode(value);
  }

  private Map<String, String> secret(String name) throws ApiObjects.Missing {
    return node.objects().require(Secret.class, pod, name).getData();
  }

  private static String decode(String base64) {
    return new String(Base64.getDecoder().decode(base64), UTF_8);
  }
}
