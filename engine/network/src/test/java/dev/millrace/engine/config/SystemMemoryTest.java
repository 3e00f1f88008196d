package dev.millrace.engine.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SystemMemoryTest {
  @TempDir private Path root;
  private SystemMemory memory;

  @BeforeEach
  void machineOfEightGigabytes() throws IOException {
    memory = new SystemMemory(root);
    file("proc/meminfo", "MemTotal:        8388608 kB\nMemAvailable:    4194304 kB\n");
  }

  private void file(String name, String content) throws IOException {
    Path file = root.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, content);
  }

  @Test
  void shouldUseHostMemoryWithoutACgroupLimit() throws IOException {
    assertThat(memory.bytes()).isEqualTo(8L << 30);
    file("sys/fs/cgroup/memory.max", "max\n");
    assertThat(memory.bytes()).isEqualTo(8L << 30);
    assertThat(memory.cgroupLimitBytes()).isEqualTo(Long.MAX_VALUE);
    assertThat(memory.availableBytes()).isEqualTo(4L << 30);
  }

  @Test
  void shouldUseAContainersCgroupLimit() throws IOException {
    file("sys/fs/cgroup/memory.max", "536870912\n");
    file("sys/fs/cgroup/memory.current", "100000000\n");
    assertThat(memory.bytes()).isEqualTo(512L << 20);
    assertThat(memory.availableBytes()).isEqualTo((512L << 20) - 100_000_000);
  }

  @Test
  void shouldCountAContainersPageCacheAsAvailable() throws IOException {
    file("sys/fs/cgroup/memory.max", "1000\n");
    file("sys/fs/cgroup/memory.current", "990\n");
    file("sys/fs/cgroup/memory.stat", "anon 300\nshmem 90\ninactive_file 400\nactive_file 200\n");
    assertThat(memory.availableBytes()).isEqualTo(610);
  }

  @Test
  void shouldUseTheCgroupLimitOfASystemdService() throws IOException {
    file("proc/self/cgroup", "0::/system.slice/millrace.service\n");
    file("sys/fs/cgroup/system.slice/millrace.service/memory.max", "1073741824\n");
    assertThat(memory.cgroupLimitBytes()).isEqualTo(1L << 30);
  }

  @Test
  void theLimitAndUsageOfAParentCgroupShouldCount() throws IOException {
    file("proc/self/cgroup", "0::/db.slice/millrace.service\n");
    file("sys/fs/cgroup/db.slice/millrace.service/memory.max", "max\n");
    file("sys/fs/cgroup/db.slice/millrace.service/memory.current", "100\n");
    file("sys/fs/cgroup/db.slice/memory.max", "1000\n");
    file("sys/fs/cgroup/db.slice/memory.current", "900\n");
    assertThat(memory.bytes()).isEqualTo(1000);

    file("sys/fs/cgroup/db.slice/millrace.service/memory.max", "500\n");
    assertThat(memory.bytes()).isEqualTo(500);
    assertThat(memory.availableBytes()).isEqualTo(100);
  }

  @Test
  void theLimitOfAParentShouldCountInCgroupV1() throws IOException {
    file("proc/self/cgroup", "5:cpu,cpuacct:/\n4:memory:/db.slice/millrace.service\n0::/\n");
    file("sys/fs/cgroup/memory/db.slice/memory.limit_in_bytes", "1000\n");
    file("sys/fs/cgroup/memory/db.slice/memory.usage_in_bytes", "900\n");
    file("sys/fs/cgroup/memory/db.slice/memory.stat", "active_file 1\ntotal_active_file 50\n");
    assertThat(memory.bytes()).isEqualTo(1000);
    assertThat(memory.availableBytes()).isEqualTo(150);
  }

  @Test
  void shouldReadCgroupV1Limits() throws IOException {
    file("sys/fs/cgroup/memory/memory.limit_in_bytes", "268435456\n");
    assertThat(memory.bytes()).isEqualTo(256L << 20);
    file("sys/fs/cgroup/memory/memory.limit_in_bytes", "9223372036854771712\n");
    assertThat(memory.bytes()).isEqualTo(8L << 30);
  }

  @Test
  void shouldAcceptMaxmemoryAsAPercentageOfSystemMemory() throws ConfigException {
    Config config = new Config();
    long all = SystemMemory.CURRENT.bytes();
    config.set(List.of("maxmemory", "50%"), true);
    assertThat(config.memory.maxmemory.value()).isBetween(all / 2 - 100, all / 2);
    assertThat(config.memory.maxmemory.text()).doesNotContain("%");
    assertThat(config.memory.maxmemory.fileText()).isEqualTo("50%");
    config.set(List.of("maxmemory", "100mb"), true);
    assertThat(config.memory.maxmemory.fileText()).isEqualTo("100mb");
  }
}
