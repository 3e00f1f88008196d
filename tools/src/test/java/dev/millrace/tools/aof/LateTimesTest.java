package dev.millrace.tools.aof;

import static dev.millrace.aof.format.TimeMark.Origin.LATE_RECEIPT;
import static dev.millrace.aof.format.TimeMark.Origin.RECEIPT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.recovery.WriteTimesFile;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests times in the AOF of a replica that was away from second 10 to 60, and caught up by 62. */
class LateTimesTest {
  private static final long START = 1_700_000_000_000L;

  @TempDir Path data;
  private final ByteArrayOutputStream stream = new ByteArrayOutputStream();

  private void receive(WriteTimesFile times, int second, TimeMark.Origin origin, String command)
      throws IOException {
    times.append(new TimeMark(stream.size(), START + second * 1000L, origin), 0);
    stream.writeBytes(RequestWriter.encode(StandardCharsets.UTF_8, List.of(command.split(" "))));
    times.append(new TimeMark(stream.size(), START + second * 1000L + 999, origin), 0);
  }

  private BranchTimes afterMissing(String command) throws IOException {
    Path log = Files.createDirectory(data.resolve(Branch.DIRECTORY));
    WriteTimesFile times = new WriteTimesFile(log);
    receive(times, 0, RECEIPT, "SET a 1");
    receive(times, 9, RECEIPT, "SET a 2");
    receive(times, 60, LATE_RECEIPT, "PING");
    receive(times, 61, LATE_RECEIPT, command);
    receive(times, 70, RECEIPT, "SET a 3");
    SegmentName segment = new SegmentName(0);
    Files.write(log.resolve(segment.fileName()), stream.toByteArray());
    Manifest.EMPTY.plus(segment).write(new FileSegmentStore(log), "appendonly.aof");
    return Timeline.of(data).newest().times();
  }

  @Test
  void aTimeAtWhichTheReplicaMayHaveLackedWritesShouldBeRefused() throws IOException {
    BranchTimes times = afterMissing("SET b 1");
    for (long millis : List.of(30_999L, 60_999L)) {
      assertThatThrownBy(() -> times.offsetAt(START + millis)).hasMessageContaining("not known");
    }
    assertThat(times.offsetAt(START + 5_999)).isEqualTo(27);
    assertThat(times.offsetAt(START + 65_999)).isEqualTo(stream.size() - 27);
  }

  @Test
  void aWriteThatWasReceivedLateShouldNotPassForAsRecentAsItsReceipt() throws IOException {
    afterMissing("DEL b");
    CommandTimes times = new CommandTimes(Timeline.of(data).newest(), 0);
    long deletionEnd = stream.size() - 27L;

    assertThat(times.isFrom(deletionEnd, START + 9_000)).isTrue();
    assertThat(times.isFrom(deletionEnd, START + 30_000)).isFalse();
    assertThat(times.isFrom(stream.size(), START + 70_000)).isTrue();
  }

  @Test
  void anOutageWithoutWritesShouldBeRestorable() throws IOException {
    assertThat(afterMissing("PING").offsetAt(START + 30_999)).isEqualTo(54);
  }
}
