package dev.millrace.tools.backup;

import static dev.millrace.aof.format.TimeMark.Origin.MASTER;
import static dev.millrace.aof.format.TimeMark.Origin.RECEIPT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.aof.Timeline;
import dev.millrace.tools.backup.target.BackupDirectory;
import dev.millrace.tools.backup.target.BackupTarget;
import dev.millrace.tools.backup.target.BranchWriter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests restores by times that another node than the writer has passed on. */
class CarriedTimesTest {
  private final ModelMaster master = new ModelMaster();
  private final long millis = master.millis();

  @TempDir Path directory;

  private long write() {
    master.tick(1);
    return master.offset();
  }

  private RestorePoint restore(long at, TimeMark... marks) throws IOException {
    try (BackupTarget target = new BackupDirectory(directory, master, _ -> {})) {
      target.acquire();
      target.begin(master.id(), 0, 0, out -> out.write(new ModelMaster().dataset()));
      try (BranchWriter writer = target.append(master.id())) {
        byte[] stream = master.streamFrom(0);
        writer.append(stream, stream.length);
        writer.commit(List.of(marks));
      }
    }
    return Timeline.of(directory).atTime(at);
  }

  @Test
  void aTimeThatAnEarlierReleaseFetchedShouldIncludeTheLastCommandOfItsSegment()
      throws IOException {
    long segmentEnd = write();
    long end = write();

    RestorePoint point =
        restore(
            millis + 500,
            new TimeMark(segmentEnd - 1, millis, MASTER),
            new TimeMark(end, millis + 1000, MASTER));

    assertThat(point.offset()).isEqualTo(segmentEnd);
  }

  @Test
  void aPauseThatEndsInATimeOfReceiptShouldNotCountAsTheMasters() throws IOException {
    long end = write();

    RestorePoint point =
        restore(
            millis + 5000,
            new TimeMark(end, millis, MASTER),
            new TimeMark(end, millis + 9000, RECEIPT));

    assertThat(point.time()).isEqualTo(new TimeMark(end, millis + 5000, RECEIPT));
  }
}
