package dev.millrace.engine.persistence.files;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Works out from docs/reference/lost-data.md which replaced datasets must remain. */
class ReplacedFilesTest {
  private record Saved(Path file, int bytes) {}

  private final SplittableRandom random = new SplittableRandom(Long.getLong("millrace.seed", 1));
  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 5})
  void theLargestAndTheNewestFilesShouldOutlastTheCountAndALackOfSpace(int count)
      throws IOException {
    ReplacedFiles files = new ReplacedFiles(() -> directory.resolve("dump.rdb"));
    List<Saved> unrelated = List.of(save("other.rdb", 1, 0), save("dump.rdb.copy", 1, 0));
    List<Saved> kept = new ArrayList<>();
    int second = 0;
    for (int bytes : random.ints(1, 1000).distinct().limit(40).toArray()) {
      Saved newest = save("dump.rdb", bytes, ++second);
      kept.addFirst(newest);
      Saved largest =
          count == 1 ? newest : Collections.max(kept, Comparator.comparingInt(Saved::bytes));
      Set<Saved> promised = new HashSet<>(List.of(newest, largest));

      files.keep(newest.file, count);
      assertThat(intact(kept))
          .hasSize(Math.min(count, kept.size()))
          .containsAll(promised)
          .containsAll(kept.stream().limit(count - 1L).toList());
      if (second % 8 == 0) {
        kept.forEach(_ -> files.deleteOne());
        assertThat(intact(kept)).hasSameElementsAs(promised);
      }
      kept.retainAll(intact(kept));
    }
    assertThat(intact(unrelated)).isEqualTo(unrelated);
  }

  @Test
  void aFileShouldGoOnlyIfThatFreesSpaceOnTheVolumeThatLacksIt() throws IOException {
    ReplacedFiles files = new ReplacedFiles(() -> directory.resolve("dump.rdb"));
    List<Saved> saved = List.of(save("dump.rdb", 10, 1), save("dump.rdb", 20, 2));
    Path otherVolume = Path.of("/proc");

    assertThat(files.deleteOne(otherVolume)).isZero();
    assertThat(intact(saved)).isEqualTo(saved);
    assertThat(files.deleteOne(directory)).isEqualTo(10);
  }

  private Saved save(String suffix, int bytes, int second) throws IOException {
    Path file = directory.resolve("replaced-%040x-7-%s".formatted(random.nextLong(), suffix));
    Files.write(file, new byte[bytes]);
    Files.setLastModifiedTime(file, FileTime.fromMillis(1000L * second));
    return new Saved(file, bytes);
  }

  private static List<Saved> intact(List<Saved> all) {
    return all.stream().filter(saved -> saved.file.toFile().length() == saved.bytes).toList();
  }
}
