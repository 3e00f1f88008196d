package dev.millrace.engine.bloom;

import dev.millrace.engine.snapshot.ModuleTypeModel;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests Bloom filters during snapshots, memory compaction and lazy freeing. */
class BloomTypeTest {
  private static final int PAGE_BYTES = 4096;

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void shouldSnapshotConsistentlyDuringWritesAndCompaction(long seed, @TempDir Path directory)
      throws Exception {
    try (ModuleTypeModel model =
        new ModuleTypeModel(seed, BloomPlugin::new, BloomTypeTest::write)) {
      for (int round = 0; round < 3; round++) {
        model.checkSnapshot(directory.resolve(round + ".rdb"));
      }
    }
  }

  /**
   * Returns a random write. One filter spans many memory pages, and some writes to it cross page
   * boundaries.
   */
  private static List<Object> write(SplittableRandom random) {
    String large = ModuleTypeModel.KEYS.getLast();
    String small = ModuleTypeModel.KEYS.get(random.nextInt(2));
    return switch (random.nextInt(3)) {
      case 0 ->
          List.of("BF.INSERT", small, "CAPACITY", 8, "EXPANSION", 30, "ITEMS", random.nextLong());
      case 1 -> List.of("BF.INSERT", large, "CAPACITY", 400_000, "ITEMS", random.nextLong());
      default ->
          List.of("BF.LOADCHUNK", large, PAGE_BYTES * random.nextInt(1, 100) + 5, "12345678");
    };
  }
}
