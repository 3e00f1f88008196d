package dev.millrace.packages.kubernetes;

import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeBuilder;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * A fake storage driver. It creates a volume for each PersistentVolumeClaim, and leaves binding to
 * the real controller.
 */
final class Provisioner {
  private final KubernetesClient client;
  private final ApiObjects objects;
  private final Path volumes;

  Provisioner(KubernetesClient client, ApiObjects objects, Path volumes) {
    this.client = client;
    this.objects = objects;
    this.volumes = volumes;
  }

  Path directory(PersistentVolumeClaim claim) {
    return volumes.resolve("pvc-" + claim.getMetadata().getUid());
  }

  void reconcile() throws IOException {
    for (PersistentVolumeClaim claim : objects.all(PersistentVolumeClaim.class)) {
      if (!Files.exists(directory(claim))) {
        provision(claim);
      }
    }
  }

  private void provision(PersistentVolumeClaim claim) throws IOException {
    Path directory = directory(claim);
    // Mimic a new ext4 file system, which is owned by root and contains lost+found.
    Programs.run("chmod", "700", Files.createDirectories(directory.resolve("lost+found")));
    PersistentVolume volume =
        new PersistentVolumeBuilder()
            .withNewMetadata()
            .withName(directory.getFileName().toString())
            .endMetadata()
            .withNewSpec()
            .withCapacity(claim.getSpec().getResources().getRequests())
            .withAccessModes(claim.getSpec().getAccessModes())
            .withStorageClassName(claim.getSpec().getStorageClassName())
            .withNewHostPath(directory.toString(), "Directory")
            .withNewClaimRef()
            .withNamespace(claim.getMetadata().getNamespace())
            .withName(claim.getMetadata().getName())
            .withUid(claim.getMetadata().getUid())
            .endClaimRef()
            .endSpec()
            .build();
    client.resource(volume).create();
  }
}
