package dev.millrace.engine.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CpuQuotaTest {
  @TempDir private Path root;

  private void write(String file, String text) throws IOException {
    Files.createDirectories(root.resolve(file).getParent());
    Files.writeString(root.resolve(file), text + "\n");
  }

  @Test
  void theLowestLimitOfACgroupAndItsAncestorsShouldApply() throws IOException {
    write("proc/self/cgroup", "0::/pod/container");
    write("sys/fs/cgroup/pod/container/cpu.max", "max 100000");
    assertThat(new CpuQuota(root).cores()).isInfinite();

    write("sys/fs/cgroup/pod/cpu.max", "50000 100000");
    assertThat(new CpuQuota(root).cores()).isEqualTo(0.5);
  }

  @Test
  void aContainerUnderVersion1ShouldFindItsLimitAtTheRoot() throws IOException {
    write("proc/self/cgroup", "3:cpu,cpuacct:/docker/abc");
    write("sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000");
    write("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "-1");
    assertThat(new CpuQuota(root).cores()).isInfinite();

    write("sys/fs/cgroup/cpu/cpu.cfs_quota_us", "25000");
    assertThat(new CpuQuota(root).cores()).isEqualTo(0.25);
  }
}
