package dev.millrace.tools.analysis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.CutName;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.LiveServer;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.LiveFiles;
import dev.millrace.tools.aof.Moment;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.aof.StreamRange;
import dev.millrace.tools.aof.Timeline;
import dev.millrace.tools.restore.RestoredDirectory;
import dev.millrace.tools.store.LocalFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import redis.clients.jedis.Jedis;

/** Tests the tools on a server's directory from which retention deletes files. */
@Timeout(120)
@Tag("server")
class RestorablePeriodTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  @TempDir Path data;
  @TempDir Path other;

  private static long field(Jedis client, String name) {
    return Long.parseLong(client.info().replaceAll("(?s).*\n" + name + ":(\\S+).*", "$1"));
  }

  /** Writes three segments, each followed by a base, and returns their end offsets. */
  private static List<Long> rewriteThreeTimes(Jedis client) {
    List<Long> ends = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      client.set("key", "value" + i);
      ends.add(field(client, "master_repl_offset"));
      client.bgrewriteaof();
      await()
          .atMost(PATIENCE)
          .until(() ->
              field(client, "aof_rewrite_scheduled") == 0
                  && field(client, "aof_rewrite_in_progress") == 0);
    }
    return ends;
  }

  private List<Long> stoppedAfterThreeRewrites() throws Exception {
    try (LiveServer server = new LiveServer(data)) {
      return rewriteThreeTimes(server.client());
    }
  }

  private CommandLineRun restore(Object... options) {
    return CommandLineRun.of(
        Stream.concat(Stream.of("restore", data, "--dry-run"), Stream.of(options)).toArray());
  }

  private Path file(Object name) {
    return data.resolve(Branch.DIRECTORY).resolve(name.toString());
  }

  @Test
  void migratedKeysShouldBeRestoredOrTheRestoreRefused() throws Exception {
    Files.copy(
        Path.of("src/test/resources/backup-0.2.0/server/dump.rdb"), data.resolve("dump.rdb"));
    assertThat(CommandLineRun.of("aof", "keys", data, "--list").out()).contains("old", "dump.rdb");
    long first = stoppedAfterThreeRewrites().getFirst();
    assertThat(restore("--to", first - 1).out()).contains("db 0  old");

    Files.delete(file(new BaseName(0)));

    assertThat(restore("--to", first - 1).err()).contains("before the oldest restorable point");
    assertThat(CommandLineRun.of("history", data, "key").out()).contains("restore to is " + first);
  }

  @Test
  void anEmptyStartShouldNeedARecordOrTheOperatorsWord() throws Exception {
    long first = stoppedAfterThreeRewrites().getFirst();
    Files.delete(file(new BaseName(first)));
    assertThat(restore("--to", first).out()).contains("db 0  key");

    LocalFiles.delete(file("ledger"));

    assertThat(restore("--to", first).err()).contains("--assume-empty-start");
    assertThat(restore("--to", first, "--assume-empty-start").out()).contains("db 0  key");
  }

  @Test
  void theServerAndTheToolsShouldReportOnePeriodAndNameItsLimit() throws Exception {
    try (LiveServer server = new LiveServer(data, "--aof-retention-size", "1")) {
      Jedis client = server.client();
      long oldest = rewriteThreeTimes(client).getLast();
      // INFO lacks the time until the last write has its timestamp.
      await()
          .atMost(PATIENCE)
          .ignoreException(NumberFormatException.class)
          .untilAsserted(() -> {
            long seconds = field(client, "log_oldest_restorable_time");
            assertThat(field(client, "log_oldest_restorable_offset")).isEqualTo(oldest);
            assertThat(restore("--to", "@" + seconds).out()).contains("db 0  key");
            assertThat(restore("--to", "1h").err()).contains("because of aof-retention-size");
            assertThat(CommandLineRun.of("aof", "inspect", data).out())
                .contains("offset " + oldest + " (" + Moment.of(seconds * 1000));
          });
    }
  }

  @Test
  void aFullSyncShouldNotInheritTheTimesOfTheDatasetThatItReplaces() throws Exception {
    long before;
    try (LiveServer master = new LiveServer(other, "--repl-diskless-sync-delay", "0");
        LiveServer server = new LiveServer(data)) {
      server.client().set("own", "x".repeat(200));
      master.client().set("foreign", "1");
      before = System.currentTimeMillis();
      server.client().replicaof("127.0.0.1", master.port());
      await().atMost(PATIENCE).until(() -> server.client().exists("foreign"));
      master.client().set("later", "1");
      await().atMost(PATIENCE).until(() -> server.client().exists("later"));
    }

    assertThat(restore("--to", "@" + before).err()).contains("before the oldest restorable point");
  }

  @Test
  void aReportShouldSkipDeletedSegmentsAndARestoreShouldKeepItsFiles() throws Exception {
    List<Long> ends = stoppedAfterThreeRewrites();
    Timeline timeline = Timeline.of(data);
    Branch branch = Timeline.of(data).newest();
    RestorePoint point = timeline.atOffset(ends.get(1) - 1);
    try (LiveFiles files = new LiveFiles()) {
      point.holdIn(files);
      Files.delete(file(new BaseName(ends.get(0))));
      Files.delete(file(new SegmentName(ends.get(0))));
      String _ = RestoredDirectory.write(point, other, false, _ -> {}, null);
    }
    WriteCounts counts = new WriteCounts();
    counts.add(List.of(new StreamRange(branch, 0, branch.end())), _ -> {});

    assertThat(CommandLineRun.of("restore", other, "--dry-run").out()).contains("db 0  key");
    assertThat(counts.total.writes).isEqualTo(2);
    assertThat(counts.skipped).containsExactly(new StreamRange(branch, ends.get(0), ends.get(1)));
  }

  @Test
  void historyShouldListAPeriodAndFailIfAPartOfItIsCorrupt() throws Exception {
    List<Long> ends = stoppedAfterThreeRewrites();
    Path first = file(new SegmentName(0));
    Files.writeString(first, Files.readString(first).replace("key", "kez"));

    CommandLineRun middle =
        CommandLineRun.of("history", data, "key", "--from", ends.get(0), "--to", ends.get(1));
    assertThat(middle.status()).isZero();
    assertThat(middle.out()).contains("db 0  SET key value1").doesNotContain("value2");
    CommandLineRun all = CommandLineRun.of("history", data, "key", "--from", "1h", "--to", "now");
    assertThat(all.status()).isOne();
    assertThat(all.out()).contains("value1", "value2");
    assertThat(all.err()).contains("checksum mismatch");
  }

  @Test
  void aConvertedAofShouldBeRestorableToBeforeItsFirstWrite() throws Exception {
    Files.createDirectory(file(""));
    Files.writeString(
        file("appendonly.aof.manifest"), "file appendonly.aof.1.incr.aof seq 1 type i\n");
    Files.writeString(file("appendonly.aof.1.incr.aof"), "*2\r\n$4\r\nINCR\r\n$3\r\nold\r\n");
    long seconds;
    try (LiveServer server = new LiveServer(data)) {
      seconds =
          await()
              .atMost(PATIENCE)
              .ignoreExceptions()
              .until(() -> field(server.client(), "log_oldest_restorable_time"), time -> time > 0);
      await().until(() -> System.currentTimeMillis() / 1000 > seconds);
      server.client().del("old");
    }

    assertThat(restore("--to", "@" + seconds).out()).contains("db 0  old");
    assertThat(CommandLineRun.of("aof", "dump", data).out()).contains("DEL old");
  }

  @Test
  void theToolsShouldNameTheWritesThatARollbackDiscarded() throws Exception {
    long fork = stoppedAfterThreeRewrites().getFirst();
    Path cut =
        Files.createFile(
            file(new CutName(ReplicationId.random(new SplittableRandom(1)), fork, fork + 1)));

    assertThat(restore("--to", fork).out()).contains("a rollback discarded", cut.toString());
    assertThat(CommandLineRun.of("history", data, "lost").out()).contains(cut.toString());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "aof top DIR",
        "aof keys DIR",
        "aof dump DIR",
        "aof inspect DIR",
        "aof verify DIR",
        "history DIR key",
        "undo DIR key",
        "restore DIR --dry-run"
      })
  void everyToolShouldRefuseADirectoryThatRedisWrote(String command) throws IOException {
    Files.createDirectory(file(""));
    Files.writeString(
        file("appendonly.aof.manifest"), "file appendonly.aof.1.incr.aof seq 1 type i\n");
    Files.createFile(file("appendonly.aof.1.incr.aof"));
    // Redis does not delete the segments that Millrace kept for replicas.
    Files.createFile(file(new SegmentName(0)));

    CommandLineRun run =
        CommandLineRun.of(
            Stream.of(command.split(" "))
                .map(word -> word.replace("DIR", data.toString()))
                .toArray());

    assertThat(run.status()).isOne();
    assertThat(run.err()).contains("Redis or Valkey wrote");
  }
}
