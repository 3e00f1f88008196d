package dev.millrace.engine.admin.hotkeys;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.memory.Memory;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class HeavyKeysTest {
  @AutoClose private final Arena arena = Arena.ofConfined();
  private final long address = arena.allocate(2048).address();
  private final HeavyKeys keys = new HeavyKeys(new SplittableRandom(2));

  @BeforeEach
  void adopt() {
    Memory.adopt(address, 2048);
  }

  @AfterEach
  void disown() {
    Memory.disown(address);
  }

  private void add(String name, long weight) {
    Memory.put(address, name.getBytes(StandardCharsets.ISO_8859_1), 0, name.length());
    keys.add(new SplittableRandom(name.hashCode()).nextLong(), address, name.length(), weight);
  }

  @Test
  void shouldFindKeysThatBecomeHotLate() {
    SplittableRandom random = new SplittableRandom(1);
    Map<String, Long> exact = new HashMap<>();
    for (int i = 0; i < 400_000; i++) {
      String name = i > 200_000 && random.nextBoolean() ? "hot" + random.nextInt(64) : "cold" + i;
      long weight = random.nextLong(1, 100);
      exact.merge(name, weight, Long::sum);
      add(name, weight);
    }

    assertThat(keys.top(64))
        .hasSize(64)
        .allSatisfy(key -> {
          long weight = exact.getOrDefault(key.name(), 0L);
          assertThat(key.name()).startsWith("hot");
          assertThat(key.weight()).isBetween(weight * 90 / 100, weight);
        });
  }

  @Test
  void l7_aLongKeyNameShouldBeTruncated() {
    String kept = "x".repeat(HeavyKeys.NAME_BYTES_MAX);
    add(kept, 2);
    add(kept + "yz", 1);

    assertThat(keys.top(3))
        .extracting(HeavyKeys.Key::name)
        .containsExactly(kept, kept + "... (2 more bytes)");
  }
}
