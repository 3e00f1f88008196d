package dev.millrace.bench.latency;

import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * A cgroup that limits the CPU time of one server and its forks, as a container's CPU limit does.
 * It is removed by {@link #close}, or at the end of this JVM.
 */
final class CpuQuota implements Closeable {
  /** The cgroup API version. */
  enum Version {
    V1,
    V2
  }

  /** The parent cgroup, under which the cgroup with the CPU quota is created. */
  record Parent(Path directory, Version version) {
    static Parent ofThisProcess() throws IOException {
      return find(
              Files.readAllLines(Path.of("/proc/self/mounts")),
              Files.readAllLines(Path.of("/proc/self/cgroup")))
          .orElseThrow(() -> new IOException("a CPU quota needs cgroups, and none is mounted"));
    }

    /** Finds the parent cgroup from {@code /proc/self/mounts} and {@code /proc/self/cgroup}. */
    static Optional<Parent> find(List<String> mounts, List<String> memberships) {
      // Try cgroup v1 first. If v1 has the cpu controller, v2 cannot have it.
      return find(Version.V1, mounts, memberships).or(() -> find(Version.V2, mounts, memberships));
    }

    private static Optional<Parent> find(
        Version version, List<String> mounts, List<String> memberships) {
      Optional<Path> root =
          mounts.stream()
              .map(line -> line.split(" ", -1))
              .filter(mount ->
                  version == Version.V1
                      ? mount[2].equals("cgroup") && listsCpu(mount[3])
                      : mount[2].equals("cgroup2"))
              .map(mount -> Path.of(mount[1]))
              .findFirst();
      Optional<Path> own =
          memberships.stream()
              .map(line -> line.split(":", 3))
              .filter(group -> version == Version.V1 ? listsCpu(group[1]) : group[1].isEmpty())
              .map(group -> Path.of(group[2]))
              // In cgroup v2, a non-root cgroup that contains processes cannot enable controllers
              // for its children. So create the new cgroup as a sibling of this process's cgroup.
              .map(path ->
                  version == Version.V2 && path.getParent() != null ? path.getParent() : path)
              .findFirst();
      return root.flatMap(top -> own.map(path -> new Parent(Path.of(top + "/" + path), version)));
    }

    private static boolean listsCpu(String names) {
      return List.of(names.split(",", -1)).contains("cpu");
    }
  }

  /** The CPU quota period. This is the default of the kernel, Docker and Kubernetes. */
  private static final long PERIOD_MICROS = 100_000;

  private static final int REMOVAL_ATTEMPTS = 500;
  private static final long REMOVAL_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final Path directory;

  CpuQuota(Parent parent, double cores) throws IOException {
    try {
      directory = Files.createTempDirectory(parent.directory, "millrace-bench-");
    } catch (IOException e) {
      throw refusal(parent, e);
    }
    Runtime.getRuntime().addShutdownHook(new Thread(this::close));
    long quotaMicros = Math.round(cores * PERIOD_MICROS);
    try {
      switch (parent.version) {
        case V1 -> {
          set("cpu.cfs_period_us", Long.toString(PERIOD_MICROS));
          set("cpu.cfs_quota_us", Long.toString(quotaMicros));
        }
        case V2 -> set("cpu.max", quotaMicros + " " + PERIOD_MICROS);
      }
    } catch (IOException e) {
      close();
      throw refusal(parent, e);
    }
  }

  private static IOException refusal(Parent parent, IOException cause) {
    return new IOException(
        "cannot create a cgroup with a CPU limit in "
            + parent.directory
            + "; run as root, or in a delegated cgroup with the cpu controller ("
            + cause
            + ")",
        cause);
  }

  private void set(String file, String value) throws IOException {
    Files.writeString(directory.resolve(file), value, StandardOpenOption.WRITE);
  }

  /**
   * Returns a wrapper command that joins the cgroup and then runs the server. The server thus
   * already sees its CPU quota at startup.
   */
  List<String> prefix() {
    String members = directory.resolve("cgroup.procs").toString();
    return List.of("/bin/sh", "-c", "echo $$ >\"$0\" && exec \"$@\"", members);
  }

  /** Removes the cgroup. Retries, because removal fails until the killed processes have exited. */
  @Override
  public void close() {
    for (int attempt = 1; ; attempt++) {
      try {
        Files.deleteIfExists(directory);
        return;
      } catch (IOException e) {
        if (attempt == REMOVAL_ATTEMPTS) {
          throw new UncheckedIOException("cannot remove the cgroup " + directory, e);
        }
        LockSupport.parkNanos(REMOVAL_PAUSE_NANOS);
      }
    }
  }
}
