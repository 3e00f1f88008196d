package dev.millrace.tools.inspection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.aof.format.OffsetTime;
import dev.millrace.aof.integrity.LogDamagedException;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.LiveServer;
import dev.millrace.tools.aof.LogDirectory;
import dev.millrace.tools.aof.Moment;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import redis.clients.jedis.Jedis;

/**
 * Tests the {@code millrace aof} subcommands. Each test gets a copy of a cleanly closed AOF of
 * about 5 MB, in 1 MB segments. The AOF has a base snapshot in the middle, and still contains the
 * segments before that snapshot.
 */
@Timeout(60)
@Tag("server")
class AofCommandsTest {
  private static final String VALUE = "v".repeat(10_000);
  private static final String SET_OF_ZEROS =
      "*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$2000\r\n" + "\0".repeat(2000) + "\r\n";
  private static final int KEYS_BEFORE_BASE = 200;
  private static final int KEYS = 500;

  @TempDir static Path written;
  @TempDir Path data;

  private Path log;

  @BeforeAll
  static void writeAof() throws Exception {
    try (LiveServer server = new LiveServer(written)) {
      Jedis client = server.client();
      client.set("first", "one two\n\u0001");
      write(client, 0, KEYS_BEFORE_BASE);
      client.bgrewriteaof();
      Awaitility.await()
          .atMost(20, TimeUnit.SECONDS)
          .until(() -> names(written.resolve("appendonlydir")).anyMatch(n -> n.startsWith("base")));
      write(client, KEYS_BEFORE_BASE, KEYS);
    }
  }

  private static void write(Jedis client, int from, int to) {
    for (int i = from; i < to; i++) {
      client.set("key:" + i, VALUE);
    }
  }

  @BeforeEach
  void copyAof() throws IOException {
    try (Stream<Path> files = Files.walk(written)) {
      for (Path file : files.toList()) {
        Path to = data.resolve(written.relativize(file));
        if (Files.isDirectory(file)) {
          Files.createDirectories(to);
        } else {
          Files.copy(file, to);
        }
      }
    }
    log = data.resolve("appendonlydir");
  }

  private static Stream<String> names(Path directory) throws IOException {
    try (Stream<Path> files = Files.list(directory)) {
      return files.map(f -> String.valueOf(f.getFileName())).sorted().toList().stream();
    }
  }

  private List<String> segments() throws IOException {
    return names(log).filter(n -> n.startsWith("stream-")).toList();
  }

  private String base() throws IOException {
    return names(log).filter(n -> n.startsWith("base-")).findFirst().orElseThrow();
  }

  private long baseOffset() throws IOException {
    return Long.parseLong(base().replaceAll("\\D", ""));
  }

  private static long startOf(String segment) {
    return Long.parseLong(segment.replaceAll("\\D", ""));
  }

  private void flip(String file, int position) throws IOException {
    byte[] bytes = Files.readAllBytes(log.resolve(file));
    bytes[position] ^= 1;
    Files.write(log.resolve(file), bytes);
  }

  private void append(String file, String text) throws IOException {
    Files.writeString(
        log.resolve(file), text, StandardCharsets.US_ASCII, StandardOpenOption.APPEND);
  }

  @Test
  void restoreShouldRejectACommandWithAChecksumMismatch(@TempDir Path other) throws IOException {
    append(segments().getLast(), "*2\r\n$4\r\nPING\r\n$15\r\ncrc32c:00000000\r\n" + SET_OF_ZEROS);

    CommandLineRun run = CommandLineRun.of("restore", data, other.resolve("new"));

    assertThat(run.status()).isNotZero();
    assertThat(run.err()).contains("checksum mismatch in the command at offset");
  }

  @Test
  void restoreShouldFlagAPossiblyCorruptCommand(@TempDir Path other) throws IOException {
    String last = segments().getLast();
    long command = startOf(last) + Files.size(log.resolve(last));
    append(last, SET_OF_ZEROS);

    assertThat(CommandLineRun.of("restore", data, other.resolve("new")).status()).isZero();

    assertThat(other.resolve("new/appendonlydir/doubt-" + command)).hasContent("" + command);
  }

  @Test
  void inspectShouldSummarizeTheAof() throws IOException {
    CommandLineRun run = CommandLineRun.of("aof", "inspect", data);
    assertThat(run.status()).isZero();
    String last = segments().getLast();
    long end = startOf(last) + Files.size(log.resolve(last));
    assertThat(run.out())
        .contains("[0, " + end + "): " + end + " bytes, segments: " + segments().size())
        .contains("appendonly.aof.manifest: " + base())
        .contains("cleanly at " + end)
        .containsPattern("History   [0-9a-f]{40}");
    for (String segment : segments()) {
      assertThat(run.lines()).anyMatch(line -> line.contains(segment));
    }
    assertThat(run.lines()).anyMatch(line -> line.contains(last) && line.contains("open"));
    assertThat(CommandLineRun.of("aof", "inspect", log).out()).isEqualTo(run.out());
  }

  @Test
  void verifyShouldAcceptAnIntactAof() throws IOException {
    CommandLineRun run = CommandLineRun.of("aof", "verify", data);
    assertThat(run.out()).contains("Intact: 1 base, " + segments().size() + " segments, ");
    assertThat(run.status()).isZero();
  }

  @Test
  void truncateShouldRepairCorruptionFoundByVerify() throws Exception {
    String damaged =
        segments().stream()
            .filter(s -> startOf(s) > 0 && isAfterBase(s))
            .skip(1)
            .findFirst()
            .orElseThrow();
    int position = (int) (Files.size(log.resolve(damaged)) / 2);
    flip(damaged, position);
    // Also corrupt a later segment. "aof verify" must still report the first corrupt byte, which is
    // in the earlier segment.
    flip(segments().getLast(), 100);

    CommandLineRun run = CommandLineRun.of("aof", "verify", data);
    assertThat(run.status()).isEqualTo(1);
    Matcher first =
        Pattern.compile("First corrupt byte: replication offset (\\d+)").matcher(run.out());
    assertThat(first.find()).as(run.out()).isTrue();
    long reportedOffset = Long.parseLong(first.group(1));
    assertThat(reportedOffset).isBetween(startOf(damaged), startOf(damaged) + position);
    assertThat(run.lines())
        .anyMatch(line -> line.startsWith("CORRUPT") && line.contains(damaged))
        .anyMatch(line -> line.endsWith("millrace aof truncate " + log + " " + reportedOffset));
    assertThatThrownBy(() -> new LiveServer(data).close())
        .isInstanceOfSatisfying(
            LogDamagedException.class,
            e ->
                assertThat(e.repairCommand())
                    .isEqualTo("millrace aof truncate " + log + " " + reportedOffset));

    CommandLineRun repaired = CommandLineRun.of("aof", "truncate", log, reportedOffset);
    assertThat(repaired.err()).isEmpty();
    assertThat(repaired.status()).isZero();
    assertThat(repaired.out()).contains("now ends at replication offset " + reportedOffset + ";");
    assertThat(CommandLineRun.of("aof", "verify", data).status()).isZero();
    try (LiveServer server = new LiveServer(data)) {
      assertThat(server.client().get("key:" + (KEYS_BEFORE_BASE - 1))).isEqualTo(VALUE);
      assertThat(server.client().dbSize()).isBetween(KEYS_BEFORE_BASE + 1L, (long) KEYS);
      server.client().set("and", "on");
    }
    assertThat(CommandLineRun.of("aof", "verify", data).status()).isZero();
  }

  private boolean isAfterBase(String segment) {
    try {
      return startOf(segment) >= baseOffset();
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }

  @Test
  void verifyShouldNotSuggestTruncatingBeforeTheSnapshot() throws IOException {
    flip(segments().getFirst(), 500);
    CommandLineRun run = CommandLineRun.of("aof", "verify", data);
    assertThat(run.status()).isEqualTo(1);
    // The range that one checksum covers begins at the last fsync before the flipped byte.
    String[] range =
        run.out().replaceAll("(?s).*up to (\\d+).*byte: \\D+(\\d+).*", "$2 $1").split(" ", -1);
    assertThat(500L).isBetween(Long.parseLong(range[0]), Long.parseLong(range[1]) - 1);
    assertThat(run.out())
        .contains("The corruption is before the base at " + baseOffset())
        .doesNotContain("truncate");
  }

  @Test
  void verifyShouldDetectACorruptBaseSnapshot() throws IOException {
    flip(base(), 1000);
    CommandLineRun withLedger = CommandLineRun.of("aof", "verify", data);
    assertThat(withLedger.status()).isEqualTo(1);
    assertThat(withLedger.out()).contains("CORRUPT  " + base()).contains("restored from a backup");

    try (Stream<Path> ledger = Files.walk(log.resolve("ledger"))) {
      for (Path file : ledger.toList().reversed()) {
        Files.delete(file);
      }
    }
    CommandLineRun without = CommandLineRun.of("aof", "verify", data);
    assertThat(without.status()).isEqualTo(1);
    assertThat(without.out()).contains("the ledger is missing").contains("CORRUPT  " + base());
    flip(base(), 1000);
    assertThat(CommandLineRun.of("aof", "verify", data).status()).isZero();
  }

  @Test
  void verifyShouldFindAMissingSegment() throws IOException {
    String missing = segments().get(segments().size() - 2);
    Files.delete(log.resolve(missing));
    CommandLineRun run = CommandLineRun.of("aof", "verify", data);
    assertThat(run.status()).isEqualTo(1);
    assertThat(run.lines())
        .contains("First corrupt byte: replication offset " + startOf(missing))
        .anyMatch(line -> line.contains(missing) && line.endsWith("is missing"));
  }

  @Test
  void truncateShouldKeepABaseWhoseSegmentsAreAllMissing() throws IOException {
    for (String segment : segments()) {
      Files.delete(log.resolve(segment));
    }
    String offset = base().replaceAll("\\D", "");
    assertThat(CommandLineRun.of("aof", "truncate", data, offset).status()).isZero();
    assertThat(CommandLineRun.of("aof", "verify", data).status()).isZero();
  }

  @Test
  void shouldNotReportATornTailAsCorruption() throws IOException {
    String last = segments().getLast();
    long end = startOf(last) + Files.size(log.resolve(last));
    append(last, "*3\r\n$3\r\nSET\r\n$1\r\nk");
    CommandLineRun verified = CommandLineRun.of("aof", "verify", data);
    assertThat(verified.status()).isZero();
    assertThat(verified.out()).contains("NOTE").contains("at replication offset " + end);
    CommandLineRun dumped = CommandLineRun.of("aof", "dump", data, "--from", startOf(last));
    assertThat(dumped.status()).isZero();
    assertThat(dumped.lines().getLast()).isEqualTo("# " + end + ": the last command is incomplete");
  }

  @Test
  void dumpShouldPrintEachCommandWithTheOffsetOfItsFirstByte() throws IOException {
    CommandLineRun run = CommandLineRun.of("aof", "dump", data);
    assertThat(run.status()).isZero();
    int select = "*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n".length();
    int set = "*3\r\n$3\r\nSET\r\n$5\r\nfirst\r\n$9\r\none two\n_\r\n".length();
    int checksumPing = "*2\r\n$4\r\nPING\r\n$15\r\ncrc32c:09375d38\r\n".length();
    assertThat(run.lines())
        .startsWith(
            "# " + segments().getFirst(),
            "0 SELECT 0",
            select + " SET first \"one two\\n\\x01\"",
            select + set + " PING crc32c:09375d38",
            select + set + checksumPing + " SET key:0 " + "v".repeat(40) + "...(10000 bytes)");
    assertThat(run.lines()).filteredOn(line -> line.contains(" SET key:")).hasSize(KEYS);
    assertThat(run.lines())
        .filteredOn(line -> line.startsWith("# "))
        .containsExactlyElementsOf(segments().stream().map(s -> "# " + s).toList());
  }

  @Test
  void shouldListAndDumpRolledBackWrites() throws IOException {
    String part = "*2\r\n$4\r\nINCR\r\n$4\r\nlost\r\n";
    String name = "cut-" + "a".repeat(40) + "-700-" + (700 + part.length()) + ".aof";
    Files.writeString(log.resolve(name), part, StandardCharsets.US_ASCII);
    assertThat(CommandLineRun.of("aof", "inspect", data).lines())
        .anyMatch(line -> line.contains(name) && line.contains(" 700 "));
    CommandLineRun run = CommandLineRun.of("aof", "dump", log.resolve(name));
    assertThat(run.status()).isZero();
    assertThat(run.lines()).containsExactly("# " + name, "700 INCR lost");
    assertThat(CommandLineRun.of("aof", "dump", data).out()).doesNotContain("lost");
    assertThat(CommandLineRun.of("aof", "verify", data).status()).isZero();
    assertThat(CommandLineRun.of("aof", "dump", log.resolve(segments().getFirst())).status())
        .isNotZero();
  }

  @Test
  void dumpShouldHonorTheFromToAndFullOptions() {
    List<String> all = CommandLineRun.of("aof", "dump", data).lines();
    String large = all.get(4);
    long from = Long.parseLong(large.substring(0, large.indexOf(' ')));
    CommandLineRun run =
        CommandLineRun.of("aof", "dump", data, "--from", from, "--to", from + 1, "--full");
    assertThat(run.lines().subList(1, run.lines().size()))
        .containsExactly(from + " SET key:0 " + VALUE);
    // If --from points into the middle of a command, the dump starts at the next command.
    assertThat(CommandLineRun.of("aof", "dump", data, "--from", from + 1).lines().get(1))
        .isEqualTo(all.get(5));
  }

  @Test
  void dumpShouldStopAtMalformedData() throws IOException {
    flip(segments().getFirst(), 0);
    CommandLineRun run = CommandLineRun.of("aof", "dump", data);
    assertThat(run.status()).isEqualTo(1);
    assertThat(run.lines().getLast()).startsWith("# 0: no complete command here");
  }

  @Test
  void truncateShouldRoundDownToACommandBoundary() throws Exception {
    List<String> commands =
        CommandLineRun.of("aof", "dump", data).lines().stream()
            .filter(line -> !line.startsWith("#"))
            .toList();
    String last = commands.getLast();
    long boundary = Long.parseLong(last.substring(0, last.indexOf(' ')));
    CommandLineRun run = CommandLineRun.of("aof", "truncate", data, boundary + 7);
    assertThat(run.status()).isZero();
    assertThat(run.out()).contains("now ends at replication offset " + boundary + ";");
    try (LiveServer server = new LiveServer(data)) {
      assertThat(server.client().dbSize()).isEqualTo(KEYS);
      assertThat(server.client().exists("key:" + (KEYS - 1))).isFalse();
    }
  }

  @Test
  void truncateShouldRecoverToAPointInTime() throws Exception {
    long mistakeSecond;
    try (LiveServer server = new LiveServer(data)) {
      server.client().set("last", "one");
      long end = Long.parseLong(offset(server.client().info("replication")));
      Awaitility.await().until(() -> times().getLast().offset() >= end);
      mistakeSecond = times().getLast().millis() / 1000 + 1;
      Awaitility.await().until(() -> System.currentTimeMillis() / 1000 >= mistakeSecond);
      server.client().flushAll();
    }
    String before = Moment.of((mistakeSecond - 1) * 1000);

    assertThat(CommandLineRun.of("aof", "truncate", data, "--time", mistakeSecond + 60).out())
        .contains(" 0 bytes were discarded");
    CommandLineRun run = CommandLineRun.of("aof", "truncate", data, "--time", before);

    assertThat(run.err()).isEmpty();
    assertThat(run.status()).isZero();
    try (LiveServer server = new LiveServer(data)) {
      assertThat(server.client().dbSize()).isEqualTo(KEYS + 2);
      assertThat(server.client().get("last")).isEqualTo("one");
    }
  }

  private static String offset(String info) {
    return info.replaceAll("(?s).*master_repl_offset:(\\d+).*", "$1");
  }

  private List<OffsetTime> times() throws IOException {
    LogDirectory directory = LogDirectory.find(data);
    return directory.inspector(directory.readLedger()).times();
  }

  @Test
  void truncateShouldRejectInvalidOrOutOfRangeTimes() {
    CommandLineRun early = CommandLineRun.of("aof", "truncate", data, "--time", "1000000000");
    assertThat(early.status()).isEqualTo(1);
    assertThat(early.err()).contains("is before the oldest restorable point");
    assertThat(CommandLineRun.of("aof", "truncate", data, "--time", "yesterday").status())
        .isEqualTo(2);
    assertThat(CommandLineRun.of("aof", "truncate", data).status()).isEqualTo(2);
    assertThat(CommandLineRun.of("aof", "truncate", data, "1", "--time", "1").status())
        .isEqualTo(2);
  }

  @Test
  void truncateShouldRefuseAnAofThatAProcessHasOpen() throws Exception {
    Path last = log.resolve(segments().getLast());
    long size = Files.size(last);
    Process user = new ProcessBuilder("tail", "-f", last.toString()).start();
    try {
      Awaitility.await()
          .atMost(10, TimeUnit.SECONDS)
          .untilAsserted(() -> assertThat(LogUsers.of(log)).hasValue(user.pid()));
      CommandLineRun run = CommandLineRun.of("aof", "truncate", data, baseOffset());
      assertThat(run.status()).isEqualTo(1);
      assertThat(run.err()).contains("process " + user.pid()).contains("stop the server first");
      assertThat(last).hasSize(size);
    } finally {
      user.destroyForcibly().waitFor();
    }
  }

  @Test
  void truncateShouldRespectTheAofLockFile() throws Exception {
    // "aof truncate" detects a running server in two ways: it looks for other processes that have
    // the AOF open, and it checks the lock file. Only the lock file reveals a server in another
    // container. The same is true here, because the server runs in the test's own JVM.
    try (LiveServer server = new LiveServer(data)) {
      CommandLineRun run = CommandLineRun.of("aof", "truncate", data, baseOffset());
      assertThat(run.status()).isEqualTo(1);
      assertThat(run.err()).contains(log + " is in use by process ", "port " + server.port());
      assertThat(CommandLineRun.of("aof", "verify", data).status()).isZero();
    }
  }

  @Test
  void truncateShouldRejectOutOfRangeOffsets() throws IOException {
    List<String> before = segments();
    CommandLineRun early = CommandLineRun.of("aof", "truncate", data, baseOffset() - 1);
    assertThat(early.status()).isEqualTo(1);
    assertThat(early.err())
        .contains("millrace restore " + data + " NEW --to-offset " + (baseOffset() - 1));
    CommandLineRun late = CommandLineRun.of("aof", "truncate", data, Long.MAX_VALUE);
    assertThat(late.status()).isEqualTo(1);
    assertThat(late.err()).contains("the AOF ends at");
    assertThat(segments()).isEqualTo(before);
    assertThat(CommandLineRun.of("aof", "verify", data).status()).isZero();
  }

  @Test
  void shouldPrintAOneLineErrorForAPathWithoutAnAof(@TempDir Path empty) {
    CommandLineRun none = CommandLineRun.of("aof", "verify", empty);
    assertThat(none.status()).isEqualTo(1);
    assertThat(none.err().lines()).singleElement().asString().contains(empty + " contains no AOF");
    CommandLineRun missing = CommandLineRun.of("aof", "dump", empty.resolve("nowhere"));
    assertThat(missing.status()).isEqualTo(1);
    assertThat(missing.err()).contains("nowhere: No such file or directory");
    CommandLineRun usage = CommandLineRun.of("aof", "truncate", empty, "not-a-number");
    assertThat(usage.status()).isEqualTo(2);
    assertThat(CommandLineRun.of("aof").status()).isEqualTo(2);
  }

  @Test
  void l5_aCorruptLedgerRecordShouldFailVerifyAndCostOnlyTheReplicationIds() throws Exception {
    String id =
        CommandLineRun.of("aof", "inspect", data).out().replaceAll("(?s).*History +(\\w+).*", "$1");
    String file = "ledger/g-0000000001/19700101F.cq4";
    flip(file, Files.readString(log.resolve(file), StandardCharsets.ISO_8859_1).indexOf(id));
    byte[] times = Files.readAllBytes(log.resolve("ledger/times"));

    CommandLineRun run = CommandLineRun.of("aof", "verify", data);
    assertThat(run.status()).isEqualTo(1);
    assertThat(run.out()).contains("CORRUPT  the ledger is corrupt", file).doesNotContain("Intact");

    try (LiveServer server = new LiveServer(data)) {
      assertThat(server.client().dbSize()).isEqualTo(KEYS + 1);
      assertThat(server.client().info("replication")).doesNotContain(id);
    }
    assertThat(Files.readAllBytes(log.resolve("ledger/times"))).startsWith(times);
    assertThat(CommandLineRun.of("aof", "verify", data).status()).isZero();
  }
}
