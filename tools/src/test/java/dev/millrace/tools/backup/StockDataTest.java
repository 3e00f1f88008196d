package dev.millrace.tools.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.client.RequestWriter;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.aof.DirectoryLocation;
import dev.millrace.tools.aof.ShardList;
import dev.millrace.tools.backup.target.BackupDirectory;
import dev.millrace.tools.backup.target.BackupManifest;
import dev.millrace.tools.backup.target.BranchWriter;
import dev.millrace.tools.backup.target.NewBase;
import dev.millrace.tools.restore.ShardSlots;
import dev.millrace.tools.restore.SlotHistory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Backups of a stock server's data, without a server: what is restored, and what Redis is given.
 */
@Tag("slow")
class StockDataTest {
  private static final ReplicationId ID = new ReplicationId("a".repeat(40));
  private static final long START = 1_700_000_000L;
  private static final String REDIS_8 = aux("redis-ver", "8.8.0");

  /** The key "array", whose value is an empty array of Redis 8.8. */
  private static final String ARRAY = "\034\005array\0\0";

  @TempDir Path root;
  private final List<Shard> opened = new ArrayList<>();

  /** The backup of one server. */
  private final class Shard {
    final Path path;
    final BranchWriter writer;
    long second = START;

    Shard(String name, String base) throws IOException {
      this(name, base, 0);
    }

    Shard(String name, String base, int firstSecond) throws IOException {
      second += firstSecond;
      path = Files.createDirectories(root.resolve("backup").resolve(name));
      BackupDirectory directory = new BackupDirectory(path, _ -> {});
      directory.begin(ID, 1, 0, out -> out.write(rdb(base)));
      writer = directory.append(ID);
      opened.add(this);
      pass(1);
    }

    /** Appends commands that are separated by semicolons. */
    Shard write(String commands) throws IOException {
      byte[] bytes = resp(commands).getBytes(ISO_8859_1);
      writer.append(bytes, bytes.length);
      return pass(1);
    }

    Shard pass(int seconds) throws IOException {
      List<TimeMark> marks = new ArrayList<>();
      for (int i = 0; i < seconds; i++) {
        marks.add(new TimeMark(writer.received(), second++ * 1000 + 999, TimeMark.Origin.MASTER));
      }
      writer.commit(marks);
      return this;
    }

    Shard roll() throws IOException {
      writer.roll();
      return this;
    }

    Path manifest() {
      return path.resolve("appendonlydir/appendonly.aof.manifest");
    }

    boolean isRefusedByRedis() throws IOException {
      return Manifest.parse(Files.readString(manifest())).misread() != Manifest.NOT_MISREAD;
    }
  }

  @AfterEach
  void close() throws IOException {
    for (Shard shard : opened) {
      shard.writer.close();
    }
  }

  private static String aux(String name, String value) {
    return "\372" + (char) name.length() + name + (char) value.length() + value;
  }

  private static byte[] rdb(String content) {
    return ("REDIS0014" + content + "\377" + "\0".repeat(8)).getBytes(ISO_8859_1);
  }

  private static String resp(String commands) {
    StringBuilder all = new StringBuilder();
    for (String command : commands.split(";", -1)) {
      List<String> words = List.of(command.split(" ", -1));
      all.append(new String(RequestWriter.encode(ISO_8859_1, words), ISO_8859_1));
    }
    return all.toString();
  }

  private CommandLineRun restore(Object... options) {
    return CommandLineRun.of(
        Stream.concat(Stream.of("restore", root.resolve("backup")), Stream.of(options)).toArray());
  }

  private CommandLineRun forRedis() {
    return restore(root.resolve("new"), "--for-redis");
  }

  private CommandLineRun tryForRedisAt(int second) {
    return restore(root.resolve("new"), "--for-redis", "--dry-run", "--to", "@" + (START + second));
  }

  private Path restoredStream() {
    return root.resolve("new/appendonlydir/appendonly.aof.1.incr.aof");
  }

  @Test
  void theManifestShouldRefuseRedisOnlyWhileASegmentBeginsInAnotherDatabase() throws IOException {
    Shard shard = new Shard("", REDIS_8).write("SELECT 3;SET a 1;SELECT 0").roll();
    assertThat(shard.write("SELECT 3").isRefusedByRedis()).isFalse();
    assertThat(shard.roll().isRefusedByRedis()).isTrue();
    assertThat(shard.write("SET a 2;SELECT 0").roll().isRefusedByRedis()).isTrue();

    try (NewBase base = shard.writer.newBase(shard.writer.received())) {
      base.store(out -> out.write(rdb(REDIS_8)));
      base.adopt();
    }
    assertThat(shard.isRefusedByRedis()).isFalse();
  }

  @Test
  void aBackupShouldCorrectTheManifestOfAnEarlierReleaseBeforeItConnects() throws IOException {
    Shard shard = new Shard("", aux("repl-stream-db", "3")).write("SET a 1");
    assertThat(shard.isRefusedByRedis()).isTrue();
    Files.writeString(
        shard.manifest(), Files.readString(shard.manifest()).replaceAll("(.* type h|#.*)\n", ""));
    assertThat(shard.isRefusedByRedis()).isFalse();

    try (BackupDirectory directory = new BackupDirectory(shard.path, _ -> {})) {
      directory.acquire();
    }
    assertThat(shard.isRefusedByRedis()).isTrue();
  }

  @Test
  void aRestartedBackupShouldNotReadItsSegmentsAgain() throws IOException {
    Shard shard = new Shard("", REDIS_8).write("SELECT 0").roll().write("SET a 1");
    // Only a second scan could notice this.
    Files.writeString(
        shard.manifest().resolveSibling(new SegmentName(1).fileName()), resp("SELECT 3"));

    new BackupManifest().update(new FileSegmentStore(shard.path.resolve("appendonlydir")));
    assertThat(shard.isRefusedByRedis()).isFalse();
  }

  @Test
  void aConditionThatRedisMayJudgeByItsClockShouldBeLeftOut() throws IOException {
    new Shard("", REDIS_8).write("HSETEX FXX fxx PXAT 1 FIELDS 1 FXX FXX;HSETEX h FIELDS 1 FXX v");
    assertThat(forRedis().status()).isZero();
    assertThat(restoredStream())
        .hasContent(resp("SELECT 0;HSETEX FXX PXAT 1 FIELDS 1 FXX FXX;HSETEX h FIELDS 1 FXX v"));
  }

  @ParameterizedTest
  @CsvSource({
    "SET k v PX 100, 1",
    "SET k v NX ex 100, 1",
    "EXPIRE k 100, 1",
    "RESTORE k 100 payload, 1",
    "EVALSHA digest 0, 1",
    "SET EX PX PXAT 100, 0",
    "RESTORE k 100 payload ABSTTL, 0",
    "RESTORE k 0 payload, 0"
  })
  void theRelativeTtlsOfAReplicaOfRedis6ShouldBeRefused(String command, int status)
      throws IOException {
    new Shard("", aux("aof-base", "1")).write(command);
    assertThat(forRedis().status()).isEqualTo(status);
  }

  @Test
  void heldBytesShouldReachTheWriterInOrderOnceTheyAreTooOldOrTooMany() throws IOException {
    BranchWriter writer = new Shard("", REDIS_8).writer;
    byte[] small = resp("SET a 1").getBytes(ISO_8859_1);
    byte[] large = resp("SET a " + "x".repeat(1 << 20)).getBytes(ISO_8859_1);
    long total = 1 + 2L * small.length + 20L * large.length;
    try (HeldStream held = new HeldStream(writer)) {
      held.hold(small, small.length, 0);
      held.hold(small, small.length, HeldStream.MILLIS_MAX - 1);
      assertThat(writer.received()).isOne();
      held.hold(small, 0, HeldStream.MILLIS_MAX);
      assertThat(writer.received()).isEqualTo(1 + small.length);
      for (int i = 0; i < 20; i++) {
        held.hold(large, large.length, HeldStream.MILLIS_MAX);
      }
      assertThat(held.received()).isEqualTo(total);
      assertThat(total - writer.received()).isBetween(1L, HeldStream.BYTES_MAX);
    }
    assertThat(writer.received()).isEqualTo(total);
  }

  @Test
  void redisShouldGetUnknownDataUnchangedAfterASelect() throws IOException {
    String base = REDIS_8 + aux("repl-stream-db", "3") + ARRAY;
    new Shard("", base).write("VFUTURE v 1").roll().write("MOVE v 40");

    assertThat(forRedis().out()).contains("Redis 8.8 or later", "--appendonly yes --databases 41");
    assertThat(restoredStream()).hasContent(resp("SELECT 3;VFUTURE v 1;MOVE v 40"));
    assertThat(restoredStream().resolveSibling("appendonly.aof.1.base.rdb"))
        .hasBinaryContent(rdb(base));
  }

  @Test
  void redisShouldGetNothingFromACorruptBackup() throws IOException {
    Shard shard = new Shard("", REDIS_8).write("SET a 1");
    Path segment = shard.manifest().resolveSibling(new SegmentName(1).fileName());
    Files.writeString(segment, resp("SET a 2"));

    assertThat(forRedis().status()).isOne();
    assertThat(root.resolve("new/appendonlydir")).doesNotExist();
  }

  @ParameterizedTest
  @CsvSource({
    "redis-ver, 6.2.14, the source was Redis 6.2.14",
    "millrace-skipped-0, keys vectorset 1 faces, had skipped data",
    "cluster-asm-task, id:a:b:import:connecting:1-2, base was taken during a slot migration"
  })
  void aBaseThatCannotGiveTheRightDataShouldBeRefused(String field, String value, String cause)
      throws IOException {
    new Shard("", aux(field, value)).write("SET a 1");
    assertThat(forRedis().err()).contains(cause);
  }

  @Test
  void aRestoreNamesTheDataThatARelayHadSkipped() throws IOException {
    new Shard("", aux("millrace-skipped-0", "keys vectorset 1 faces")).write("SET a 1");
    assertThat(restore(root.resolve("plain")).out()).contains("lacks data", "type=vectorset");
  }

  @Test
  void aCounterThatRedisMayReplayFromZeroShouldBeRestoredAtTheEnd() throws IOException {
    new Shard("", REDIS_8)
        .write("HINCRBY hits f 100;HPEXPIREAT hits 1 FIELDS 1 f;HINCRBY hits f 1")
        .write("HPERSIST hits FIELDS 1 f;HINCRBY other f 1")
        .write("SELECT 2;HINCRBY a f 7;RENAME a b;HPERSIST b FIELDS 1 f;RENAME b c");
    assertThat(forRedis().err()).isEmpty();
    assertThat(
            Files.readString(restoredStream(), ISO_8859_1).replaceAll("\r\n([$*]\\d+\r\n)*", " "))
        .contains("SELECT 0 RESTORE hits 0", "SELECT 2 RESTORE c 0")
        .doesNotContain("RESTORE other");
  }

  @ParameterizedTest
  @CsvSource({
    "RESTORE-ASKING k 0 payload, RESTORE-ASKING l 0 payload, 0",
    "CLUSTER SYNCSLOTS CONF ASM-TASK id:a:b:import:connecting:1-2,"
        + "CLUSTER SYNCSLOTS CONF ASM-TASK id:a:b:import:completed:1-2, 1",
    "CLUSTER SYNCSLOTS ESTABLISH SOURCE a NAME id, CLUSTER SYNCSLOTS FINISH STATE SUCCESS NAME id,"
        + " 1"
  })
  void redisShouldGetAClusterOnlyOutsideResharding(String first, String last, int statusBetween)
      throws IOException {
    new Shard("shard-a", REDIS_8).pass(60);
    new Shard("shard-b", REDIS_8).pass(9).write(first).pass(29).write(last).pass(20);
    listTwoShards();

    assertThat(Stream.of(3, 9, 12, 25, 42, 46).map(second -> tryForRedisAt(second).status()))
        .containsExactly(0, 1, 1, statusBetween, 1, 0);
    assertThat(tryForRedisAt(10).err()).contains("during resharding", "shard-b");
    assertThat(forRedis().status()).isZero();
    assertThat(root.resolve("new/shard-b/appendonlydir/appendonly.aof.1.incr.aof"))
        .content()
        .doesNotContain("SYNCSLOTS");
  }

  private void listTwoShards() throws IOException {
    ShardList.write(
        root.resolve("backup"),
        Stream.of("shard-a", "shard-b")
            .map(name -> new ShardList.Shard(name, 0, 0, Set.of("id")))
            .toList());
  }

  /** From this second on, shard-b imports these slots from shard-a, which owns all. */
  private void recordImport(int second, String... ranges) throws IOException {
    DirectoryLocation backup = new DirectoryLocation(root.resolve("backup"));
    Map<String, ShardSlots> slots =
        Map.of(
            "shard-a", new ShardSlots(ShardSlots.parseRanges(List.of("0-16383")), new BitSet()),
            "shard-b", new ShardSlots(new BitSet(), ShardSlots.parseRanges(List.of(ranges))));
    long millis = (START + second) * 1000;
    backup.write(
        SlotHistory.FILE,
        SlotHistory.of(backup).with(slots, millis - 1000, millis).text().getBytes(ISO_8859_1));
    listTwoShards();
  }

  @Test
  void slotsThatAreUnrecordedOrOutdatedShouldBeCalledUnknown() throws IOException {
    new Shard("shard-a", REDIS_8).pass(30);
    new Shard("shard-b", REDIS_8).pass(9).write("RESTORE-ASKING b 0 payload").pass(20);
    listTwoShards();
    assertThat(forRedis().out()).contains("are not known", "--port 7001", "MEET", "--cluster fix");

    recordImport(0);
    assertThat(restore(root.resolve("outdated"), "--for-redis").out()).contains("are not known");
    assertThat(root.resolve("outdated/shard-a/nodes.conf")).doesNotExist();

    recordImport(2, "3300");
    assertThat(restore(root.resolve("known"), "--for-redis").out())
        .contains(
            "-p 7001 CLUSTER SETSLOT 3300 IMPORTING", "-p 7000 CLUSTER SETSLOT 3300 MIGRATING")
        .doesNotContain("are not known");
  }

  @Test
  void millraceShouldGetTheSlotsOnlyWhileOneIsHalfMoved() throws IOException {
    new Shard("shard-a", REDIS_8).pass(30);
    new Shard("shard-b", REDIS_8).pass(30);
    recordImport(0);
    recordImport(10, "7");

    assertThat(restore(root.resolve("before"), "--to", "@" + (START + 5)).status()).isZero();
    assertThat(root.resolve("before/shard-b/nodes.conf")).doesNotExist();
    assertThat(restore(root.resolve("new")).out()).contains("SETSLOT 7 IMPORTING");
    assertThat(root.resolve("new/shard-b/nodes.conf")).content().contains("[7-<-");
  }

  @Test
  void keysThatMovedToAShardWhichWasNotFollowedShouldBeCalledMissing() throws IOException {
    new Shard("shard-a", REDIS_8).pass(30);
    recordImport(0);
    recordImport(10, "7");
    Object[] status = {"backup", "status", root.resolve("backup")};
    assertThat(forRedis().err()).contains("keys are missing: shard-b");
    assertThat(CommandLineRun.of(status).err()).contains("keys are missing: shard-b");

    Shard target = new Shard("shard-b", REDIS_8).pass(5);
    assertThat(forRedis().err()).contains("keys may be missing", "slots 7");
    assertThat(CommandLineRun.of(status).out()).contains("keys may be missing");

    target.pass(10);
    assertThat(forRedis().out()).contains("note: keys may be missing");
  }

  /** Records that shard-b has taken over the slot of the key "b" between two polls. */
  private void recordHandover(int unchangedSecond, int second) throws IOException {
    DirectoryLocation backup = new DirectoryLocation(root.resolve("backup"));
    Map<String, ShardSlots> slots =
        Map.of("shard-a", owning("0-3299", "3301-16383"), "shard-b", owning("3300"));
    SlotHistory history =
        SlotHistory.of(backup)
            .with(slots, (START + unchangedSecond) * 1000, (START + second) * 1000);
    backup.write(SlotHistory.FILE, history.text().getBytes(ISO_8859_1));
  }

  private static ShardSlots owning(String... ranges) {
    return new ShardSlots(ShardSlots.parseRanges(List.of(ranges)), new BitSet());
  }

  @Test
  void aMoveBetweenTwoRunsShouldBeRefusedIfOnlyItsSourceWasBackedUpAgain() throws IOException {
    Shard source = new Shard("shard-a", REDIS_8).pass(9);
    new Shard("shard-b", REDIS_8).pass(10);
    recordImport(0);
    recordHandover(9, 50);
    assertThat(forRedis().status()).isZero();

    source.pass(50);
    assertThat(restore(root.resolve("later")).err()).contains("keys may be missing", "slots 3300");
  }

  @Test
  void slotsThatWereSeenOnlyAfterTheDataShouldBeCalledUnknown() throws IOException {
    new Shard("shard-a", REDIS_8).write("INCR b").pass(9);
    new Shard("shard-b", REDIS_8).pass(10);
    recordImport(0);
    recordHandover(0, 14);

    assertThat(forRedis().out()).contains("are not known");
    assertThat(root.resolve("new/shard-a/nodes.conf")).doesNotExist();
  }

  @ParameterizedTest
  @CsvSource({
    "true, PING, false",
    "false, RPUSH b 1, false",
    "false, SET b 1;SET {b}2 1;DEL {b}2;TRIMSLOTS RANGES 1 0 9, false",
    "true, UNLINK other b, true",
    "true, TRIMSLOTS RANGES 2 0 9 3300 3300, true",
    "true, FLUSHALL, true",
    "false, RPUSH b 1;LPOP b, true"
  })
  void slotsShouldBeKnownOnlyIfTheKeysAgree(boolean isInBase, String commands, boolean isKnown)
      throws IOException {
    new Shard("shard-a", REDIS_8).pass(30);
    new Shard("shard-b", REDIS_8 + (isInBase ? "\0\001b\001v" : "")).write(commands).pass(29);
    recordImport(0, "7");

    assertThat(forRedis().status()).isZero();
    assertThat(restore(root.resolve("plain")).err()).isEmpty();
    assertThat(Stream.of("new", "plain"))
        .map(name -> Files.exists(root.resolve(name + "/shard-b/nodes.conf")))
        .containsOnly(isKnown);
  }

  @Test
  void aSlotWithStrandedKeysShouldBeOpenedAgain() throws IOException {
    new Shard("shard-a", REDIS_8).write("SET {b}2 1").pass(29);
    new Shard("shard-b", REDIS_8).write("RESTORE-ASKING b 0 payload").pass(29);
    recordImport(10);

    assertThat(forRedis().out()).contains("-p 7001 CLUSTER SETSLOT 3300 IMPORTING");
  }

  @Test
  void aTargetThatEndsBeforeTheBaseOfItsSourceShouldBeRefused() throws IOException {
    new Shard("shard-a", REDIS_8, 20).write("SET k v");
    new Shard("shard-b", REDIS_8).pass(9);
    recordImport(0, "3300");
    assertThat(restore("--dry-run").err()).contains("keys may be missing", "before the base");
  }

  @Test
  void keysThatLeftJustAfterTheEndOfTheirTargetShouldBeCalledMissing() throws IOException {
    Shard source = new Shard("shard-a", REDIS_8).write("SET k v").pass(10).write("DEL b other");
    new Shard("shard-b", REDIS_8).pass(9).write("RESTORE-ASKING b 0 payload");
    recordImport(0, "3300");
    assertThat(restore("--dry-run", "--key", "k").out()).contains("note: keys may be missing");

    source.write("DEL {b}2");
    assertThat(restore("--dry-run").err()).contains("keys may be missing", "--to");
    assertThat(restore("--dry-run", "--key", "k").err()).isEmpty();
  }

  @Test
  void aTargetWithoutSlotsAndWithoutABackupShouldBeLeftOutOnRequest() throws IOException {
    new Shard("shard-a", REDIS_8).pass(30);
    recordImport(0, "7");

    assertThat(restore(root.resolve("new"), "--without-lost-shards").out())
        .contains("left out: shard-b", "has the dataset");
  }

  @Test
  void aShardOfValkeyShouldKeepItsDatabases() throws IOException {
    Shard shard = new Shard("shard-0123abcd", aux("valkey-ver", "9.1.0")).write("SELECT 3;SET a 1");

    assertThat(CommandLineRun.of("restore", shard.path, root.resolve("new"), "--for-redis").out())
        .contains("--cluster-databases 4 --cluster-enabled yes");
  }

  @Test
  void aPlainRestoreShouldNameTheOptionWhenItMeetsUnknownData() throws IOException {
    Shard shard = new Shard("", REDIS_8 + ARRAY);
    assertThat(restore(root.resolve("new")).out()).contains("examples=array", "--for-redis");
    assertThat(restore("--dry-run").err()).contains("array", "--for-redis");

    shard.write("VADD faces VALUES 1 1 ada");
    assertThat(restore(root.resolve("other")).err()).contains("VADD", "--for-redis");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "VADD faces VALUES 1 1 user:1",
        "MULTI;ARSET array 0 user:1;EXEC;RENAME array other",
        "FT.CREATE user:index PREFIX 1 user: SCHEMA name TEXT",
        "RPUSH list 1;SORT list BY weight:* STORE sorted"
      })
  void chosenKeysShouldBeRestoredBesideUnrelatedUnknownData(String commands) throws IOException {
    new Shard("", REDIS_8 + ARRAY).write("SET user:1 ada;" + commands);
    CommandLineRun run = restore("--dry-run", "--keys", "user:*");
    assertThat(run.err()).isEmpty();
    assertThat(run.out()).contains("db 0  user:1");
  }

  @ParameterizedTest
  @CsvSource({
    "VADD user:2 VALUES 1 1 ada, 'VADD'",
    "VADD faces VALUES 1 1 ada;RENAME faces user:2, 'VADD'",
    "MODULE.COPY from user:1, MODULE.COPY",
    "FT.DROPINDEX index DD, FT.DROPINDEX",
    "RENAME array user:2, in key \"array\""
  })
  void unknownDataThatMayHaveChangedAChosenKeyShouldBeNamed(String commands, String cause)
      throws IOException {
    new Shard("", REDIS_8 + ARRAY).write("SET user:1 ada;" + commands);
    assertThat(restore("--dry-run", "--keys", "user:*").err()).contains(cause, "--for-redis");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "CLUSTER FAILOVER FORCE REPLICAID id",
        "cluster setslot 1 node id",
        "CLUSTER SYNCSLOTS FINISH STATE SUCCESS NAME id",
        "PING;REPLCONF GETACK *;PUBLISH channel text;SPUBLISH channel text"
      })
  void aCommandWithoutDataShouldNeitherStopARestoreNorMakeAGap(String command) throws IOException {
    Shard shard = new Shard("", REDIS_8).write("SET before 1");
    shard.second += 60;
    shard.write(command).pass(10).write("SET after 1");

    assertThat(restore("--dry-run", "--keys", "*").out()).contains("db 0  before", "db 0  after");
    assertThat(restore("--dry-run", "--to", "@" + (START + 30)).err()).isEmpty();
    assertThat(restore(root.resolve("plain")).err()).isEmpty();
    assertThat(forRedis().err()).isEmpty();
    assertThat(root.resolve("new/appendonlydir/appendonly.aof.1.incr.aof"))
        .content()
        .doesNotContainIgnoringCase("cluster");
  }

  @Test
  void aChosenKeyShouldFollowASwapOfDatabases() throws IOException {
    new Shard("", REDIS_8).write("SET k v;SWAPDB 0 1");
    assertThat(restore("--dry-run", "--key", "k").out()).contains("db 1  k");
    assertThat(restore(root.resolve("new")).status()).isZero();
  }

  @Test
  void aChosenKeyThatWasDeletedWithItsSlotShouldNotBeRestored() throws IOException {
    new Shard("", REDIS_8).write("SET user:1 ada;TRIMSLOTS RANGES 1 0 16383;SET user:2 bob");
    assertThat(restore("--dry-run", "--keys", "user:*").out())
        .contains("user:2")
        .doesNotContain("user:1");
  }
}
