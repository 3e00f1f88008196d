package dev.millrace.tools.restore;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.command.CopyMarks;
import dev.millrace.engine.offline.KeySelection;
import dev.millrace.engine.offline.PastKeys;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.aof.ShardList;
import dev.millrace.tools.aof.Timeline;
import dev.millrace.tools.backup.target.BackupDirectory;
import dev.millrace.tools.backup.target.BranchWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.util.JedisClusterCRC16;

/**
 * Tests restoring a two-shard backup to a time when a slot was being migrated. The tests write the
 * backup files directly, without a server.
 *
 * <p>The current server adds markers to its replication stream that distinguish slot migration from
 * client writes. Most tests omit these markers, to imitate a backup from an earlier release.
 */
@Tag("slow")
class ClusterRestoreTest {
  private static final ReplicationId ID = new ReplicationId("a".repeat(40));
  private static final long START = 1_700_000_000L;
  private static final int SECONDS = 40;
  private static final int SLOT = JedisClusterCRC16.getSlot("t");
  private static final String MARK =
      new String(CopyMarks.name(SLOT - 1), StandardCharsets.ISO_8859_1);
  private static final String MARKS = "MSET|" + MARK + "|" + (SLOT + 1);
  private static final String TAKES_OVER = "DEL|" + MARK;
  private static final String DISCARDS = "UNLINK|" + MARK;
  private static final String DUMP_OF_1 =
      new String(
          HexFormat.of().parseHex("00c0010a002678e7b6d10111fc"), StandardCharsets.ISO_8859_1);

  @TempDir Path root;
  private final Shard source = new Shard("shard-source");
  private final Shard target = new Shard("shard-target");

  /** The writes of one shard, by second. */
  private final class Shard {
    private final String name;
    private final Map<Integer, List<String>> writes = new TreeMap<>();
    private String baseKeys = "";
    private int seconds = SECONDS;

    Shard(String name) {
      this.name = name;
    }

    /**
     * Records that the shard runs these commands at the given time, in seconds after {@code START}.
     * A command looks like {@code SET|key|value}.
     */
    void at(int second, String... commands) {
      writes.computeIfAbsent(second, _ -> new ArrayList<>()).addAll(List.of(commands));
    }

    void backUp() throws IOException {
      BackupDirectory directory =
          new BackupDirectory(
              Files.createDirectories(root.resolve("backup").resolve(name)), _ -> {});
      byte[] rdb =
          ("REDIS0010" + baseKeys + "\u00ff" + "\0".repeat(8))
              .getBytes(StandardCharsets.ISO_8859_1);
      directory.begin(ID, 1, 0, out -> out.write(rdb));
      try (BranchWriter writer = directory.append(ID)) {
        List<TimeMark> marks = new ArrayList<>();
        for (int second = 0; second <= seconds; second++) {
          for (String command : writes.getOrDefault(second, List.of())) {
            byte[] bytes =
                RequestWriter.encode(
                    StandardCharsets.ISO_8859_1, List.of(command.split("\\|", -1)));
            writer.append(bytes, bytes.length);
          }
          marks.add(
              new TimeMark(
                  writer.received(), (START + second) * 1000 + 999, TimeMark.Origin.MASTER));
        }
        writer.commit(marks);
      }
    }
  }

  private void backUp() throws IOException {
    source.at(1, "SET|elsewhere|1");
    source.backUp();
    target.backUp();
    ShardList.write(
        root.resolve("backup"),
        Stream.of(source, target)
            .map(shard -> new ShardList.Shard(shard.name, 0, 0, Set.of("id")))
            .toList());
  }

  private CommandLineRun restore(int second, Object... options) {
    return CommandLineRun.of(
        Stream.concat(
                Stream.of("restore", root.resolve("backup"), "--to", "@" + (START + second)),
                Stream.of(options))
            .toArray());
  }

  /**
   * Restores the backup to the given second, and returns the restored keys of the migrating slot.
   * For example, "a@source" means that key a came from the backup of the source shard.
   */
  private List<String> keysAt(int second) {
    CommandLineRun run = restore(second, "--dry-run");
    assertThat(run.err()).isEmpty();
    List<String> keys = new ArrayList<>();
    String shard = "source";
    for (String line : run.lines()) {
      if (!line.startsWith("db 0  ")) {
        shard = "target";
      } else if (!line.endsWith("elsewhere")) {
        keys.add(line.substring("db 0  ".length()).replace("{t}", "") + "@" + shard);
      }
    }
    return keys.stream().sorted().toList();
  }

  private void beginImport() {
    source.at(1, "SET|{t}a|old", "SET|{t}b|old");
    target.at(10, MARKS, DISCARDS, MARKS, "SET|{t}a|old", "SET|{t}b|old");
  }

  @Test
  void shouldRestoreAMigratingSlotFromTheOwningShard() throws IOException {
    beginImport();
    source.at(11, "DEL|{t}a");
    target.at(12, "DEL|{t}a");
    source.at(13, MARKS);
    target.at(14, TAKES_OVER);
    target.at(15, "DEL|{t}b", "SET|{t}c|new");
    source.at(16, "UNLINK|{t}b", DISCARDS);
    backUp();

    assertThat(keysAt(10)).containsExactly("a@source", "b@source");
    assertThat(keysAt(11)).containsExactly("b@source");
    assertThat(keysAt(12)).containsExactly("b@source");
    assertThat(keysAt(13)).as("both shards have the mark").containsExactly("b@target");
    assertThat(keysAt(14)).containsExactly("b@target");
    assertThat(keysAt(15)).containsExactly("c@target");
    assertThat(keysAt(16)).containsExactly("c@target");
    assertThat(restore(11, "--dry-run", "--key", "{t}a").err()).contains("no key matched");
  }

  @Test
  void statusShouldReportPeriodsInWhichAShardWasNotBackedUp() throws IOException {
    source.seconds = 10;
    backUp();
    ShardList.write(
        root.resolve("backup"),
        List.of(
            new ShardList.Shard(source.name, 0, (START + 20) * 1000, Set.of("id")),
            new ShardList.Shard(target.name, (START - 5) * 1000, 0, Set.of("id"))));

    assertThat(restore(15, "--dry-run").err()).contains("shard-source");
    assertThat(CommandLineRun.of("backup", "status", root.resolve("backup")).out())
        .contains("shard-source was no longer backed up", "shard-target was not backed up yet");
    assertThat(
            CommandLineRun.of("backup", "status", root.resolve("backup"), "--prometheus").lines())
        .contains("millrace_backup_gaps 2");
  }

  @Test
  void aRestoredDataDirectoryShouldOmitTheKeysOfUnfinishedSlotImports() throws IOException {
    beginImport();
    source.at(11, "DEL|{t}a");
    target.at(11, "SET|own|1");
    backUp();

    Path restored = root.resolve("restored");
    assertThat(restore(11, restored).status()).isZero();
    assertThat(CommandLineRun.of("restore", restored.resolve(source.name), "--dry-run").out())
        .contains("{t}b")
        .doesNotContain("{t}a");
    try (PastKeys keys = PastKeys.load(endOf(restored.resolve(target.name)), KeySelection.all())) {
      List<byte[]> names = new ArrayList<>();
      keys.forEach(key -> names.add(key.name()));
      assertThat(names).containsExactly("own".getBytes(StandardCharsets.UTF_8));
    }
  }

  private static RestorePoint endOf(Path data) throws IOException {
    Branch branch = Timeline.of(data).newest();
    return RestorePoint.verified(branch, branch.end(), null);
  }

  @Test
  void shouldIgnoreUnfinishedImportsInABaseSnapshot() throws IOException {
    int last = SLOT + 1;
    target.baseKeys =
        "\0"
            + (char) MARK.length()
            + MARK
            + "\u00c1"
            + (char) (last & 0xff)
            + (char) (last >> 8)
            + "\0\4{t}a\3old";
    backUp();

    assertThat(keysAt(5)).isEmpty();
  }

  @Test
  void restoreShouldOmitTheKeysOfAnUnfinishedSlotImportEvenAfterFlushall() throws IOException {
    beginImport();
    source.at(11, "DEL|{t}a");
    target.at(11, "FLUSHALL", "MULTI", "PING|millrace:migration in", "SET|{t}a|old", "EXEC");
    backUp();

    assertThat(keysAt(11)).containsExactly("b@source");
  }

  @Test
  void restoreShouldFailIfTwoShardsServedTheSameSlotAtOnce() throws IOException {
    beginImport();
    target.at(12, TAKES_OVER);
    target.at(13, "DEL|{t}a");
    source.at(15, "SET|{t}b|partitioned");
    backUp();

    assertThat(keysAt(14)).containsExactly("b@target");
    assertThat(restore(15, "--dry-run").err())
        .contains("both shard-source and shard-target served slot " + SLOT);
  }

  @Test
  void shouldFailIfClockSkewMakesSlotOwnershipAmbiguous() throws IOException {
    beginImport();
    source.at(11, "SET|{t}a|new", MARKS);
    source.at(12, "UNLINK|{t}a|{t}b", DISCARDS);
    target.at(13, "SET|{t}a|new", TAKES_OVER);
    backUp();

    assertThat(restore(11, "--dry-run").err()).contains("was being handed over");
    assertThat(restore(12, root.resolve("restored")).err()).contains("was being handed over");
    assertThat(keysAt(13)).containsExactly("a@target", "b@target");
  }

  @Test
  void restoreShouldFailIfASlotMovedToAShardWhoseBackupHadAlreadyEnded() throws IOException {
    beginImport();
    target.seconds = 5;
    source.at(20, MARKS, "UNLINK|{t}a|{t}b", DISCARDS);
    backUp();

    assertThat(CommandLineRun.of("restore", root.resolve("backup"), "--dry-run").err())
        .contains("the backup of shard-target ends at", "was migrated after that");
  }

  @Test
  void restoreShouldReportAShardThatHadNoBackupAtTheRequestedTime() throws IOException {
    backUp();
    ShardList.write(
        root.resolve("backup"), List.of(new ShardList.Shard(target.name, 1, 0, Set.of("id"))));

    assertThat(restore(-1, "--dry-run").err()).contains("shard-target may have had slots");
  }

  private static String arrives(String key) {
    return "RESTORE-ASKING|" + key + "|0|" + DUMP_OF_1;
  }

  private static String[] leaves(String key) {
    return new String[] {"MULTI", "PING|millrace:migration out", "DEL|" + key, "EXEC"};
  }

  @Test
  void restoreShouldPreferTheSourceShardIfAMigratingKeyIsOnBothShards() throws IOException {
    source.at(1, "SET|{t}a|1", "SET|{t}b|1");
    target.at(10, arrives("{t}a"));
    source.at(10, leaves("{t}a"));
    target.at(11, arrives("{t}b"));
    source.at(12, "SET|{t}b|after an IOERR");
    target.at(13, "SET|{t}b|other", "DEL|{t}a");
    target.at(14, "DEL|{t}b");
    backUp();

    assertThat(keysAt(11)).containsExactly("a@target", "b@source");
    assertThat(keysAt(12)).containsExactly("a@target", "b@source");
    assertThat(restore(13, "--dry-run").err()).contains("'{t}b' has different values");
    assertThat(keysAt(14)).containsExactly("b@source");
  }

  @Test
  void restoreShouldFailIfAMigratingKeyIsOnNeitherShardDueToClockSkew() throws IOException {
    source.at(1, "SET|{t}a|1");
    source.at(10, leaves("{t}a"));
    target.at(11, arrives("{t}a"));
    backUp();

    assertThat(restore(10, "--dry-run").err()).contains("MIGRATE had deleted the key '{t}a'");
    assertThat(restore(10, "--dry-run", "--key", "elsewhere").status()).isZero();
    assertThat(keysAt(11)).containsExactly("a@target");
  }

  private void loseSourceAt(int second) throws IOException {
    source.seconds = second;
    target.at(1, "SET|{t}a|kept");
    backUp();
    ShardList.write(
        root.resolve("backup"),
        List.of(
            new ShardList.Shard(source.name, 0, (START + second) * 1000, Set.of("id")),
            new ShardList.Shard(target.name, 0, 0, Set.of("id"))));
  }

  @Test
  void shouldOmitALostShardOnlyOnExplicitRequest() throws IOException {
    loseSourceAt(10);

    assertThat(restore(5, "--dry-run").out()).contains("elsewhere");
    assertThat(restore(20, "--dry-run").err()).contains("shard-source left the cluster");
    assertThat(restore(20, root.resolve("new")).status()).isOne();
    assertThat(restore(20, "--dry-run", "--key", "{t}a").status()).isZero();
    assertThat(restore(20, "--dry-run", "--without-lost-shards").out())
        .contains("left out: shard-source", "{t}a");

    assertThat(CommandLineRun.of("backup", "settle", root.resolve("backup"), target.name).status())
        .isOne();
    assertThat(CommandLineRun.of("backup", "settle", root.resolve("backup"), source.name).status())
        .isZero();
    assertThat(CommandLineRun.of("restore", root.resolve("backup"), "--dry-run").status())
        .as("a backup that ends before the rebuild")
        .isOne();
    Files.writeString(root.resolve("backup/shard-source/settled"), (START + 30) * 1000 + "\n");
    assertThat(restore(30, "--dry-run").status()).isZero();
    assertThat(restore(20, "--dry-run").status()).as("a time before the rebuild").isOne();
  }

  @Test
  void shouldSkipAnEmptyRemovedShard() throws IOException {
    source.at(5, "DEL|elsewhere");
    loseSourceAt(10);

    assertThat(restore(20, "--dry-run").out()).contains("{t}a");
  }
}
