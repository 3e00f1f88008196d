package dev.millrace.tools.restore;

import static dev.millrace.tools.EveryType.address;
import static dev.millrace.tools.EveryType.compare;
import static dev.millrace.tools.EveryType.repeat;
import static dev.millrace.tools.EveryType.send;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.offline.KeyBatches;
import dev.millrace.engine.offline.KeySelection;
import dev.millrace.engine.offline.RdbFile;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.EveryType;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.Login;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code millrace restore FILE --into}. */
@Tag("server")
@Timeout(180)
class RdbImportTest {
  private static final String LIBRARY =
      "#!lua name=lib\nredis.register_function('one', function() return 1 end)";

  @TempDir Path directory;
  private final InProcessServer source =
      InProcessServer.start("--redis-version", "8.8", "--appendfsync", "always");
  private final InProcessServer target =
      InProcessServer.start("--redis-version", "8.8", "--databases", "4");

  @AfterEach
  void stop() {
    source.close();
    target.close();
  }

  private Path saved() {
    send(source, "SAVE");
    return source.directory().resolve("dump.rdb");
  }

  private Path gzipped(Path file) throws IOException {
    Path packed = directory.resolve("export");
    try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(packed))) {
      Files.copy(file, out);
    }
    return packed;
  }

  private static CommandLineRun restore(Path from, Peer into, String... options) {
    return CommandLineRun.of(
        Stream.concat(
                Stream.of("restore", from.toString(), "--into", address(into)), Stream.of(options))
            .toArray());
  }

  @Test
  void aGzippedFileShouldArriveWithEveryTypeDatabaseAndLibrary() throws IOException {
    EveryType.writeAll(source);
    source.client().call("FUNCTION", "LOAD", LIBRARY);
    send(source, "SELECT 3");
    repeat(source, 9000, "SET key:# #");
    CommandLineRun run = restore(gzipped(saved()), target);
    assertThat(run.status()).as(run.err()).isZero();
    assertThat(target.digest()).isEqualTo(source.digest());
    assertThat(compare(source, target).out()).contains("equal: 9016 keys match\n");
    send(target, "FCALL one 0");
  }

  @Test
  void aTargetThatIsNoMasterShouldBeNamedAsTheCause() {
    send(source, "SET key 1");
    send(target, "REPLICAOF 127.0.0.1 " + ServerProcess.freePort());
    try (InProcessServer dataless = InProcessServer.start("--rename-command", "RESTORE", "")) {
      assertThat(restore(saved(), target).err()).contains("the address of its master");
      assertThat(restore(saved(), dataless).err()).contains("not of a Sentinel");
    }
  }

  @Test
  void aClusterShouldGetEachKeyOnItsShardAndLibrariesOnAll() {
    String bus = "" + ServerProcess.freePort();
    try (InProcessServer one =
            InProcessServer.start(
                "--cluster-enabled", "yes", "--cluster-port", "" + ServerProcess.freePort());
        InProcessServer other =
            InProcessServer.start("--cluster-enabled", "yes", "--cluster-port", bus)) {
      send(other, "CLUSTER ADDSLOTSRANGE 8001 16383");
      send(one, "CLUSTER ADDSLOTSRANGE 0 8000; CLUSTER MEET 127.0.0.1 " + other.port() + " " + bus);
      await()
          .atMost(Duration.ofSeconds(60))
          .until(() ->
              Stream.of(one, other)
                  .allMatch(node -> node.client().text("CLUSTER", "INFO").contains("state:ok")));
      repeat(source, 500, "HSET key:# f #");
      source.client().call("FUNCTION", "LOAD", LIBRARY);

      assertThat(restore(saved(), one).err()).isEmpty();
      send(other, "FCALL one 0");
      assertThat(compare(other, source).out()).contains("equal: 500 keys match\n");
      assertThat(compare(one, other).err()).contains("belong to one cluster");
      send(source, "SELECT 1; SET key:1 1");
      assertThat(compare(source, one).out())
          .contains("database 1: string on the first server, missing");
    }
  }

  @Test
  void aFileThatCannotArriveWholeShouldChangeNothing() throws IOException {
    repeat(source, 9000, "SET key:# value");
    String rdb = Files.readString(saved(), ISO_8859_1);
    String packed = Files.readString(gzipped(saved()), ISO_8859_1);
    assertRefused(rdb.replace("key:8999", "kez:8999"), "CRC error");
    assertRefused(packed.substring(0, packed.length() - 4), "truncated");
    assertRefused(rdb + "*1\r\n$8\r\nFLUSHALL\r\n", "If it is an AOF");
    assertRefused("PK\3\4" + rdb, "unpack it first");
    send(source, "SELECT 4; SET beyond 1");
    assertRefused(Files.readString(saved(), ISO_8859_1), "keys in database 4");
  }

  private void assertRefused(String content, String reason) throws IOException {
    CommandLineRun run =
        restore(Files.writeString(directory.resolve("bad"), content, ISO_8859_1), target);
    assertThat(run.err()).contains(reason);
    assertThat(run.status()).isEqualTo(1);
    assertThat(target.info("keyspace")).isEmpty();
  }

  @Test
  void theOptionsThatChooseKeysShouldApplyToAFile() {
    assertThat(restore(saved(), target).status()).isZero();
    EveryType.writeAll(source);
    Path file = saved();
    assertThat(restore(file, target, "--key=series", "--dry-run").out())
        .contains("'series' with 'sums', which is not restored");
    assertThat(restore(file, target, "--keys=nothing*").err()).contains("no key of");
    assertThat(restore(file, target, "--to=now").status()).isEqualTo(2);
    assertThat(restore(file, target, "--keys=l*", "--prefix=old:").status()).isZero();
    assertThat(target.client().wire("KEYS", "*")).isEqualTo("*1\r\n$8\r\nold:list\r\n");
  }

  @Test
  void aValueAboveTheLimitOfTheTargetShouldBeNamed() {
    byte[] value = new byte[40 << 20];
    new SplittableRandom(1).nextBytes(value);
    source.client().call("SET", "large", value);
    send(target, "CONFIG SET proto-max-bulk-len 1mb");
    assertThat(restore(saved(), target).err()).contains("the key 'large'");
  }

  @Test
  void l7_onlyAPartOfTheFileShouldBeInMemory() throws IOException {
    repeat(source, 40, "SETRANGE key:# 1000000 x");
    try (RdbFile file = new RdbFile(saved())) {
      KeyBatches.read(
          file, KeySelection.all(), batch -> assertThat(batch.usedBytes()).isLessThan(8 << 20));
    }
  }

  /** Otherwise a client's write to the source would end the rule. */
  @Test
  void theDestinationOfARuleShouldArriveBeforeItsSource() {
    repeat(
        source,
        20,
        "TS.CREATE raw:#; TS.CREATE sum:#; TS.CREATERULE raw:# sum:# AGGREGATION sum 10");
    send(target, "CONFIG SET notify-keyspace-events Eg");
    RespClient events = target.connect();
    events.call("SUBSCRIBE", "__keyevent@0__:restore");
    for (Path from : List.of(source.directory(), saved())) {
      assertThat(restore(from, target).err()).isEmpty();
      for (int i = 0; i < 40; i++) {
        assertThat(events.readWire()).contains(i < 20 ? "sum:" : "raw:");
      }
    }
  }

  private static void writeMegabytes(Peer server, int megabytes, String prefix, String options) {
    repeat(server, megabytes * 10, "SET " + prefix + "# " + "x".repeat(100_000) + options);
  }

  private void leaveMegabytesFree(int megabytes, String policy) {
    long limit = target.infoNumber("memory", "used_memory") + ((long) megabytes << 20);
    send(target, "CONFIG SET maxmemory " + limit + " maxmemory-policy " + policy);
  }

  @Test
  void anImportShouldFailIfItsKeysWereEvictedAndAnotherRestoreShouldWarn() {
    send(source, "SELECT 2");
    writeMegabytes(source, 8, "key:", "");
    leaveMegabytesFree(4, "allkeys-random");

    CommandLineRun run = restore(saved(), target, "--prefix=new:");

    long kept = Long.parseLong(target.infoField("keyspace", "db2").replaceAll("keys=|,.*", ""));
    assertThat(run.out()).contains("has evicted " + (80 - kept) + " keys");
    assertThat(run.err()).contains("incomplete: " + (80 - kept) + " unexpired keys");
    assertThat(run.status()).isEqualTo(1);

    CommandLineRun fromAof = restore(source.directory(), target);
    assertThat(fromAof.out()).contains("has evicted");
    assertThat(fromAof.status()).as(fromAof.err()).isZero();
  }

  @Test
  void anImportShouldOnlyWarnIfOtherKeysWereEvictedOrItsOwnHaveExpired() {
    writeMegabytes(source, 4, "key:", "");
    send(source, "SET brief 1 PX 1000; HSETEX fields PX 1000 FIELDS 1 f v");
    Path file = saved();
    writeMegabytes(target, 8, "cached:", " EX 9999");
    leaveMegabytesFree(1, "volatile-lru");
    await().until(() -> source.client().wire("EXISTS", "brief", "fields").equals(":0\r\n"));

    CommandLineRun run = restore(file, target);

    assertThat(run.out()).contains("has evicted", "no unexpired key of the file is missing");
    assertThat(run.status()).as(run.err()).isZero();
    send(target, "CONFIG SET maxmemory 0");
    assertThat(restore(file, target).out()).doesNotContain("evicted");
  }

  @Test
  void anImportThatRunsOutOfMemoryShouldAlsoNameTheEvictions() {
    writeMegabytes(source, 8, "key:", "");
    writeMegabytes(target, 1, "cached:", " EX 9999");
    leaveMegabytesFree(2, "volatile-lru");
    assertThat(restore(saved(), target).err()).contains("OOM", "has evicted 10 keys");
  }

  @Test
  void aSenderShouldOutlastTheTimeoutOfItsTarget() throws IOException {
    send(source, "SELECT 2; SET k v");
    try (KeySender sender = new KeySender(new Login(), Address.parse(address(target)));
        RdbFile file = new RdbFile(saved())) {
      sender.requireDatabase(2);
      send(target, "CONFIG SET timeout 1");
      // As for each batch of keys that are not chosen.
      await()
          .until(() -> {
            sender.flush();
            return target.infoNumber("clients", "connected_clients") == 1;
          });
      send(target, "CONFIG SET timeout 0");
      KeyBatches.read(
          file,
          KeySelection.all(),
          batch -> {
            batch.forEach(key -> sender.send(key, key.name(), 0));
            sender.flush();
          });
    }
    assertThat(target.digest()).isEqualTo(source.digest());
  }

  @ParameterizedTest
  @ValueSource(chars = {0, 3, 7})
  void aStreamWithAWrongLengthShouldBeRecounted(char length) throws IOException {
    try (RealRedis old =
        RealRedis.startIn(directory, "--rdbchecksum", "no", "--rdbcompression", "no")) {
      repeat(old, 7, "XADD events 1# f v");
      send(old, "XDEL events 11 12; SAVE");
    }
    // The end of the listpack, the length, and the last ID.
    String rdb = Files.readString(directory.resolve("dump.rdb"), ISO_8859_1);
    assertThat(rdb).containsOnlyOnce("\377\5\20\0");
    Path file =
        Files.writeString(
            directory.resolve("old.rdb"),
            rdb.replace("\377\5\20\0", "\377" + length + "\20\0"),
            ISO_8859_1);

    assertThat(restore(file, target).err()).isEmpty();
    assertThat(target.client().wire("XLEN", "events")).isEqualTo(":5\r\n");
  }
}
