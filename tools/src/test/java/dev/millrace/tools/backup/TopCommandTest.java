package dev.millrace.tools.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.offline.KeyPrefixes;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.aof.Moment;
import dev.millrace.tools.aof.ShardList;
import dev.millrace.tools.backup.target.BackupDirectory;
import dev.millrace.tools.backup.target.BranchWriter;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.json.JSONArray;
import org.json.JSONObject;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code aof top} on backups that the test writes directly, without a server. */
@Tag("slow")
class TopCommandTest {
  private static final ReplicationId ID = new ReplicationId("a".repeat(40));
  private static final long START = 1_700_000_000L;

  @TempDir Path root;
  private final SplittableRandom random = new SplittableRandom(1);

  private static byte[] encode(String command) {
    return RequestWriter.encode(ISO_8859_1, List.of(command.split(" ", -1)));
  }

  /**
   * Writes a backup with one AOF segment per list of commands. The first list is timestamped START
   * + 1 s, the next START + 2 s, and so on. The commands run in database 3 unless they select
   * another.
   */
  private static void backUp(Path place, List<List<String>> seconds) throws IOException {
    BackupDirectory directory = new BackupDirectory(Files.createDirectories(place), _ -> {});
    byte[] rdb = ("REDIS0010\372\016repl-stream-db\0013\377" + "\0".repeat(8)).getBytes(ISO_8859_1);
    directory.begin(ID, 1, 0, out -> out.write(rdb));
    try (BranchWriter writer = directory.append(ID)) {
      long millis = START * 1000 + 999;
      writer.commit(List.of(new TimeMark(1, millis, TimeMark.Origin.MASTER)));
      for (List<String> second : seconds) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        second.forEach(command -> bytes.writeBytes(encode(command)));
        writer.append(bytes.toByteArray(), bytes.size());
        millis += 1000;
        if (!second.contains("SET untimed 1")) {
          writer.commit(List.of(new TimeMark(writer.received(), millis, TimeMark.Origin.MASTER)));
          writer.rollAt(writer.received());
        }
      }
    }
  }

  private void backUp(int writes, IntFunction<String> command) throws IOException {
    backUp(root, List.of(IntStream.range(0, writes).mapToObj(command).toList()));
  }

  /** Writes a backup. Each argument holds the comma-separated commands of one second. */
  private void backUp(String... seconds) throws IOException {
    backUp(root, Stream.of(seconds).map(second -> List.of(second.split(",", -1))).toList());
  }

  private CommandLineRun run(Object... options) {
    return CommandLineRun.of(
        Stream.concat(Stream.of("aof", "top", root), Stream.of(options)).toArray());
  }

  private JSONObject top(Object... options) {
    CommandLineRun run = run(Stream.concat(Stream.of("--json"), Stream.of(options)).toArray());
    assertThat(run.status()).as(run.err()).isZero();
    return new JSONObject(run.out());
  }

  private void assertFails(String cause, Object... options) {
    CommandLineRun run = run(options);
    assertThat(run.status()).isNotZero();
    assertThat(run.out()).isEmpty();
    assertThat(run.err()).contains(cause);
  }

  private static List<String> rows(JSONObject result, String pointer, String... fields) {
    JSONArray rows = (JSONArray) result.query(pointer);
    return IntStream.range(0, rows.length())
        .mapToObj(rows::getJSONObject)
        .map(row -> String.join(" ", Stream.of(fields).map(field -> "" + row.get(field)).toList()))
        .toList();
  }

  private static String at(int second) {
    return "@" + (START + second);
  }

  @ParameterizedTest
  @ValueSource(ints = {1_000_000, 1_000_000_000})
  void shouldFindTheTopKeysOfAZipfWorkload(int keys) throws IOException {
    Map<String, Long> writes = new HashMap<>();
    Map<String, Long> bytes = new HashMap<>();
    backUp(
        300_000,
        _ -> {
          int rank = (int) Math.pow(keys, random.nextDouble());
          String command = "SET k:" + rank + " " + "v".repeat(1 + rank % 7 * 10);
          writes.merge("k:" + rank, 1L, Long::sum);
          bytes.merge("k:" + rank, (long) encode(command).length, Long::sum);
          return command;
        });

    JSONObject result = top("--count", 1000);
    Map.of("by_writes", writes, "by_bytes", bytes)
        .forEach((name, exact) -> {
          JSONObject ranking = result.getJSONObject(name);
          assertThat(ranking.getBoolean("stands_out")).isTrue();
          assertThat(rows(ranking, "/keys", "key").stream().limit(20).map(exact::get))
              .containsExactlyElementsOf(
                  exact.values().stream().sorted(Comparator.reverseOrder()).limit(20).toList());
          for (Object each : ranking.getJSONArray("keys")) {
            JSONObject row = (JSONObject) each;
            assertThat(exact.remove(row.getString("key")))
                .isBetween(row.getLong("min"), row.getLong("max"));
          }
          assertThat(Collections.max(exact.values()))
              .isLessThanOrEqualTo(ranking.getLong("unlisted_max"));
        });
    assertThat(run().out()).containsPattern("\\d ±\\d.* k:1\n");
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3, 4, 5, 10, 5000, 15_000, 100_000_000})
  void shouldReportNoHotKeyForUniformWrites(int keys) throws IOException {
    backUp(60_000, _ -> "SET k:" + random.nextInt(keys) + " v");
    assertThat(run().out()).contains("writes: no key stands out", "bytes: no key stands out");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 4})
  void shouldReportAHotKeyInASmallKeyspace(int keys) throws IOException {
    backUp(100, i -> "DEL k:" + (i < 60 ? 0 : i % keys));
    assertThat(run().out()).contains("Keys by writes\n", "Keys by bytes\n");
  }

  private String word(int letters, int length) {
    return random
        .ints(length, 'a', 'a' + letters)
        .mapToObj(Character::toString)
        .collect(Collectors.joining());
  }

  @Test
  void shouldGroupKeysByNamePattern() throws IOException {
    List<String> patterns =
        List.of("session:*", "user:*:cart", "user:*:name", "v2:{*}:x", "job_*", "*:profile");
    backUp(
        30_000,
        i ->
            "DEL " + patterns.get(i % 6).replace("*", random.nextBoolean() ? word(26, 8) : "" + i));

    assertThat(rows(top(), "/prefixes", "name", "writes"))
        .containsExactlyInAnyOrderElementsOf(
            patterns.stream().map(each -> each + " 5000").toList());
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 9, 26})
  void l7_shouldCountRandomKeyNamesInBoundedMemory(int letters) {
    KeyPrefixes prefixes = new KeyPrefixes(1);
    try (Region name = new Region(64)) {
      for (int i = 0; i < 200_000; i++) {
        String separator = i % 2 == 0 ? ":" : "/";
        byte[] key =
            Stream.generate(() -> word(letters, 2))
                .limit(i % 13)
                .collect(Collectors.joining(separator))
                .getBytes(ISO_8859_1);
        Memory.put(name.address(), key, 0, key.length);
        prefixes.countersOf(name.address(), key.length)[0]++;
      }
    }
    assertThat(prefixes.patterns().size()).isLessThanOrEqualTo(30_000);
    assertThat(prefixes.patterns().values().stream().mapToLong(sums -> sums[0]).sum())
        .isEqualTo(200_000);
  }

  @Test
  void shouldAttributeWritesToTheModifiedKeys() throws IOException {
    backUp(
        "PING,MULTI,MSET small 1 big " + "v".repeat(999) + ",SUNIONSTORE to from,EXEC,PUBLISH c m",
        "JSON.SET doc $ 1,BF.ADD bf x,TS.ADD ts 1 1,SORT from STORE to,DEL id:\377\033");

    JSONObject result = top();
    assertThat(result.getLong("writes")).isEqualTo(8);
    assertThat(rows(result, "/by_writes/keys", "key"))
        .containsExactly("to", "bf", "big", "doc", "id:\\xff\\x1b", "small", "ts");
    assertThat(rows(result, "/by_bytes/keys", "key", "min")).contains("big 1012", "small 36");
    assertThat(CommandLineRun.of("history", root, "id:\\xff\\x1b").out()).contains("DEL");
  }

  @Test
  void shouldFilterByAnInclusiveTimeRange() throws IOException {
    backUp("DEL a", "DEL a,SELECT 5", "DEL a,DEL a", "DEL b");

    JSONObject result = top("--from", at(2), "--to", at(3));
    assertThat(rows(result, "/by_writes/keys", "key", "db", "max"))
        .containsExactly("a 5 2", "a 3 1");
    assertThat(result.query("/rate/intervals"))
        .hasToString("[[1700000002,1,20],[1700000003,2,40]]");
    assertThat(result.getJSONArray("notes")).isEmpty();
    assertThat(rows(top("--from", START + 4), "/by_writes/keys", "key", "db"))
        .containsExactly("b 5");
    assertThat(top("--from", 2, "--to-offset", 90).getLong("writes")).isEqualTo(2);
    assertThat(run().out()).contains("Most writes at " + Moment.of((START + 3) * 1000));
    assertThat(run("--from", at(-9)).out()).contains("covers only", "\n5 writes");
    assertThat(run("--from", at(9)).out()).contains("covers only", "\n0 writes");
    assertFails("--from is after --to", "--from", at(3), "--to", at(2));
    assertFails("--from must be", "--from", "noon");
  }

  @Test
  void shouldReportWritesThatHaveNoTimestamp() throws IOException {
    backUp("DEL a", "SET untimed 1", "DEL a");
    assertThat(run().out()).contains("times of 2 writes are not known");
    assertFails("are not known", "--to", at(2));
  }

  @Test
  void shouldFailOnACorruptOrMissingSegment() throws IOException {
    backUp("DEL a", "DEL b", "DEL c");
    String name = new SegmentName(21).fileName();
    Path file = Files.write(root.resolve("appendonlydir").resolve(name), encode("DEL x"));
    assertFails(name + " is corrupt");
    Files.delete(file);
    assertFails(name + " is missing");
    assertThat(top("--to", at(1)).getLong("writes")).isEqualTo(1);
  }

  /**
   * Writes an AOF directory with one segment per command. Omits the {@code ledger/} directory, in
   * which a server stores checksums and timestamps.
   */
  private Path writeAof(String... commands) throws IOException {
    Path directory = Files.createDirectory(root.resolve("appendonlydir"));
    List<String> manifest = new ArrayList<>();
    long offset = 0;
    for (String command : commands) {
      String name = new SegmentName(offset).fileName();
      offset += Files.size(Files.write(directory.resolve(name), encode(command)));
      manifest.add("file " + name + " seq " + (manifest.size() + 1) + " type i");
    }
    Files.write(directory.resolve("appendonly.aof.manifest"), manifest);
    return directory;
  }

  @Test
  void shouldFailIfTheFirstAofSegmentIsMissing() throws IOException {
    String name = new SegmentName(0).fileName();
    Files.delete(writeAof("DEL a", "DEL b", "DEL c").resolve(name));
    assertFails(name, "--to-offset", 40);
    assertThat(top("--from-offset", 20, "--to-offset", 40).getLong("writes")).isEqualTo(1);
  }

  @Test
  void shouldWarnAboutAPossiblyCorruptCommand() throws IOException {
    writeAof("SET a " + "\0".repeat(10_000));
    assertThat(run().out()).containsOnlyOnce("a power cut may have corrupted");
  }

  @Test
  void shouldSumWritesAcrossShards() throws IOException {
    List<ShardList.Shard> shards = new ArrayList<>();
    for (String name : List.of("shard-a", "shard-b")) {
      backUp(root.resolve(name), List.of(List.of("DEL k:" + name)));
      shards.add(new ShardList.Shard(name, 0, 0, Set.of("id")));
    }
    ShardList.write(root, shards);

    assertThat(rows(top("--from", at(1)), "/prefixes", "name", "writes")).containsExactly("k:* 2");
    assertThat(CommandLineRun.of("aof", "keys", root).out()).contains("shard-a", "shard-b");
    assertFails("its own offsets", "--from", 5);
  }

  @Test
  void shouldNotCountWritesTwiceAfterAFailover() throws IOException {
    ModelMaster master = new ModelMaster();
    try (SteppedBackup backup = new SteppedBackup(master, root)) {
      backup.step();
      master.tick(10);
      backup.step();
      master.failOver(2);
      master.tick(5);
      backup.step();
    }
    assertThat(top().getLong("writes")).isEqualTo(15);
    assertFails("several histories", "--from", 0);
  }
}
