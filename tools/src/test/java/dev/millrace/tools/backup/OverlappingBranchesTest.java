package dev.millrace.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.tools.aof.DirectoryLocation;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.aof.Timeline;
import dev.millrace.tools.backup.target.BranchWriter;
import dev.millrace.tools.store.MemoryStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests restoring by time when two backup histories (branches) cover the same period. */
class OverlappingBranchesTest {
  @TempDir Path root;
  private final ModelMaster master = new ModelMaster();
  private final MemoryStore bucket = new MemoryStore(master);
  private final long start = master.second();

  private TimeMark markAt(long second) {
    return new TimeMark(master.offset(), (start + second) * 1000 + 999, TimeMark.Origin.MASTER);
  }

  /**
   * Backs up six writes, one per second, and then simulates a failover that loses the last four.
   * The backup keeps all six writes on its old branch, and starts a new branch for the new master.
   */
  private SteppedBackup diverged(boolean inBucket, boolean fullSync) throws IOException {
    SteppedBackup backup =
        inBucket ? new SteppedBackup(master, bucket, root, 1) : new SteppedBackup(master, root);
    for (int i = 0; i < 6; i++) {
      master.tick(1);
      backup.step();
    }
    backup.disconnect();
    backup.target.flush();
    master.failOver(4);
    if (fullSync) {
      backup.target.begin(master.id(), master.offset(), 0, out -> out.write(master.dataset()));
    } else {
      backup.target.fork(
          RestorePoint.verified(backup.target.branches().getLast(), master.offset(), null),
          master.id());
    }
    return backup;
  }

  private BackupReader reader(boolean inBucket) {
    return inBucket ? BackupReader.of(bucket, root) : new BackupReader(new DirectoryLocation(root));
  }

  @ParameterizedTest
  @CsvSource({"true,true", "true,false", "false,true", "false,false"})
  void restoringToATimeBeforeAFailoverShouldIncludeTheWritesThatItLost(
      boolean inBucket, boolean fullSync) throws IOException {
    try (SteppedBackup backup = diverged(inBucket, fullSync);
        BranchWriter writer = backup.target.append(master.id())) {
      // The backup already covers seconds 1 to 6, including the writes that the failover lost. The
      // new master lacks those writes, so the backup must ignore the new master's timestamps up to
      // second 6. Otherwise a restore to those seconds would return wrong data after the old
      // master's writes are pruned.
      assertThat(backup.target.lastKnown(master.offset(), true)).isEqualTo(markAt(6));
      master.skip(3);
      master.tick(0);
      writer.commit(List.of(markAt(2), markAt(10)));
    }
    try (BackupReader reader = reader(inBucket)) {
      assertThat(reader.restoreListed(master).stream().map(second -> second - start))
          .containsExactly(1L, 2L, 3L, 4L, 5L, 6L, 10L);
      assertThatThrownBy(() -> reader.location().timeline().atTime(markAt(8).millis()))
          .hasMessageContaining("is in a gap");
      assertThat(reader.status())
          .contains(
              fullSync ? "replaced the data" : "the master went back from offset",
              "restore from " + reader.location().timeline().branches().getFirst().address());
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void restoreShouldPreferTheNewMastersDataForTimesAfterItsFirstWrite(boolean inBucket)
      throws IOException {
    try (SteppedBackup backup = diverged(inBucket, false);
        BranchWriter writer = backup.target.append(master.id())) {
      master.tick(1);
      byte[] write = master.streamFrom(writer.received());
      writer.append(write, write.length);
      writer.commit(List.of(markAt(4), markAt(7)));
    }
    try (BackupReader reader = reader(inBucket)) {
      Timeline timeline = reader.location().timeline();
      assertThat(ModelMaster.dataOf(timeline.atTime(markAt(3).millis())))
          .isEqualTo(master.dataAt(start + 3));
      assertThat(ModelMaster.dataOf(timeline.atTime(markAt(5).millis())))
          .isEqualTo(master.dataAt(start + 7));
      assertThat(reader.status()).contains("a restore by time uses the next branch");
    }
  }
}
