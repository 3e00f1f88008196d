package dev.millrace.packages.kubernetes;

import dev.millrace.engine.testing.Program;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;

/**
 * Runs the real Kubernetes control plane: etcd, the API server and the controller manager. These
 * processes end when the test's Linux namespace is destroyed.
 */
final class ControlPlane {
  /**
   * The Kubernetes controllers to enable. The test cluster has only a fake kubelet, so we omit the
   * controllers that need a real node. They would evict the pods.
   */
  private static final String CONTROLLERS =
      "statefulset,deployment,replicaset,job,disruption,endpointslice,garbagecollector,namespace,"
          + "serviceaccount,persistentvolume-binder,pvc-protection,pv-protection";

  private ControlPlane() {}

  /**
   * Starts the control plane, waits until the API server is ready, and returns the administrator's
   * kubeconfig.
   */
  static Path start(Path directory, Supervisor supervisor) throws Exception {
    String token = UUID.randomUUID().toString();
    Path tokens =
        Files.writeString(directory.resolve("tokens.csv"), token + ",admin,admin,system:masters\n");
    Path key = directory.resolve("service-accounts.key");
    Programs.run("openssl", "genrsa", "-out", key, 2048);
    Path kubeconfig =
        Files.writeString(
            directory.resolve("kubeconfig"),
            """
            apiVersion: v1
            kind: Config
            current-context: test
            clusters: [{name: test, cluster: {server: "https://127.0.0.1:6443", certificate-authority: %s/apiserver.crt}}]
            users: [{name: admin, user: {token: %s}}]
            contexts: [{name: test, context: {cluster: test, user: admin, namespace: %s}}]
            """
                .formatted(directory, token, Cluster.NAMESPACE));
    Programs.run("chmod", "600", kubeconfig, tokens);

    supervisor.keepRunning(
        "etcd",
        "etcd",
        "--data-dir=" + directory.resolve("etcd"),
        "--listen-client-urls=http://127.0.0.1:2379",
        "--advertise-client-urls=http://127.0.0.1:2379",
        "--listen-peer-urls=http://127.0.0.1:2380");
    supervisor.keepRunning(
        "kube-apiserver",
        Programs.API_SERVER,
        "--etcd-servers=http://127.0.0.1:2379",
        "--bind-address=127.0.0.1",
        "--advertise-address=" + Addresses.NODE,
        "--endpoint-reconciler-type=none",
        "--cert-dir=" + directory,
        "--token-auth-file=" + tokens,
        "--authorization-mode=RBAC",
        "--service-cluster-ip-range=10.96.0.0/16",
        "--service-account-issuer=https://kubernetes.default.svc",
        "--service-account-key-file=" + key,
        "--service-account-signing-key-file=" + key);
    supervisor.await(
        "the API server has a certificate", () -> Files.exists(directory.resolve("apiserver.key")));
    supervisor.await(
        "the API server is ready",
        () ->
            Program.run(
                        directory,
                        Programs.KUBECTL,
                        "--kubeconfig=" + kubeconfig,
                        "get",
                        "--raw=/readyz")
                    .status()
                == 0);
    supervisor.keepRunning(
        "kube-controller-manager",
        Programs.CONTROLLER_MANAGER,
        "--kubeconfig=" + kubeconfig,
        "--controllers=" + CONTROLLERS,
        "--leader-elect=false",
        "--secure-port=0");
    return kubeconfig;
  }
}
