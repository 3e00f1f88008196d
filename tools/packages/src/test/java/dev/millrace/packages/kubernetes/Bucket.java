package dev.millrace.packages.kubernetes;

import dev.millrace.engine.testing.NetworkNamespace;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** An S3 bucket named {@code backups}, served by a SeaweedFS instance that pods can reach. */
final class Bucket {
  static final String ENDPOINT = "http://" + Addresses.NODE + ":8333";

  /** The name of the Secret with the bucket's dummy credentials. */
  static final String SECRET = "bucket";

  private Bucket() {}

  /** Starts the S3 server for this Kubernetes cluster, unless it is already running. */
  static void start(Cluster cluster) throws Exception {
    if (cluster.client().secrets().withName(SECRET).get() != null) {
      return;
    }
    Supervisor supervisor = cluster.supervisor();
    Path directory = NetworkNamespace.newDirectory();
    // Run SeaweedFS in its own loopback-only network namespace. Clients reach it through its Unix
    // socket.
    supervisor.keepRunning(
        "seaweedfs",
        "unshare",
        "--net",
        "sh",
        "-c",
        "ip link set lo up && exec ../../config/seaweedfs \"$0\"",
        directory.toString());
    Path socket = directory.resolve("s3.sock");
    supervisor.await(
        "the bucket exists",
        () -> Files.exists(directory.resolve("ready")) && Files.exists(socket));
    Path config =
        Files.writeString(
            directory.resolve("haproxy.cfg"),
            """
            listen s3
              bind %s
              timeout connect 1m
              timeout client 10m
              timeout server 10m
              server store unix@%s
            """
                .formatted(URI.create(ENDPOINT).getAuthority(), socket));
    supervisor.keepRunning(
        "seaweedfs-proxy", "haproxy", "-db", "-n", "100", "-f", config.toString());
    cluster.putSecret(
        SECRET,
        Map.of("AWS_ACCESS_KEY_ID", "made-up-id", "AWS_SECRET_ACCESS_KEY", "made-up-secret"));
  }
}
