package dev.millrace.bench.latency;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.millrace.bench.latency.CpuQuota.Parent;
import dev.millrace.bench.latency.CpuQuota.Version;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

class CpuQuotaTest {
  @Test
  void shouldPreferTheCgroupV1CpuController() {
    List<String> mounts =
        List.of(
            "cgroup2 /sys/fs/cgroup/unified cgroup2 rw 0 0",
            "cgroup /sys/fs/cgroup/cpuset cgroup rw,cpuset 0 0",
            "cgroup /sys/fs/cgroup/cpu,cpuacct cgroup rw,cpu,cpuacct 0 0");

    assertThat(Parent.find(mounts, List.of("0::/a", "3:cpuset:/b", "2:cpu,cpuacct:/c")))
        .contains(new Parent(Path.of("/sys/fs/cgroup/cpu,cpuacct/c"), Version.V1));
  }

  @ParameterizedTest
  @CsvSource({"/, /sys/fs/cgroup", "/user.slice/a:b.scope, /sys/fs/cgroup/user.slice"})
  void shouldUseTheParentCgroupUnderCgroupV2(String own, Path expected) {
    assertThat(Parent.find(List.of("none /sys/fs/cgroup cgroup2 rw 0 0"), List.of("0::" + own)))
        .contains(new Parent(expected, Version.V2));
  }

  @Test
  void shouldFindNoParentCgroupIfNoCgroupFileSystemIsMounted() {
    assertThat(Parent.find(List.of("proc /proc proc rw 0 0"), List.of("0::/"))).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(Version.class)
  void shouldFailAndCleanUpIfTheQuotaCannotBeSet(Version version, @TempDir Path plain) {
    for (Path directory : List.of(plain, plain.resolve("missing"))) {
      assertThatIOException()
          .isThrownBy(() -> new CpuQuota(new Parent(directory, version), 1))
          .withMessageContainingAll("a CPU limit", directory.toString(), "run as root");
    }
    assertThat(plain).isEmptyDirectory();
  }
}
