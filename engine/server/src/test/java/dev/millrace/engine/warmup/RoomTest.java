package dev.millrace.engine.warmup;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.config.Config;
import org.junit.jupiter.api.Test;

class RoomTest {
  @Test
  void aStageThatWouldExceedTheMemoryFormulaShouldBeRefusedWithItsFigures() {
    Config config = new Config();
    config.memory.maxmemory.value(2 << 20);

    assertThatThrownBy(() -> new Room(config).require(Stage.Part.REPLICATION))
        .hasMessage(
            "it needs 152 MB, and with this maxmemory the process should stay within 195 MB");
  }
}
