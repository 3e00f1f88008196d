package dev.millrace.packages.kubernetes;

import dev.millrace.engine.testing.BuildDirectory;
import dev.millrace.engine.testing.NetworkNamespace;
import io.fabric8.kubernetes.api.model.NamespaceBuilder;
import io.fabric8.kubernetes.api.model.SecretBuilder;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;

/** A Kubernetes cluster that runs inside a {@link NetworkNamespace} and terminates with it. */
final class Cluster {
  /**
   * The default namespace of the kubeconfig. It enforces the {@code restricted} Pod Security level.
   */
  static final String NAMESPACE = "test";

  static final String DOMAIN = NAMESPACE + ".svc.cluster.local";

  /**
   * The name of the Millrace container image, without a tag. The image from the current build is
   * tagged with the Helm chart's version.
   */
  static final String REPOSITORY = "millrace";

  private final Path directory;
  private final Path kubeconfig;
  private final Node node;
  private final Kubelet kubelet;

  /** Starts a cluster. Cluster and pod logs go to {@code target/kubernetes/NAME}. */
  Cluster(String name) throws Exception {
    if (!NetworkNamespace.isInside()) {
      throw new IllegalStateException(
          "A cluster changes routes and mounts, so it needs a NetworkNamespace");
    }
    Supervisor supervisor =
        new Supervisor(BuildDirectory.PATH.toAbsolutePath().resolve("kubernetes").resolve(name));
    directory = NetworkNamespace.newDirectory();
    Programs.run(Programs.resource("network"), directory);
    kubeconfig = ControlPlane.start(directory, supervisor);
    KubernetesClient client =
        new KubernetesClientBuilder()
            .withConfig(Config.fromKubeconfig(kubeconfig.toFile()))
            .build();
    client
        .resource(
            new NamespaceBuilder()
                .withNewMetadata()
                .withName(NAMESPACE)
                .addToLabels("pod-security.kubernetes.io/enforce", "restricted")
                .endMetadata()
                .build())
        .create();

    ApiObjects objects = new ApiObjects(client);
    Provisioner provisioner = new Provisioner(client, objects, directory.resolve("volumes"));
    node =
        new Node(
            client,
            objects,
            supervisor,
            provisioner,
            new Addresses(),
            new ConcurrentHashMap<>(),
            new ConcurrentLinkedQueue<>(),
            directory.resolve("pods"));
    kubelet = new Kubelet(node);
    supervisor.repeat(kubelet::reconcile);
    supervisor.repeat(provisioner::reconcile);
    supervisor.repeat(new ServiceProxy(objects, supervisor)::reconcile);
    supervisor.start(new ClusterDns(objects)::serve);
    load(version(), Programs.packaged(".image.tar"));
    supervisor.await(
        "the controllers run", () -> client.serviceAccounts().withName("default").get() != null);
  }

  /** Returns the version of the packaged chart. */
  static String version() throws IOException {
    return Programs.packaged(".tgz").getFileName().toString().replaceAll("^millrace-|\\.tgz$", "");
  }

  /** Makes an image archive available to pods, under a tag of {@link #REPOSITORY}. */
  void load(String tag, Path archive) throws IOException {
    node.images()
        .put(
            REPOSITORY + ":" + tag,
            Image.unpack(archive, directory.resolve("images").resolve(tag)));
  }

  /** Runs Helm, and returns what it printed. */
  String helm(List<String> arguments) {
    node.supervisor().record("Test: helm " + String.join(" ", arguments));
    return Programs.run(
        Stream.concat(Stream.of(Programs.HELM, "--kubeconfig=" + kubeconfig), arguments.stream())
            .toArray());
  }

  /** Creates or replaces a Secret. */
  void putSecret(String name, Map<String, String> data) {
    client()
        .resource(
            new SecretBuilder()
                .withNewMetadata()
                .withName(name)
                .endMetadata()
                .withStringData(data)
                .build())
        .serverSideApply();
  }

  /** Returns and clears the {@link Node#incidents}. */
  List<String> takeIncidents() {
    return Stream.generate(node.incidents()::poll).takeWhile(Objects::nonNull).toList();
  }

  Path kubeconfig() {
    return kubeconfig;
  }

  KubernetesClient client() {
    return node.client();
  }

  ApiObjects objects() {
    return node.objects();
  }

  Supervisor supervisor() {
    return node.supervisor();
  }

  Kubelet kubelet() {
    return kubelet;
  }
}
