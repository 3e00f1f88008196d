package dev.millrace.aof.ledger;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.aof.integrity.CommandChecksum;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests how a corrupt ledger is told from one that a power failure has torn. */
@Tag("slow")
class LedgerCorruptionTest {
  private static final int RECORDS = 60;
  private static final int HEADER_BYTES = 4;
  private static final int SECTOR = CommandChecksum.SECTOR_BYTES;

  @TempDir Path directory;
  private final List<LedgerRecord> records = new ArrayList<>();
  private byte[] intact = {};

  private Path generation() {
    return directory.resolve("ledger/g-0000000001");
  }

  private Path file() {
    return generation().resolve("19700101F.cq4");
  }

  private void write(LedgerRecord... last) throws IOException {
    for (int i = 0; i < RECORDS; i++) {
      records.add(new LedgerRecord.Retired(i, i + 1, i, "r".repeat(i % 20 == 15 ? 1000 : 1 + i)));
    }
    records.addAll(List.of(last));
    try (LedgerGeneration generation = LedgerGeneration.create(generation())) {
      for (LedgerRecord record : records) {
        generation.append(record);
      }
      generation.complete();
    }
    intact = Files.readAllBytes(file());
  }

  private int startOf(int record) {
    return new String(intact, ISO_8859_1)
            .indexOf(new String(LedgerCodec.encode(records.get(record)), ISO_8859_1))
        - HEADER_BYTES;
  }

  private void flip(int bit) throws IOException {
    byte[] changed = intact.clone();
    changed[bit / 8] ^= (byte) (1 << bit % 8);
    Files.write(file(), changed, StandardOpenOption.WRITE);
  }

  private void zero(int from, int to) throws IOException {
    byte[] changed = intact.clone();
    Arrays.fill(changed, from, to, (byte) 0);
    Files.write(file(), changed, StandardOpenOption.WRITE);
  }

  private List<LedgerRecord> read() throws IOException {
    List<LedgerRecord> read = new ArrayList<>();
    LedgerGeneration.read(generation(), read::add);
    return read;
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 32, RECORDS - 2})
  void l5_aFlippedBitInARecordOrItsHeaderShouldBeReported(int record) throws IOException {
    write();
    int start = startOf(record);
    for (int bit = 0; bit < 8 * 32; bit += bit < 8 * HEADER_BYTES ? 1 : 23) {
      flip(8 * start + bit);
      assertThatThrownBy(this::read, "bit %d", bit).isInstanceOf(CorruptLedgerException.class);
    }
  }

  @Test
  void aLostSectorOrATornLastRecordShouldKeepTheRecordsBeforeIt() throws IOException {
    write();
    for (int record = 1; record < RECORDS - 1; record++) {
      int start = startOf(record);
      int boundary = (start / SECTOR + 1) * SECTOR;
      zero(start, boundary);
      assertThat(read()).isEqualTo(records.subList(0, record));
      zero(boundary, boundary + SECTOR);
      assertThat(read()).containsSequence(records.subList(0, record));
    }
    zero(startOf(RECORDS - 1) + 20, intact.length);
    assertThat(read()).isEqualTo(records.subList(0, RECORDS - 1));
  }

  @Test
  void l5_aLostSectorBeforeACleanStopShouldBeReported() throws IOException {
    write(new LedgerRecord.StoppedCleanly(1, 1));
    int sector = startOf(30) / SECTOR * SECTOR;
    zero(sector, sector + SECTOR);
    assertThatThrownBy(this::read).isInstanceOf(CorruptLedgerException.class);
  }
}
