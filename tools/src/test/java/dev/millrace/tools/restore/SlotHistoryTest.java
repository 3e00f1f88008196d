package dev.millrace.tools.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.tools.aof.DirectoryLocation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SlotHistoryTest {
  @TempDir Path root;
  private final SplittableRandom random = new SplittableRandom(11);
  private final Map<String, ShardSlots> first = scattered();
  private final Map<String, ShardSlots> second = scattered();

  private Map<String, ShardSlots> scattered() {
    return Map.of(
        "shard-a", new ShardSlots(BitSet.valueOf(random.longs(256).toArray()), new BitSet()),
        "shard-b", new ShardSlots(new BitSet(), BitSet.valueOf(random.longs(1).toArray())));
  }

  private SlotHistory stored(String text) throws IOException {
    Files.writeString(root.resolve(SlotHistory.FILE), text);
    return SlotHistory.of(new DirectoryLocation(root));
  }

  private SlotHistory withAPause() throws IOException {
    return stored("").with(first, 0, 10_000).with(second, 20_000, 60_000);
  }

  @Test
  void slotsShouldBeKnownOnlyNearTheTimesAtWhichTheyWereSeen() throws IOException {
    SlotHistory history = stored(withAPause().text());

    assertThat(history.at(1000).shards()).isEmpty();
    assertThat(history.at(20_000).shards()).isEqualTo(first);
    assertThat(history.at(21_000).shards()).isEmpty();
    assertThat(history.at(59_000).shards()).isEqualTo(second);
  }

  @Test
  void aCorruptLineShouldOnlyMakeItsOwnTimeUnknown() throws IOException {
    SlotHistory history = stored(withAPause().text().replace(",20000,", ",30000,"));

    assertThat(history.at(15_000).shards()).isEmpty();
    assertThat(history.newest()).isEqualTo(second);
  }

  @Test
  void aLongReshardingShouldNotDisplaceTheSlotsBeforeIt() throws IOException {
    SlotHistory history = withAPause();
    for (long millis = 61_000; millis < 100_000; millis += 1000) {
      history = history.with(scattered(), millis - 1000, millis);
    }

    assertThat(history.text().length()).isLessThan(600_000);
    assertThat(history.at(15_000).shards()).isEqualTo(first);
  }
}
