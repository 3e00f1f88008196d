package dev.millrace.packages.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.informers.cache.Cache;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A pod's network namespace and host name, which outlive restarts of its containers. */
final class Sandbox implements AutoCloseable {
  private final Addresses addresses;
  private final int host;
  private final String hostName;
  private final Process holder;

  Sandbox(Pod pod, Addresses addresses, Path directory) throws IOException {
    this.addresses = addresses;
    host = addresses.allocate(Cache.metaNamespaceKeyFunc(pod));
    hostName = requireNonNullElse(pod.getSpec().getHostname(), pod.getMetadata().getName());
    holder =
        new ProcessBuilder(
                "unshare",
                "--net",
                "--uts",
                Programs.resource("sandbox"),
                Integer.toString(host),
                hostName)
            .redirectErrorStream(true)
            .start();
    String reply = holder.inputReader(UTF_8).readLine();
    if (!"ready".equals(reply)) {
      throw new IOException("Cannot create the network of " + hostName + ": " + reply);
    }

    String domain = pod.getMetadata().getNamespace() + ".svc.cluster.local";
    String subdomain = pod.getSpec().getSubdomain();
    String fullName = subdomain == null ? "" : hostName + "." + subdomain + "." + domain;
    Files.writeString(
        directory.resolve("hosts"),
        "127.0.0.1 localhost\n::1 localhost\n%s %s %s\n".formatted(address(), fullName, hostName));
    Files.writeString(
        directory.resolve("resolv.conf"),
        "search %s svc.cluster.local cluster.local\nnameserver %s\noptions ndots:5\n"
            .formatted(domain, ClusterDns.ADDRESS));
  }

  String address() {
    return Addresses.PREFIX + host;
  }

  String hostName() {
    return hostName;
  }

  /** The command prefix that runs a program in this sandbox. */
  List<String> enter() {
    return List.of("nsenter", "--target", Long.toString(holder.pid()), "--net", "--uts");
  }

  @Override
  public void close() throws IOException {
    holder.getOutputStream().close();
    holder.onExit().join();
    addresses.release(host);
  }
}
