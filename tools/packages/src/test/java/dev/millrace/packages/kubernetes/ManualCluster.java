package dev.millrace.packages.kubernetes;

import dev.millrace.engine.testing.NetworkNamespace;
import dev.millrace.process.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Starts the test cluster and a bucket for manual use, and runs until stopped: {@code mvn package
 * -DskipTests -Pcluster}.
 */
final class ManualCluster {
  private ManualCluster() {}

  @SuppressWarnings("SystemOut") // This is a command-line program.
  static void main() throws Exception {
    if (!NetworkNamespace.isInside()) {
      Process inside =
          NetworkNamespace.program(ServerProcess.newDirectory("cluster"), ManualCluster.class)
              .inheritIO()
              .start();
      Runtime.getRuntime().addShutdownHook(new Thread(inside::destroyForcibly));
      System.out.println(
          "To enter the cluster once it is up: "
              + Programs.resource("enter")
              + " "
              + inside.pid()
              + " [COMMAND …]");
      System.exit(inside.waitFor());
    }
    Cluster cluster = new Cluster("manual");
    Bucket.start(cluster);
    Files.writeString(
        Path.of(System.getenv("HOME"), "environment"),
        "export KUBECONFIG=%s PATH=%s:%s:$PATH\n"
            .formatted(
                cluster.kubeconfig(),
                Path.of(Programs.HELM).getParent(),
                Path.of(Programs.KUBECTL).getParent()));
    System.out.printf(
        """
        The cluster is up.
          chart:  %s
          image:  %s, with the tag %s
          bucket: s3://backups at %s, with its keys in the Secret "%s"
          logs:   %s
        """,
        Programs.packaged(".tgz"),
        Cluster.REPOSITORY,
        Cluster.version(),
        Bucket.ENDPOINT,
        Bucket.SECRET,
        cluster.supervisor().log("events").getParent());
    Thread.currentThread().join();
  }
}
