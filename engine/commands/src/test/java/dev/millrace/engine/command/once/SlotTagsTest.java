package dev.millrace.engine.command.once;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.SlotHashing;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class SlotTagsTest {
  @Test
  void shouldProvideAHashTagForEverySlot() {
    SlotTags tags = new SlotTags();
    try (Region text = new Region(64)) {
      for (int slot = 0; slot < SlotHashing.SLOTS; slot++) {
        byte[] key = ("{" + tags.of(slot) + "}notes").getBytes(StandardCharsets.US_ASCII);
        Memory.put(text.address(), key, 0, key.length);
        assertThat(SlotHashing.slot(text.address(), key.length)).isEqualTo(slot);
      }
    }
  }
}
