package dev.millrace.tools.backup;

import dev.millrace.tools.aof.BackupOwner;
import dev.millrace.tools.resp.Address;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code backup} that identify the deployment being backed up. */
final class DeploymentOptions {
  @Option(
      names = "--deployment",
      paramLabel = "NAME",
      description =
          "The name of the deployment. The backup records it, and refuses writers with another one. Default: the deployment is recognized by its addresses and its replication history.")
  private String name = "";

  @Option(
      names = "--replace-deployment",
      paramLabel = "OLD",
      description = "Continue a backup that belongs to the deployment OLD with this one's data.")
  private String replaced = "";

  String replaced() {
    return replaced.strip();
  }

  /**
   * Builds this deployment's identity from its name, its addresses and its Sentinel master name.
   */
  BackupOwner at(List<Address> given, String masterName) throws IOException {
    if ((name + masterName).chars().anyMatch(Character::isISOControl)) {
      throw new IOException("--deployment and --master-name take no control characters");
    }
    String suffix = masterName.isEmpty() ? "" : "/" + masterName;
    return new BackupOwner(
        System.currentTimeMillis(),
        name.strip(),
        given.stream().map(address -> qualified(address) + suffix).toList(),
        List.of());
  }

  /** What an earlier writer was given. */
  record Contact(Address address, String masterName) {}

  /**
   * Parses an address that {@link #at} has recorded, and gives it the credentials of {@code own}.
   * Returns null for a loopback address of another machine.
   */
  static @Nullable Contact contactOf(String recorded, Address own) throws IOException {
    String[] parts = recorded.split("/", 2);
    Address address = own.peer(parts[0].replaceFirst("@.*", ""));
    return qualified(address).equals(parts[0])
        ? new Contact(address, parts.length > 1 ? parts[1] : "")
        : null;
  }

  /**
   * Normalizes an address. A loopback address is the same on every machine, so this adds the
   * machine's name: {@code localhost:6379} becomes {@code 127.0.0.1:6379@myhost}.
   */
  private static String qualified(Address address) {
    String text =
        address
            .toString()
            .toLowerCase(Locale.ROOT)
            .replaceAll("^(localhost|\\[::1]):", "127.0.0.1:");
    return text.startsWith("127.") ? text + "@" + hostName() : text;
  }

  /**
   * Returns the host name, from /proc if possible. {@link InetAddress#getLocalHost} uses DNS, which
   * can fail or be slow.
   */
  private static String hostName() {
    try {
      Path linux = Path.of("/proc/sys/kernel/hostname");
      return Files.exists(linux)
          ? Files.readAllLines(linux).getFirst()
          : InetAddress.getLocalHost().getHostName();
    } catch (IOException unknown) {
      return "localhost";
    }
  }
}
