package dev.millrace.engine.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The CPU limit of this process's cgroup and its ancestors. Java reports it only in whole cores.
 *
 * @param root the directory above procfs and cgroupfs
 */
public record CpuQuota(Path root) {
  public static final CpuQuota CURRENT = new CpuQuota(Path.of("/"));

  /** The lowest limit; infinite if there is none. */
  public double cores() {
    double v1 =
        Cgroups.ownAndAncestors(root, "cpu")
            .mapToDouble(group ->
                cores(read(group, "cpu.cfs_quota_us") + " " + read(group, "cpu.cfs_period_us")))
            .reduce(Double.POSITIVE_INFINITY, Math::min);
    return Cgroups.ownAndAncestors(root, "")
        .mapToDouble(group -> cores(read(group, "cpu.max")))
        .reduce(v1, Math::min);
  }

  /** Without a limit, the quota is "max" or -1. */
  private static double cores(String quotaAndPeriod) {
    String[] words = quotaAndPeriod.split(" ", -1);
    return quotaAndPeriod.matches("\\d+ \\d+")
        ? Double.parseDouble(words[0]) / Double.parseDouble(words[1])
        : Double.POSITIVE_INFINITY;
  }

  private static String read(Path group, String file) {
    try {
      return Files.readString(group.resolve(file)).strip();
    } catch (IOException e) {
      return "";
    }
  }
}
