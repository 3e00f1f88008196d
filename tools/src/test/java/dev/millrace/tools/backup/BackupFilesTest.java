package dev.millrace.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.offline.KeySelection;
import dev.millrace.engine.offline.PastKeys;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.aof.Timeline;
import dev.millrace.tools.backup.target.BackupDirectory;
import dev.millrace.tools.backup.target.BranchWriter;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests restoring from backup files without a server. The files are intact, corrupt, or copied
 * while being written.
 */
@Tag("slow")
class BackupFilesTest {
  private static final ReplicationId ID = new ReplicationId("a".repeat(40));
  private static final long START = 1_700_000_000L;
  private static final long MILLIS = START * 1000;

  @TempDir Path root;
  private Path backup;
  private BranchWriter writer;
  private final SplittableRandom random = new SplittableRandom(11);

  @BeforeEach
  void begin() throws IOException {
    backup = Files.createDirectory(root.resolve("backup"));
    BackupDirectory directory = new BackupDirectory(backup, _ -> {});
    byte[] empty = Arrays.copyOf("REDIS0010\u00ff".getBytes(StandardCharsets.ISO_8859_1), 18);
    directory.begin(ID, START, 0, out -> out.write(empty));
    writer = directory.append(ID);
    mark(0);
  }

  @AfterEach
  void close() throws IOException {
    writer.close();
  }

  /** Appends commands to the backup, split into chunks of random size. */
  private void write(String... commands) throws IOException {
    for (String command : commands) {
      byte[] bytes =
          RequestWriter.encode(StandardCharsets.ISO_8859_1, List.of(command.split(" ", -1)));
      for (int at = 0, length; at < bytes.length; at += length) {
        length = 1 + random.nextInt(bytes.length - at);
        writer.append(Arrays.copyOfRange(bytes, at, at + length), length);
      }
    }
    writer.commit(List.of());
  }

  private void mark(long millis) throws IOException {
    writer.commit(
        List.of(new TimeMark(writer.received(), MILLIS + millis, TimeMark.Origin.MASTER)));
  }

  private CommandLineRun dryRun(Object... options) {
    return CommandLineRun.of(
        Stream.concat(Stream.of("restore", backup, "--dry-run"), Stream.of(options)).toArray());
  }

  private static List<Path> files(Path directory) throws IOException {
    try (Stream<Path> all = Files.list(directory.resolve("appendonlydir"))) {
      return all.filter(file -> !file.toString().endsWith("manifest")).sorted().toList();
    }
  }

  @Test
  void shouldDetectACorruptByteInAnyFile() throws IOException {
    write("SET balance EUR-100");
    writer.rollAt(writer.received());
    write("SET other 1");
    for (Path file : files(backup)) {
      byte[] intact = Files.readAllBytes(file);
      byte[] changed = intact.clone();
      changed[random.nextInt(changed.length)] ^= 8;
      Files.write(file, changed);
      assertThat(dryRun().status()).as("%s", file).isOne();
      assertThat(CommandLineRun.of("aof", "verify", backup).out())
          .as("%s", file)
          .contains("CORRUPT");
      Files.write(file, intact);
    }
    assertThat(dryRun().out()).contains("db 0  balance");
  }

  @Test
  void shouldReportASegmentMissingFromACopiedBackup() throws IOException {
    write("SET a 1");
    Path copy = Files.createDirectories(root.resolve("copy").resolve("appendonlydir"));
    for (Path file : files(backup)) {
      Files.copy(file, copy.resolve(file.getFileName()));
    }
    writer.rollAt(writer.received());
    String manifest = "appendonly.aof.manifest";
    Files.copy(backup.resolve("appendonlydir").resolve(manifest), copy.resolve(manifest));
    assertThat(CommandLineRun.of("restore", copy, "--dry-run").err())
        .containsPattern("stream-\\d+.aof is missing");
  }

  @Test
  void shouldRejectAWrongBackupPathAndAmbiguousRetentionUnits() {
    assertThat(CommandLineRun.of("backup", "127.0.0.1:1", backup.resolve("appendonlydir")).err())
        .contains("name the directory above it");
    assertThat(CommandLineRun.of("backup", "127.0.0.1:1", backup, "--keep-for", "1M").err())
        .contains("minutes or months");
    assertThat(CommandLineRun.of("backup", "127.0.0.1:1", backup, "--keep-size", "50").err())
        .contains("a size such as");
  }

  @Test
  void restoreShouldRejectATimeThatCannotBeMappedToAnOffset() throws IOException {
    write("SET a 1");
    mark(900);
    write("PING");
    mark(60_000);
    write("SET b 1");
    mark(120_000);

    assertThat(dryRun("--to", "@" + (START + 30)).out())
        .contains("db 0  a")
        .doesNotContain("db 0  b");
    assertThat(dryRun("--to", "@" + (START + 90)).err()).contains("are not known");
    assertThat(dryRun("--to", "@" + (START + 121)).err()).contains("after the end of the backup");
    assertThat(dryRun("--to", "@" + (START - 1)).err())
        .contains("before the oldest restorable point", "--keep-for");
    assertThat(dryRun("--to", START + 30).err()).contains("is ambiguous");
    CommandLineRun status = CommandLineRun.of("backup", "status", backup);
    assertThat(status.out()).contains("times unknown", "status  stale");
    assertThat(status.status()).isOne();
  }

  @Test
  void shouldStoreUnknownCommandsButNotPartialTransactions() throws IOException {
    write("SET a 1", "VFUTURE v 1");
    long end = writer.committed();
    write("MULTI", "SET b 1");

    assertThat(writer.committed()).isEqualTo(end);
    assertThat(dryRun("--key", "a").out())
        .contains("skipped the unknown command VFUTURE", "db 0  a");
    assertThat(dryRun("--key", "v").err()).contains("unknown command 'VFUTURE'");
  }

  @Test
  void restoreShouldSelectExactlyTheRequestedKeysOrReportAnAmbiguity() throws IOException {
    write(
        "SET cart[7] 1",
        "SET cart7 1",
        "SET A\\B 1",
        "SET @team 1",
        "SET \u00ff 1",
        "SET gone 1 PXAT " + (MILLIS + 5000),
        "SET both 0",
        "SELECT 1",
        "SET both 1");

    assertThat(dryRun("--key", "cart[7]", "--key", "@team", "--key-hex", "ff").out())
        .contains("db 0  cart[7]", "db 0  @team", "db 0  \\xff")
        .doesNotContain("cart7");
    assertThat(dryRun("--keys", "A\\B", "--prefix", "old:").out()).contains("db 0  old:A\\B");
    assertThat(dryRun("--keys", "cart[7]").err()).contains("use --key");
    assertThat(dryRun("--keys", "both").err()).contains("add --db");
    assertThat(dryRun("--keys", "both", "--db", 1).out())
        .contains("db 1  both")
        .doesNotContain("db 0");
    assertThat(dryRun("--keys", "nothing*").status()).isOne();
    assertThat(dryRun("--key", "gone").err()).contains("--keep-expired");
    assertThat(dryRun("--key", "gone", "--keep-expired").out()).contains("db 0  gone");
  }

  @Test
  void shouldAcceptBinaryKeyNamesInTheirEscapedForm() throws IOException {
    write(
        "SET id:\u00ff\0* 1",
        "SET id:\u00ff\0x 1",
        "SET text\\x41 1",
        "SET two\\x41 1",
        "SET twoA 1");
    assertThat(dryRun("--key", "id:\\xff\\x00*", "--prefix", "\\x01").out())
        .contains("db 0  \\x01id:\\xff\\x00*")
        .doesNotContain("\\x00x");
    assertThat(dryRun("--keys", "id:\\xff?\\x2a").out())
        .contains("\\x00*")
        .doesNotContain("\\x00x");
    assertThat(dryRun("--key", "text\\x41").out()).contains("db 0  text\\x5cx41");
    assertThat(dryRun("--key", "two\\x41").err()).contains("--key-hex");
    assertThat(CommandLineRun.of("history", backup, "\"id:\\xff\\x00x\"").out())
        .contains("SET \"id:\\xff\\x00x\" 1");
  }

  @Test
  void historyShouldLabelWritesMadeBySlotMigration() throws IOException {
    byte[] label =
        RequestWriter.encode(
            StandardCharsets.ISO_8859_1, List.of("PING", "millrace:migration out"));
    write("MULTI");
    writer.append(label, label.length);
    write("UNLINK k", "EXEC", "DEL k");
    assertThat(CommandLineRun.of("history", backup, "k").lines())
        .anyMatch(line -> line.endsWith("UNLINK k  # slot migration: out"))
        .anyMatch(line -> line.endsWith("DEL k"));
  }

  @Test
  void restoringOneKeyShouldNotLoadUnrelatedKeys() throws IOException {
    write(
        "SADD a x",
        "RENAME a b",
        "SETRANGE large 20000000 x",
        "MOVE b 1",
        "SELECT 1",
        "SUNIONSTORE wanted b c",
        "DEL b large");
    RestorePoint point =
        RestorePoint.verified(Timeline.of(backup).newest(), writer.committed(), null);
    List<Integer> databases = new ArrayList<>();

    try (PastKeys keys =
        PastKeys.load(
            point, new KeySelection(null, List.of("wanted".getBytes(StandardCharsets.UTF_8))))) {
      keys.forEach(key -> databases.add(key.database()));
      assertThat(keys.usedBytes()).isLessThan(10_000_000);
    }
    assertThat(databases).containsExactly(1);
  }

  @Test
  void copyingALiveBackupShouldNeverLoseDataSilently() throws IOException {
    List<Long> ends = new ArrayList<>(List.of(START));
    Map<Path, byte[]> finished = new HashMap<>();
    int restored = 0;
    for (int round = 0; round < 12; round++) {
      Path copy = Files.createDirectories(root.resolve("copy" + round).resolve("appendonlydir"));
      List<Path> order = new ArrayList<>(files(backup));
      Collections.shuffle(order, random);
      for (Path file : order) {
        write("SET k" + ends.size() + " v");
        ends.add(writer.committed());
        if (round % 4 == 1 && random.nextInt(3) == 0) {
          List<Path> complete = files(backup);
          writer.rollAt(writer.received());
          for (Path each : complete) {
            finished.putIfAbsent(each, Files.readAllBytes(each));
          }
        }
        Files.copy(file, copy.resolve(file.getFileName()));
      }
      CommandLineRun run = CommandLineRun.of("restore", copy, "--dry-run");
      if (run.status() == 0) {
        restored++;
        assertThat(run.out())
            .contains(
                "offset "
                    + ends.get(
                        (int) run.lines().stream().filter(line -> line.startsWith("db 0")).count())
                    + " ");
      } else {
        assertThat(run.err()).containsPattern("stream-\\d+.aof.* is (missing|shorter)");
      }
    }
    assertThat(restored).isBetween(9, 11);
    finished.forEach((file, bytes) -> assertThat(file).hasBinaryContent(bytes));
  }

  @Test
  void shouldFailIfTheNewestSegmentIsEmptiedOrDeleted() throws IOException {
    write("SET a 1");
    writer.rollAt(writer.received());
    write("SET b 1");
    Path newest = files(backup).reversed().get(1);

    Files.write(newest, new byte[0]);
    assertThat(dryRun().err())
        .contains(newest.getFileName() + " is missing or empty", "--to-offset");
    Files.delete(newest);
    assertThat(dryRun().status()).isOne();
    assertThat(CommandLineRun.of("aof", "verify", backup).status()).isOne();
    assertThat(CommandLineRun.of("backup", "status", backup).out()).contains("status  incomplete");
  }
}
