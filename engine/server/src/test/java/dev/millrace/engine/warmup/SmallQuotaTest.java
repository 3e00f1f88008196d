package dev.millrace.engine.warmup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.CpuQuota;
import dev.millrace.engine.net.Machine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that no warm-up runs under a CPU quota of less than one core. */
class SmallQuotaTest {
  @TempDir Path root;

  private record IdleHost(Config config, BlockingQueue<WarmUp.State> states) implements Host {
    @Override
    public String transport() {
      return "nio";
    }

    @Override
    public boolean isReplica() {
      return false;
    }

    @Override
    public boolean isCurrentReplica() {
      return false;
    }

    @Override
    public boolean isBusy() {
      return false;
    }

    @Override
    public void report(WarmUp.State state) {
      states.add(state);
    }

    @Override
    public Guest newGuest(Machine machine, Configurer configurer, Runnable onFatal) {
      throw new AssertionError("a temporary server was started");
    }
  }

  private CpuQuota limitTo(int millicores) throws IOException {
    Path group = Files.createDirectories(root.resolve("sys/fs/cgroup"));
    Files.writeString(group.resolve("cpu.max"), millicores * 100 + " 100000\n");
    return new CpuQuota(root);
  }

  @Test
  void theWarmUpShouldBeSkippedBeforeTheDatasetIsLoaded() throws IOException, InterruptedException {
    IdleHost host = new IdleHost(new Config(), new LinkedBlockingQueue<>());

    new WarmUp(host, limitTo(200)).begin();

    assertThat(host.states.take()).isEqualTo(WarmUp.State.WAITING);
    assertThat(host.states.poll(20, TimeUnit.SECONDS)).isEqualTo(WarmUp.State.SKIPPED);
  }

  @Test
  void aQuotaThatFallsBelowOneCoreShouldEndTheRehearsal() throws IOException {
    Room room = new Room(new Config(), limitTo(1000));
    assertThat(room.lackOfCpu()).isEmpty();

    CpuQuota _ = limitTo(999);

    assertThat(room.keepsReserve()).isFalse();
    assertThatThrownBy(() -> room.require(Stage.Part.REQUESTS))
        .hasMessage("it needs a CPU limit of one core or more, and the limit is 999m");
  }
}
