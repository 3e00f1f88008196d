package dev.millrace.engine.warmup;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.CpuQuota;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RoomTest {
  @Test
  void aStageThatWouldExceedTheMemoryFormulaShouldBeRefusedWithItsFigures(@TempDir Path root) {
    Config config = new Config();
    config.memory.maxmemory.value(2 << 20);

    assertThatThrownBy(() -> new Room(config, new CpuQuota(root)).require(Stage.Part.REPLICATION))
        .hasMessage(
            "it needs 168 MB, and with this maxmemory the process should stay within 195 MB");
  }
}
