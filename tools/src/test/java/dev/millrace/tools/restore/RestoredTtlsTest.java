package dev.millrace.tools.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.recovery.WriteTimesFile;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.aof.Branch;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Restores from an AOF with the relative TTLs that Redis before 7.0 replicates. */
@Timeout(120)
@Tag("server")
class RestoredTtlsTest {
  private static final long MINUTE = 60_000;
  private static final long DAY = 24 * 60 * MINUTE;
  private static final int SESSIONS = 20;

  @TempDir Path data;
  @TempDir Path restored;
  private final long start = System.currentTimeMillis() - 60 * MINUTE;
  private WriteTimesFile times;

  /** Writes an AOF that got a session for a day and a lock for 10 s in each minute. */
  @BeforeEach
  void writeAof() throws IOException {
    Path log = Files.createDirectory(data.resolve(Branch.DIRECTORY));
    times = new WriteTimesFile(log);
    ByteArrayOutputStream stream = new ByteArrayOutputStream();
    for (int i = 0; i < SESSIONS; i++) {
      times.append(new TimeMark(stream.size(), start + i * MINUTE, TimeMark.Origin.RECEIPT), 0);
      for (String command :
          List.of("SET lock:" + i + " x PX 10000", "SETEX session:" + i + " 86400 x")) {
        stream.writeBytes(
            RequestWriter.encode(StandardCharsets.UTF_8, List.of(command.split(" "))));
      }
      times.append(new TimeMark(stream.size(), start + i * MINUTE, TimeMark.Origin.RECEIPT), 0);
    }
    SegmentName segment = new SegmentName(0);
    Files.write(log.resolve(segment.fileName()), stream.toByteArray());
    Manifest.EMPTY.plus(segment).write(new FileSegmentStore(log), "appendonly.aof");
  }

  private String restore(Object... options) {
    CommandLineRun run =
        CommandLineRun.of(Stream.concat(Stream.of("restore", data), Stream.of(options)).toArray());
    assertThat(run.status()).as("%s", run).isZero();
    return run.out();
  }

  private void assertSession(RespClient client, int number) {
    assertThat(client.call("PEXPIRETIME", "session:" + number))
        .isEqualTo(start + number * MINUTE + DAY);
  }

  private void assertOnlySessions(RespClient client) {
    assertThat((List<?>) client.call("KEYS", "*")).hasSize(SESSIONS);
    for (int i = 0; i < SESSIONS; i++) {
      assertSession(client, i);
    }
  }

  @Test
  void restoredKeysShouldExpireWhenTheyDid() {
    try (RealRedis target = RealRedis.start()) {
      String address = "127.0.0.1:" + target.port();

      assertThat(restore("--into", address, "--keys", "*:17")).doesNotContain("not recorded");
      assertThat(target.client().text("KEYS", "*")).isEqualTo("[session:17]");
      assertSession(target.client(), 17);

      assertThat(restore("--into", address)).doesNotContain("not recorded");
      assertOnlySessions(target.client());
    }
  }

  @Test
  void aRestoredDirectoryShouldKeepTheExpiries() {
    restore(restored);

    try (LiveServer server = LiveServer.startIn(restored, "--appendonly", "yes")) {
      assertOnlySessions(server.client());
      assertThat(server.log()).doesNotContain("does not record");
    }
  }

  @Test
  void aRestoreWithoutRecordedTimesShouldSaySo() throws IOException {
    times.delete();

    assertThat(restore("--dry-run", "--keys", "session:*"))
        .contains("the times of " + SESSIONS + " commands", "session:17");
  }
}
