package dev.millrace.engine.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The memory available to this process: the machine's memory, or the cgroup limit of its container
 * or service if that is lower.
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
    long used = readCgroup("memory.current", "memory.usage_in_bytes");
    long limit = cgroupLimitBytes();
    return Math.min(
        readMeminfo("MemAvailable:"),
        used == UNKNOWN || limit == UNKNOWN ? UNKNOWN : limit - used + cacheBytes());
  }

  /**
   * Size of the cgroup's page cache. AOF writes can grow the cache up to the cgroup's memory limit,
   * but the kernel can reclaim it.
   */
  private long cacheBytes() {
    try {
      return Files.readAllLines(cgroupFile("memory.stat", "memory.stat")).stream()
          .filter(line -> line.matches("(in)?active_file \\d{1,18}"))
          .mapToLong(line -> Long.parseLong(line.substring(line.indexOf(' ') + 1)))
          .sum();
    } catch (IOException e) {
      return 0;
    }
  }

  /**
   * The cgroup memory limit if it is below the machine's memory; otherwise {@link Long#MAX_VALUE}.
   */
  public long cgroupLimitBytes() {
    long limit = readCgroup("memory.max", "memory.limit_in_bytes");
    return limit < readMeminfo("MemTotal:") ? limit : UNKNOWN;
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

  private long readCgroup(String file, String v1File) {
    return number(cgroupFile(file, v1File));
  }

  /**
   * Locates a cgroup file of this process. In a container, the file is directly in {@code
   * /sys/fs/cgroup}. For a system service, it is in a subdirectory.
   */
  private Path cgroupFile(String file, String v1File) {
    Path groups = root.resolve("sys/fs/cgroup");
    Path own = groups.resolve(ownCgroup()).resolve(file);
    if (Files.exists(own)) {
      return own;
    }
    Path top = groups.resolve(file);
    return Files.exists(top) ? top : groups.resolve("memory").resolve(v1File);
  }

  private String ownCgroup() {
    try {
      for (String line : Files.readAllLines(root.resolve("proc/self/cgroup"))) {
        if (line.startsWith("0::/")) {
          return line.substring("0::/".length());
        }
      }
    } catch (IOException e) {
      // Fall back to the root cgroup.
    }
    return "";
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
