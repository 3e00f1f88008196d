package dev.millrace.packages.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodSecurityContext;
import io.fabric8.kubernetes.api.model.Secret;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.VolumeMount;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The host directories that store the volumes of one pod. Owned by: the pod's thread. */
final class PodVolumes {
  private final Pod pod;
  private final ApiObjects objects;
  private final Map<String, Path> sources = new HashMap<>();
  private final Map<Volume, ProjectedFiles> projected = new HashMap<>();

  PodVolumes(Pod pod, Node node, Path directory) throws IOException, ApiObjects.Missing {
    this.pod = pod;
    this.objects = node.objects();
    for (Volume volume : pod.getSpec().getVolumes()) {
      Path source = directory.resolve("volumes").resolve(volume.getName());
      if (volume.getPersistentVolumeClaim() != null) {
        String claim = volume.getPersistentVolumeClaim().getClaimName();
        source =
            node.provisioner().directory(objects.require(PersistentVolumeClaim.class, pod, claim));
        applyGroup(source);
      } else if (volume.getEmptyDir() != null) {
        Files.setAttribute(Files.createDirectories(source), "unix:mode", 0777);
        applyGroup(source);
      } else {
        projected.put(volume, new ProjectedFiles(Files.createDirectories(source)));
      }
      sources.put(volume.getName(), source);
    }
  }

  private void applyGroup(Path volume) throws IOException {
    PodSecurityContext security = pod.getSpec().getSecurityContext();
    Long group = security.getFsGroup();
    if (group == null
        || "OnRootMismatch".equals(security.getFsGroupChangePolicy())
            && Files.getAttribute(volume, "unix:gid").equals(group.intValue())) {
      return;
    }
    Programs.run("chgrp", "-hR", group, volume);
    Programs.run("chmod", "-R", "ug+rwX", volume);
    Programs.run("find", volume, "-type", "d", "-exec", "chmod", "g+s", "{}", "+");
  }

  /** Brings the files of ConfigMaps and Secrets up to date. */
  void update() throws IOException, ApiObjects.Missing {
    Long group = pod.getSpec().getSecurityContext().getFsGroup();
    for (Map.Entry<Volume, ProjectedFiles> entry : projected.entrySet()) {
      Volume volume = entry.getKey();
      if (volume.getSecret() != null) {
        Secret secret = objects.require(Secret.class, pod, volume.getSecret().getSecretName());
        entry.getValue().update(secret.getData(), volume.getSecret().getDefaultMode(), group);
      } else {
        ConfigMap map = objects.require(ConfigMap.class, pod, volume.getConfigMap().getName());
        Map<String, String> files = new HashMap<>(map.getBinaryData());
        map.getData()
            .forEach((name, text) ->
                files.put(name, Base64.getEncoder().encodeToString(text.getBytes(UTF_8))));
        entry.getValue().update(files, volume.getConfigMap().getDefaultMode(), group);
      }
    }
  }

  /**
   * Returns a mount's source, target and access mode, as arguments for the {@code container}
   * script.
   */
  List<String> arguments(VolumeMount mount) {
    boolean isReadOnly =
        Boolean.TRUE.equals(mount.getReadOnly())
            || projected.keySet().stream()
                .anyMatch(volume -> volume.getName().equals(mount.getName()));
    return List.of(
        requireNonNull(sources.get(mount.getName())).toString(),
        mount.getMountPath(),
        isReadOnly ? "ro" : "rw");
  }
}
