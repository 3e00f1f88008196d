package dev.millrace.engine.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * The memory available to this process: the machine's memory, or the lowest limit of its cgroup and
 * that cgroup's ancestors.
 *
 * <p>Reads procfs and cgroupfs. Thread-safe.
 */
public final class SystemMemory {
  /** The instance for the current process. */
  public static final SystemMemory CURRENT = new SystemMemory(Path.of("/"));

  private static final long UNKNOWN = Long.MAX_VALUE;

  private final Path root;

  /** Reads procfs and cgroupfs under the given root directory. */
  SystemMemory(Path root) {
    this.root = root;
  }

  /** Total memory available to this process; {@link Long#MAX_VALUE} if unknown. */
  public long bytes() {
    return Math.min(readMeminfo("MemTotal:"), cgroupLimitBytes());
  }

  /** Memory that can still be allocated; {@link Long#MAX_VALUE} if unknown. */
  public long availableBytes() {
    return limitedCgroups()
        .mapToLong(Cgroup::availableBytes)
        .reduce(readMeminfo("MemAvailable:"), Math::min);
  }

  /**
   * The cgroup memory limit if it is below the machine's memory; otherwise {@link Long#MAX_VALUE}.
   */
  public long cgroupLimitBytes() {
    return limitedCgroups().mapToLong(Cgroup::limitBytes).min().orElse(UNKNOWN);
  }

  private long readMeminfo(String field) {
    try {
      for (String line : Files.readAllLines(root.resolve("proc/meminfo"))) {
        if (line.startsWith(field)) {
          String kibibytes = line.substring(field.length()).replace("kB", "").strip();
          return Long.parseLong(kibibytes) * 1024;
        }
      }
    } catch (IOException | NumberFormatException e) {
      // Report the value as unknown.
    }
    return UNKNOWN;
  }

  /** This process's cgroup and its ancestors, if they have a limit. */
  private Stream<Cgroup> limitedCgroups() {
    long machineBytes = readMeminfo("MemTotal:");
    return Stream.of(Version.values())
        .flatMap(version ->
            Cgroups.ownAndAncestors(root, version.controller)
                .map(path -> new Cgroup(path, version)))
        .filter(cgroup -> cgroup.limitBytes() < machineBytes);
  }

  private enum Version {
    V1("memory", "memory.limit_in_bytes", "memory.usage_in_bytes", "total_"),
    V2("", "memory.max", "memory.current", "");

    final String controller;
    final String limitFile;
    final String usageFile;

    /** The prefix of the statistics that include descendants. */
    final String totalPrefix;

    Version(String controller, String limitFile, String usageFile, String totalPrefix) {
      this.controller = controller;
      this.limitFile = limitFile;
      this.usageFile = usageFile;
      this.totalPrefix = totalPrefix;
    }
  }

  private record Cgroup(Path directory, Version version) {
    long limitBytes() {
      return number(directory.resolve(version.limitFile));
    }

    long availableBytes() {
      long limit = limitBytes();
      long used = number(directory.resolve(version.usageFile));
      return limit == UNKNOWN || used == UNKNOWN ? UNKNOWN : limit - used + cacheBytes();
    }

    /** AOF writes can grow the page cache up to the limit, but the kernel can reclaim it. */
    private long cacheBytes() {
      try {
        return Files.readAllLines(directory.resolve("memory.stat")).stream()
            .filter(line -> line.matches(version.totalPrefix + "(in)?active_file \\d{1,18}"))
            .mapToLong(line -> Long.parseLong(line.substring(line.indexOf(' ') + 1)))
            .sum();
      } catch (IOException e) {
        return 0;
      }
    }
  }

  private static long number(Path file) {
    try {
      // A cgroup without a limit reports "max", which fails to parse.
      return Long.parseLong(Files.readString(file).strip());
    } catch (IOException | NumberFormatException e) {
      return UNKNOWN;
    }
  }
}
