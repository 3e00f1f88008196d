package dev.millrace.tools.undo;

import static dev.millrace.tools.undo.Source.outputOf;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.format.SegmentName;
import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.EveryType;
import dev.millrace.tools.Waits;
import dev.millrace.tools.aof.Timeline;
import dev.millrace.tools.backup.ManualPages;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the orders of events in which an undo could lose a write, or report success wrongly. */
@Tag("server")
@Timeout(120)
class UndoTest {
  private static final int CONFLICTS = 3;

  @TempDir Path backup;
  private final Source source = new Source();

  @AfterEach
  void stop() {
    source.close();
  }

  private void backUp() {
    outputOf(CommandLineRun.of("backup", source.address(), backup, "--once"), 0);
  }

  private CommandLineRun applyFromBackup(String key) {
    return source.undoFrom(backup, key, "--into", source.address(), "--apply");
  }

  @Test
  void theCommandsOfTheManualShouldUndoAJobAndKeepAllOtherWrites() throws IOException {
    source.send("HSET user:7 email a; HSET user:12 email b; HSET user:13 email c");
    source.job(
        "HINCRBY user:7 visits 1; HSET user:7 email x; HSET user:12 email x; HSET user:99 email x");
    source.send("HINCRBY user:12 visits 1; HINCRBY user:13 visits 1");
    String from = "" + source.from();
    String to = "" + source.to();
    Map<String, String> words =
        Map.of(
            "/data", source.server.directory().toString(),
            "10.0.0.1:6379", source.address(),
            "18:25:00", "0",
            "18:35:00", to,
            "18:31:02", from,
            "18:31:04", to,
            "481601544", from);

    List<CommandLineRun> runs =
        ManualPages.page("reference/undo")
            .lines()
            .filter(line -> line.startsWith("./millrace "))
            .map(line -> CommandLineRun.of(ManualPages.words(line, words).toArray()))
            .toList();

    assertThat(runs)
        .extracting(CommandLineRun::status)
        .containsExactly(0, 0, 0, CONFLICTS, 0, 0, 0);
    assertThat(runs.get(0).out()).contains("# 6 HSET, first", "# 1 HINCRBY, first");
    assertThat(runs.get(1).out()).contains("HSET user:99").doesNotContain("HINCRBY");
    assertThat(runs.get(2).out())
        .contains(
            "restore   db 0  user:7\n", "delete    db 0  user:99\n", "does not record who wrote")
        .contains("conflict  db 0  user:12  # written since by HINCRBY at offset " + to)
        .contains("keys to restore: 1", "keys to delete: 1", "keys in conflict: 1");
    assertThat(source.text("HGETALL user:7")).isEqualTo("[email, a, visits, 1]");
    assertThat(source.text("HGETALL user:12")).isEqualTo("[email, b]");
    assertThat(source.text("HGETALL user:13")).isEqualTo("[email, c, visits, 1]");
    assertThat(source.text("EXISTS user:99")).isEqualTo("0");
  }

  @Test
  void aReportShouldChangeNothingAndNameAFixedPeriodForApply() {
    source.send("SET k old");
    source.job("DEL k");
    long end = source.server.offset();
    String into = "--into=" + source.address();

    assertThat(outputOf(source.run("undo", "k", "--command", "del", into), 0))
        .contains("keys to restore: 1", "--from-offset " + source.from() + " --to-offset " + end);
    assertThat(outputOf(source.undo("k"), 0)).contains("keys to restore: 1", "no live value");
    assertThat(outputOf(source.run("undo", "k", "--from=1h", "--to=" + end, into, "--apply"), 2))
        .contains("fixed times");
    outputOf(source.run("undo", "k", "--from=0", into, "--apply"), 2);
    outputOf(source.undo("k", "--apply"), 2);
    source.awaitTimes();
    assertThat(outputOf(source.run("undo", "k", "--from=0", "--to=2999-01-01", into, "--apply"), 1))
        .contains("in the future");
    assertThat(source.server.offset()).isEqualTo(end);
  }

  @Test
  void aKeyWhoseNameLooksLikeAPatternShouldBeFoundAndNotBeMistaken() {
    source.job("SET cart[7] a; SET cart7 b; SET other cart7");

    assertThat(outputOf(source.run("history", "cart[7]"), 0))
        .contains("SET cart[7] a", "SET cart7 b", "--exact")
        .doesNotContain("SET other");
    assertThat(outputOf(source.run("history", "cart[7]", "--exact"), 0))
        .endsWith("SET cart[7] a\n")
        .doesNotContain("cart7");
    assertThat(outputOf(source.apply("cart[7]"), 1)).contains("--exact");
    outputOf(source.apply("cart[7]", "--exact"), 0);
    assertThat(source.text("MGET cart[7] cart7")).isEqualTo("[(nil), b]");
  }

  @Test
  void aSelectionThatCannotBeUndoneShouldFail() {
    source.send("SET k 0");
    source.job("SET k 1; EXPIRE k 1000; SWAPDB 0 1");

    assertThat(outputOf(source.apply("k", "--command", "expire"), 1)).contains("PEXPIREAT");
    assertThat(outputOf(source.run("history", "k", "--command", "expire"), 0))
        .contains("no EXPIRE matched");
    assertThat(outputOf(source.apply("k"), 1)).contains("cannot undo the SWAPDB");
    assertThat(outputOf(source.apply("k", "--command=set,pexpireat", "--repeated"), CONFLICTS))
        .contains("a SWAPDB has moved it to db 1");
  }

  @Test
  void theDatabaseOptionShouldLimitAFlushAllAndHistory() {
    source.send("SET k 0; SELECT 1; SET k 1");
    source.job("FLUSHALL");

    assertThat(source.run("history", "k*", "--db", 1).out())
        .contains("SET k 1", "FLUSHALL")
        .doesNotContain("SET k 0");
    assertThat(outputOf(source.apply("*", "--db", 1), 0)).contains("keys restored: 1");
    assertThat(source.text("GET k")).isEqualTo("1");
  }

  @Test
  void aCopyToAnotherDatabaseShouldChangeOnlyItsDestination() {
    source.send("SET a 1; SET b 2");
    source.job("COPY a b DB 3");

    assertThat(outputOf(source.apply("b"), 0)).contains("keys deleted: 1", "keys restored: 0");
    assertThat(source.text("MGET a b")).isEqualTo("[1, 2]");
    assertThat(source.text("INFO keyspace")).doesNotContain("db3");
  }

  @ParameterizedTest
  @ValueSource(strings = {"APPEND k7 more", "DEL k7", "PEXPIREAT k7 9000000000000", "FLUSHDB"})
  void aWriteBetweenTheComparisonAndTheRestoreShouldBeKept(String write) throws IOException {
    EveryType.repeat(source.server, 20, "SET k# old");
    source.job(() -> EveryType.repeat(source.server, 20, "SET k# bad"));

    try (TransactionGate proxy =
        new TransactionGate(source.server.port(), 1, () -> source.send(write))) {
      assertThat(outputOf(source.undo("k*", "--into", proxy.address(), "--apply"), CONFLICTS))
          .contains(
              "conflict  db 0  k7 ", write.equals("FLUSHDB") ? "restored: 0" : "restored: 19");
    }
    assertThat(source.text("GET k7")).isNotEqualTo("old");
  }

  @Test
  void aKeyThatIsCreatedBetweenTheComparisonAndTheRestoreShouldBeKept() throws IOException {
    source.send("SET k old");
    source.job("DEL k");

    try (TransactionGate proxy =
        new TransactionGate(source.server.port(), 1, () -> source.send("SET k new"))) {
      assertThat(outputOf(source.undo("k", "--into", proxy.address(), "--apply"), CONFLICTS))
          .contains("while undo was running");
    }
    assertThat(source.text("GET k")).isEqualTo("new");
  }

  @Test
  void aUserWhoMayNotStartATransactionShouldWriteNothing() {
    source.send("SET k old; ACL SETUSER u on >p ~* +@all -multi");
    source.job("SET k bad");

    assertThat(outputOf(source.apply("k", "--user=u", "--password=p"), 1)).contains("NOPERM");
    assertThat(source.text("GET k")).isEqualTo("bad");
  }

  @Test
  void theCommandsThatTheManualNamesShouldBeEnough() throws IOException {
    String rules =
        ManualPages.page("reference/undo").replaceAll("(?s).*Its user needs `([^`]*)`.*", "$1");
    source.send("ACL SETUSER u on >p ~* " + rules + "; SELECT 1; SET a old");
    source.job("RENAME a b");

    outputOf(source.apply("a", "--user=u", "--password=p"), 0);
    assertThat(source.text("MGET a b")).isEqualTo("[old, (nil)]");
  }

  @Test
  void writesThatABackupLacksShouldBeConflicts() {
    backUp();
    source.send("MSET changed 1 deleted 1 recreated 1 timed 1 clean 1; HSET field a 1");
    source.job("MSET changed 2 deleted 2 timed 2 clean 2 created 2; DEL recreated; HSET field a 2");
    backUp();
    source.send(
        "INCR changed; DEL deleted; SET recreated 3; EXPIRE timed 1000; INCR created;"
            + "HEXPIRE field 1000 FIELDS 1 a");

    assertThat(outputOf(applyFromBackup("*"), CONFLICTS))
        .contains("keys restored: 1", "keys in conflict: 6", "its live value is not");
    assertThat(source.text("MGET changed deleted recreated timed created clean"))
        .isEqualTo("[3, (nil), 3, 2, 3, 1]");
  }

  @Test
  void aBackupThatLacksAPartOfThePeriodShouldBeRefused() {
    source.send("MSET a old b old");
    source.job(() -> {
      source.send("SET a bad");
      backUp();
      source.send("SET b bad");
      backUp();
    });
    assertThat(outputOf(applyFromBackup("*"), 1)).contains("because it begins at");

    source.job(() -> {
      source.send("SET a worse");
      backUp();
      source.send("SET b worse");
    });
    assertThat(outputOf(applyFromBackup("*"), 1)).contains("because it ends at");
    String later = "--to=@" + (System.currentTimeMillis() / 1000 + 5);
    assertThat(outputOf(CommandLineRun.of("undo", backup, "*", later), 1))
        .contains("because it ends at");
    assertThat(source.text("MGET a b")).isEqualTo("[worse, worse]");
  }

  @Test
  void aWriteThatLeftTheSameValueShouldBeAConflictIfTheSourceHasIt() {
    source.send("MSET same old gone old");
    source.job("SET same bad; DEL gone");
    source.send("SET same bad; SET gone new; DEL gone");

    assertThat(outputOf(source.apply("*"), CONFLICTS)).contains("keys in conflict: 2");
    assertThat(source.text("MGET same gone")).isEqualTo("[bad, (nil)]");
  }

  @ParameterizedTest
  @EnumSource(LaterPeers.class)
  void equalValuesShouldBeNoConflictWhateverTheirEncoding(LaterPeers product) {
    String job =
        "RPUSH list x; SADD set x; ZADD zset 1.5 x; HSET hash x x; XADD stream 2-1 f x; PFADD hll x;"
            + "APPEND string x; SADD numbers 3; HSET small b 2; ZADD scores 0.1 b; INCR number";
    String small = "SADD numbers 2 1; HSET small a 1; ZADD scores 3 a; SET number 1";
    try (RealRedis stock =
        product.start(
            "--hash-max-listpack-entries",
            "0",
            "--zset-max-listpack-entries",
            "0",
            "--set-max-intset-entries",
            "0",
            "--list-max-listpack-size",
            "3",
            "--stream-node-max-entries",
            "7",
            "--rdbcompression",
            "no")) {
      EveryType.writeCore(source.server);
      source.send(small + "; XGROUP DESTROY stream group; ZREM zset zero");
      EveryType.writeCore(stock);
      EveryType.send(stock, small + "; XGROUP DESTROY stream group; ZREM zset zero");
      source.job(job);
      EveryType.send(stock, job);
      Object[] options = {"--into", EveryType.address(stock), "--apply"};

      assertThat(outputOf(source.undo("*", options), 0)).contains("keys restored: 11");
      assertThat(outputOf(source.undo("*", options), 0)).contains("keys restored: 0");
      assertThat(stock.client().text("HGETALL", "small")).isEqualTo("[a, 1]");
    }
  }

  @Test
  void everyTypeShouldComeBackButTheKeysOfACompactionRule() {
    EveryType.writeAll(source.server);
    String digest =
        "DEBUG DIGEST-VALUE list set zset hash stream hll string json bloom cuckoo cms topk tdigest";
    String before = source.text(digest);
    source.job(
        "LPOP list; SPOP set; ZPOPMIN zset; HDEL hash f1; XADD stream 2-1 f x; PFADD hll x; DEL string;"
            + "JSON.SET json $.a 1; BF.ADD bloom x; CF.ADD cuckoo x; CMS.INCRBY cms x 1; TOPK.ADD topk x;"
            + "TDIGEST.ADD tdigest 7; TS.ADD series 999999 1");

    assertThat(outputOf(source.apply("*", "--overwrite"), CONFLICTS))
        .contains("keys restored: 13", "series  # a compaction rule links it with 'sums'")
        .doesNotContain("conflicts among");
    assertThat(source.text(digest)).isEqualTo(before);
    assertThat(source.text("HPEXPIRETIME hash FIELDS 1 f7")).isEqualTo("[9000000000000]");
    assertThat(outputOf(source.apply("*"), CONFLICTS)).contains("keys in conflict: 1");
  }

  @Test
  void keysShouldGetTheirFormerExpiryAndAnExpiryShouldBeNoConflict() {
    source.send("SET far old PXAT 9000000000000; MSET doomed old deleted old; HSET fields a 1");
    source.send("SET soon old PX 1500; SET lapsed old PX 1500; HPEXPIRE fields 1500 FIELDS 1 a");
    source.job(
        "PERSIST far; PERSIST soon; DEL lapsed; DEL fields; PEXPIRE doomed 100; EXPIRE deleted 1000");
    Waits.pause(1600);
    source.send("EXISTS doomed; DEL deleted; SET lapsed new");
    source.awaitTimes();

    assertThat(outputOf(source.apply("*"), CONFLICTS))
        .contains("conflict  db 0  deleted", "keys in conflict: 1");
    assertThat(source.text("MGET far soon lapsed doomed deleted"))
        .isEqualTo("[old, (nil), new, old, (nil)]");
    assertThat(source.text("EXISTS fields")).isEqualTo("0");
    assertThat(source.text("PEXPIRETIME far")).isEqualTo("9000000000000");
    assertThat(source.text("PEXPIRETIME doomed")).isEqualTo("-1");
  }

  @Test
  void aConflictThatKeepsATtlOfTheJobShouldBePointedOut() {
    source.send("SET own 1 EX 1000; SET given 1");
    source.job("INCR own; EXPIRE given 1000");
    source.send("INCR own; INCR given");

    assertThat(outputOf(source.undo("given"), 0)).contains("the job set a TTL");
    assertThat(outputOf(source.undo("own"), 0)).contains("in conflict: 1").doesNotContain("TTL");
  }

  @Test
  void aTransactionShouldCountAsOneCommandAndNeverBeHalfUndone() {
    source.send("HSET whole a old; HSET half a old; HSET twice a old");
    source.job(
        "MULTI; HSET whole a 1; HSET whole b 1; DEL half; HSET half a 1; EXEC;"
            + "HSET twice a 1; HSET twice a 2");

    assertThat(outputOf(source.apply("*", "--command=hset"), CONFLICTS))
        .contains("half  # written since by DEL", "twice  # another selected", "add --repeated");
    assertThat(source.text("HGETALL whole")).isEqualTo("[a, old]");
    assertThat(outputOf(source.apply("*", "--command=hset", "--repeated"), CONFLICTS))
        .contains("keys restored: 1", "keys in conflict: 1");
    outputOf(source.apply("*", "--command=hset", "--overwrite"), 0);
    assertThat(source.text("HGETALL half")).isEqualTo("[a, old]");
  }

  @Test
  void dataThatTheJobMovedShouldNotBeDeletedUnlessItGoesBack() {
    backUp();
    source.send("MSET a 1 c 3 x 8 y 9");
    source.job(
        "RENAME a b; SET e 1; INCR e; RENAME e f; RENAME c d;"
            + "MULTI; RENAME x t; RENAME y x; RENAME t y; EXEC");
    backUp();
    source.send("SET a new; INCRBY y 10");

    CommandLineRun run =
        source.undoFrom(
            backup,
            "*",
            "--command=rename,set",
            "--repeated",
            "--into",
            source.address(),
            "--apply");

    assertThat(outputOf(run, CONFLICTS)).contains("b  # it holds data that was moved");
    assertThat(source.text("MGET a b c d f x y")).isEqualTo("[new, 1, 3, (nil), 2, 9, 18]");
  }

  @Test
  void aSecondRunShouldNotOverwriteWhatWasWrittenAfterTheFirst() {
    source.send("MSET changed old again old");
    source.job("MSET changed bad created bad; DEL again");
    outputOf(source.apply("*", "--overwrite"), 0);
    source.send("MSET changed new created new; DEL again");

    assertThat(outputOf(source.apply("*", "--overwrite"), CONFLICTS))
        .contains("keys restored: 0", "keys deleted: 0", "keys in conflict: 1");
    assertThat(source.text("MGET changed created again")).isEqualTo("[new, new, (nil)]");
  }

  @Test
  void overwritingOneKeyShouldKeepTheLaterWritesOfTheOtherKeysOfItsCommand() {
    source.send("MSET user:12 old user:13 old user:14 old");
    source.job("MSET user:12 bad user:13 bad user:14 bad; RENAME user:12 moved");
    source.send("MSET user:12 new user:13 new moved new");

    assertThat(outputOf(source.apply("user:12", "--overwrite"), CONFLICTS))
        .contains("conflict  db 0  user:13", "that KEY does not match");
    assertThat(source.text("MGET user:12 user:13 user:14 moved"))
        .isEqualTo("[old, new, old, (nil)]");
  }

  @Test
  void aSecondRunShouldRepeatWhatAFailoverHasLostOfTheFirst() {
    try (Source next = new Source()) {
      next.send("REPLICAOF 127.0.0.1 " + source.server.port());
      Followers.awaitLink(next.server);
      source.send("MSET clean old written old");
      backUp();
      source.job("MSET clean bad written bad created bad");
      Waits.until("it has the job", () -> assertThat(next.text("GET clean")).isEqualTo("bad"));
      next.send("REPLICAOF NO ONE; APPEND written +; APPEND created +");
      outputOf(source.apply("*"), 0);
      backUp();
      source.send("REPLICAOF 127.0.0.1 " + next.server.port());
      Followers.awaitLink(source.server);
      backUp();

      assertThat(outputOf(source.undoFrom(backup, "*", "--into", next.address(), "--apply"), 3))
          .contains("keys restored: 1", "keys in conflict: 2");
      assertThat(next.text("MGET clean written created")).isEqualTo("[old, bad+, bad+]");
    }
  }

  @Test
  void aBackupThatEndsWithinTheLastSecondShouldBeRefusedAndNameItsEnd() throws IOException {
    backUp();
    source.job("SET k bad");
    long end;
    do {
      backUp();
      end = Timeline.of(backup).newest().times().latestMillis();
    } while (end % 1000 == 999);

    assertThat(outputOf(CommandLineRun.of("undo", backup, "*", "--to=@" + end / 1000), 1))
        .contains("because it ends at", "give --to @" + end);
    assertThat(outputOf(CommandLineRun.of("undo", backup, "*", "--to=@" + end), 0))
        .contains("keys to delete: 1");
  }

  @Test
  void aValueThatTheTargetRefusesShouldBeListedAndNotHoldUpTheOthers() {
    try (RealRedis valkey = LaterPeers.VALKEY_9.start()) {
      source.send("HSET h a 1; HPEXPIREAT h 9000000000000 FIELDS 1 a; SET k old");
      source.send("SELECT 1; SET k old; SELECT 0");
      source.job("RENAME h moved; SET k bad; SELECT 1; SET k bad");
      EveryType.send(valkey, "HSET moved a 1; SET k bad; SELECT 1; SET k bad; SELECT 0");
      Object[] options = {"--into", EveryType.address(valkey), "--apply", "--overwrite"};

      assertThat(outputOf(source.undo("*", options), CONFLICTS))
          .contains("refused the key 'h'", "keys restored: 2", "keys in conflict: 2");
      assertThat(valkey.client().text("HGET", "moved", "a")).isEqualTo("1");
    }
  }

  @Test
  void aServerAtItsMaxmemoryShouldLoseTheCreatedKeysFirst() {
    source.send("SET changed old");
    source.job("MSET changed bad created bad");
    source.send("CONFIG SET maxmemory 1");

    assertThat(outputOf(source.apply("*"), 1)).contains("Raise its maxmemory");
    assertThat(source.text("MGET changed created")).isEqualTo("[bad, (nil)]");
    source.send("CONFIG SET maxmemory 0");
    assertThat(outputOf(source.apply("*"), 0)).contains("keys restored: 1");
  }

  @Test
  void keysThatWereSwappedAwayShouldBeConflictsUntilTheyAreBack() {
    source.job("SELECT 1; MSET clean bad same bad");
    source.send("SWAPDB 0 1; SET clean other; SELECT 0; SET same bad");

    assertThat(outputOf(source.apply("*", "--overwrite"), CONFLICTS))
        .contains("keys in conflict: 2", "swap the databases back");
    source.send("SWAPDB 1 0");
    assertThat(outputOf(source.apply("*"), CONFLICTS))
        .contains("keys deleted: 1", "same  # written since by SET");
    assertThat(source.text("GET clean")).isEqualTo("other");
  }

  @Test
  void aTemporaryKeyThatTheJobRenamedShouldLeadToTheRepeatedOption() {
    source.send("HSET user:7 a old");
    source.job("HSET user:7:tmp a bad; RENAME user:7:tmp user:7");

    assertThat(outputOf(source.apply("user:*"), CONFLICTS))
        .contains("'user:7:tmp', which is in conflict: another selected", "add --repeated");
    outputOf(source.apply("user:*", "--repeated"), 0);
    assertThat(source.text("HGET user:7 a")).isEqualTo("old");
  }

  @Test
  void aCreatedKeyThatHasReturnedShouldBeLeftToADel() {
    source.job("SET k bad");
    source.send("DEL k; SET k bad");

    assertThat(outputOf(source.apply("k"), CONFLICTS)).contains("send DEL");
  }

  @Test
  void aJobShouldBeUndoneAcrossARewrite() {
    source.send("MSET a old b old");
    source.job(() -> {
      source.send("SET a bad; BGREWRITEAOF");
      Waits.until(
          "the rewrite has ended",
          () ->
              assertThat(source.server.infoNumber("persistence", "aof_rewrite_in_progress"))
                  .isZero());
      source.send("SET b bad");
    });

    outputOf(source.apply("*"), 0);
    assertThat(source.text("MGET a b")).isEqualTo("[old, old]");
  }

  @Test
  void aRestoreShouldSayHowManyOfItsKeysHaveLaterWrites() {
    source.send(
        "MSET user:1 a user:2 a user:3 a other a; SELECT 1; MSET user:1 a user:2 a; SELECT 0");
    source.job("INCR user:9; APPEND user:1 b; APPEND user:1 c; DEL other; SELECT 1; FLUSHDB");
    String to = "--to-offset=" + source.from();
    String into = "--into=" + source.address();

    assertThat(outputOf(source.run("restore", to, "--keys=user:*", "--db=0", "--dry-run"), 0))
        .contains("note: 1 of the chosen keys have later writes", "millrace undo");
    assertThat(outputOf(source.run("restore", to, "--key=user:3", into), 0)).doesNotContain("undo");
    assertThat(outputOf(source.run("restore", to, "--key=other", "--as=copy", into), 0))
        .doesNotContain("undo");
    assertThat(outputOf(source.run("restore", to, "--keys=user:[12]", "--db=all", into), 0))
        .contains("note: 3 of the chosen keys have later writes", "millrace undo");
  }

  @Test
  void corruptDataAfterTheJobShouldStopAnUndoButNotARestore() throws IOException {
    source.send("MSET k old quiet old");
    source.job("SET k bad");
    for (int i = 0; i < 200; i++) {
      source.send("SET filler " + "v".repeat(1000));
    }
    source.awaitTimes();
    long second = Timeline.of(source.server.directory()).newest().segments().get(1).start();
    Path segment = source.server.logDirectory().resolve(new SegmentName(second).fileName());
    try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rw")) {
      file.seek(500);
      file.write('w');
    }

    outputOf(source.apply("k"), 1);
    assertThat(source.text("GET k")).isEqualTo("bad");
    assertThat(outputOf(source.run("restore", "--to-offset", source.from(), "--dry-run"), 0))
        .contains("at least 1 of the chosen keys", "was not searched");
  }
}
