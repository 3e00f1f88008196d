package dev.millrace.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.tools.aof.DirectoryLocation;
import dev.millrace.tools.aof.Timeline;
import dev.millrace.tools.backup.target.BranchWriter;
import dev.millrace.tools.store.MemoryStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.IntUnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Restores by time from backups of a master that writes once a second, with a clock that jumps. */
@Tag("slow")
class WrongClockTest {
  private static final int SECONDS = 40;

  @TempDir Path root;
  private final ModelMaster master = new ModelMaster();
  private final MemoryStore bucket = new MemoryStore(master);
  private final long start = master.second();
  private final long[] offsets = new long[SECONDS];

  private long millisAt(int second) {
    return (start + second) * 1000 + 999;
  }

  /**
   * A full sync begins a new branch at {@code branchAt}; {@code error} is the clock's in seconds.
   */
  private BackupReader backUp(boolean inBucket, int branchAt, IntUnaryOperator error)
      throws IOException {
    try (SteppedBackup backup =
        inBucket ? new SteppedBackup(master, bucket, root, 1) : new SteppedBackup(master, root)) {
      backup.target.flush();
      for (int from = 0; from < SECONDS; from += 4) {
        if (from == 0 || from == branchAt) {
          backup.target.begin(master.id(), master.offset(), 0, out -> out.write(master.dataset()));
        }
        try (BranchWriter writer = backup.target.append(master.id())) {
          for (int second = from; second < from + 4; second++) {
            master.tick(1);
            offsets[second] = master.offset();
            byte[] write = master.streamFrom(writer.received());
            writer.append(write, write.length);
            writer.commit(
                List.of(
                    new TimeMark(
                        master.offset(),
                        millisAt(second + error.applyAsInt(second)),
                        TimeMark.Origin.MASTER)));
          }
          writer.roll();
        }
        backup.target.flush();
      }
    }
    return inBucket ? BackupReader.of(bucket, root) : new BackupReader(new DirectoryLocation(root));
  }

  @ParameterizedTest
  @CsvSource({
    "true,7200,0",
    "false,7200,0",
    "true,-7200,0",
    "false,-7200,0",
    "true,7200,12",
    "false,-7200,12"
  })
  void onlyThePeriodsWithAWrongClockShouldBeRefused(boolean inBucket, int jump, int branchAt)
      throws IOException {
    IntUnaryOperator error = second -> List.of(11, 12, 13, 25, 26).contains(second) ? jump : 0;
    try (BackupReader reader = backUp(inBucket, branchAt, error)) {
      Timeline timeline = reader.location().timeline();
      for (int second = 0; second < SECONDS; second++) {
        long millis = millisAt(second);
        if (error.applyAsInt(second) == 0) {
          assertThat(timeline.atTime(millis).offset())
              .as("at %d", second)
              .isEqualTo(offsets[second]);
        } else {
          assertThatThrownBy(() -> timeline.atTime(millis)).hasMessageContaining("(offset ");
        }
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aTimeThatTheClockShowedTwiceShouldBeRefusedWithBothOffsets(boolean inBucket)
      throws IOException {
    try (BackupReader reader = backUp(inBucket, 0, second -> second < 22 ? 0 : -10)) {
      Timeline timeline = reader.location().timeline();
      assertThatThrownBy(() -> timeline.atTime(millisAt(15)))
          .hasMessageContainingAll("ambiguous", "offset " + offsets[15], "offset " + offsets[25]);
      assertThat(timeline.atTime(millisAt(11)).offset()).isEqualTo(offsets[11]);
      assertThat(timeline.atTime(millisAt(22)).offset()).isEqualTo(offsets[32]);
    }
  }

  @Test
  void aSmallCorrectionShouldRefuseNothing() throws IOException {
    try (BackupReader reader = backUp(false, 0, second -> second < 22 ? 0 : -2)) {
      assertThat(reader.location().timeline().atTime(millisAt(20)).offset()).isEqualTo(offsets[20]);
    }
  }
}
