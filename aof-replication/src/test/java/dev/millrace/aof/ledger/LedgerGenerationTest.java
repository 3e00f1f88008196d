package dev.millrace.aof.ledger;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.files.FileSegmentStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks assumptions about Chronicle's files that a Chronicle upgrade could break. */
class LedgerGenerationTest {
  @TempDir Path directory;

  private List<Long> fileSizes() throws IOException {
    List<Long> sizes = new ArrayList<>();
    for (String name : FileSegmentStore.existing(directory).list()) {
      sizes.add(Files.size(directory.resolve(name)));
    }
    return sizes;
  }

  @Test
  void shouldMapOnlyFullyPreallocatedFiles() throws IOException {
    LedgerRecord record = new LedgerRecord.Rolled(1, 2);
    try (LedgerGeneration generation = LedgerGeneration.create(directory)) {
      generation.append(record);
      generation.complete();
      // Chronicle Queue must use only the two preallocated files, and must not grow them. A
      // Chronicle upgrade that changes the file names or sizes fails this check.
      assertThat(fileSizes()).containsExactlyInAnyOrder(128L << 10, 1280L << 10);
    }
    List<LedgerRecord> read = new ArrayList<>();
    LedgerGeneration.read(directory, read::add);
    assertThat(read).containsExactly(record);
  }

  @Test
  void aZeroFilledLedgerFileShouldBeReadAsEmpty() throws IOException {
    Files.write(directory.resolve("metadata.cq4t"), new byte[128 << 10]);
    List<LedgerRecord> read = new ArrayList<>();
    LedgerGeneration.read(directory, read::add);
    assertThat(read).isEmpty();
  }

  @Test
  void shouldIgnoreLedgerFilesLeftIncompleteByACrash() throws IOException {
    try (LedgerGeneration generation = LedgerGeneration.create(directory)) {
      generation.append(new LedgerRecord.Rolled(1, 2));
    }
    List<LedgerRecord> read = new ArrayList<>();
    LedgerGeneration.read(directory, read::add);
    assertThat(read).isEmpty();
  }
}
