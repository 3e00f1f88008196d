package dev.millrace.engine.cluster.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.CopyMarks;
import dev.millrace.engine.memory.SlotHashing;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class CopiesTest {
  @Test
  void eachMigrationMarkerKeyShouldHashToTheSlotThatItMarks() {
    for (int slot = 0; slot < SlotHashing.SLOTS; slot++) {
      String mark = new String(CopyMarks.name(slot), StandardCharsets.ISO_8859_1);
      assertThat(Side.slot(mark)).isEqualTo(slot);
    }
  }
}
