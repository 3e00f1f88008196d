package dev.millrace.engine.memory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class ScratchTest {
  @Test
  void shouldStayUsableAfterMmapFails() {
    try (Scratch scratch = new Scratch()) {
      Memory.putLong(scratch.reserve(Long.BYTES), 7);

      assertThatThrownBy(() -> scratch.reserve(1L << 60)).isInstanceOf(MemoryRefusedError.class);

      assertThat(Memory.getLong(scratch.reserve(Long.BYTES))).isEqualTo(7);
    }
  }
}
