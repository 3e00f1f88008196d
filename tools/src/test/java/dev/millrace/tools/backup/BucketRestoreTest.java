package dev.millrace.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.client.RequestWriter;
import dev.millrace.tools.CommandLineRun;
import dev.millrace.tools.aof.DirectoryLocation;
import dev.millrace.tools.aof.Timeline;
import dev.millrace.tools.backup.target.BranchWriter;
import dev.millrace.tools.store.FakeS3;
import dev.millrace.tools.store.MemoryStore;
import dev.millrace.tools.store.MemoryStore.Call;
import dev.millrace.tools.store.ObjectStore;
import dev.millrace.tools.store.ObjectStore.Condition;
import dev.millrace.tools.store.StoreException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableSet;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests restoring from a bucket, including missing or corrupt objects, and copying a backup into a
 * bucket.
 */
@Tag("slow")
class BucketRestoreTest {
  private static final String BUCKET = "s3://backups";

  @TempDir Path root;
  private final ModelMaster master = new ModelMaster();
  private final MemoryStore bucket = new MemoryStore(master);
  private final SplittableRandom random = new SplittableRandom(5);

  private void follow(SteppedBackup writer, int seconds) throws IOException {
    for (int i = 0; i < seconds; i++) {
      master.tick(2);
      writer.step();
    }
  }

  private static CommandLineRun run(ObjectStore store, Object... arguments) throws IOException {
    try (FakeS3 s3 = new FakeS3(store)) {
      return CommandLineRun.of(
          Stream.concat(Stream.of(arguments), s3.options().stream()).toArray());
    }
  }

  private static List<String> dataObjects(ObjectStore store) throws IOException {
    return store.list("").stream()
        .map(ObjectStore.Entry::name)
        .filter(name -> name.endsWith(".zst"))
        .toList();
  }

  /**
   * Starts a backup, and returns a copy of the bucket taken while the backup is still running. The
   * copy holds a base snapshot, one complete AOF segment and one partly uploaded segment.
   */
  private MemoryStore snapshotOfRunningBackup() throws IOException {
    try (SteppedBackup backup = new SteppedBackup(master, bucket, root, 1)) {
      follow(backup, 3);
      backup.disconnect();
      follow(backup, 9);
      return bucket.snapshot();
    }
  }

  private void restoreEnd(MemoryStore store) throws IOException {
    try (BackupReader reader = BackupReader.of(store, root)) {
      ModelMaster.dataOf(reader.location().timeline().end());
    }
  }

  @Test
  void statusAndRestoreShouldReportWhichObjectIsMissing() throws IOException {
    MemoryStore intact = snapshotOfRunningBackup();
    List<String> names = dataObjects(intact);
    assertThat(names).hasSize(7);
    // Delete each object in turn, except the newest. Without the newest object the backup is still
    // valid: it only lacks the latest writes.
    for (String name : names.subList(0, names.size() - 1)) {
      MemoryStore store = intact.snapshot();
      store.delete(name);
      String named = name.replaceAll("(tail-\\d+-\\d+-).*", "$1");
      try (BackupReader reader = BackupReader.of(store, root)) {
        assertThat(reader.status()).contains(named, "status  incomplete");
      }
      assertThatThrownBy(() -> restoreEnd(store)).hasMessageContaining(named);
    }
  }

  @Test
  void shouldNameTheCorruptObjectInTheError() throws IOException {
    MemoryStore intact = snapshotOfRunningBackup();
    List<String> names = dataObjects(intact);
    for (String name : Stream.concat(names.stream(), Stream.of("catalog")).toList()) {
      byte[] bytes = intact.get(name).bytes();
      byte[] changed = bytes.clone();
      changed[10 + random.nextInt(bytes.length - 10)] ^= 8;
      byte[] truncated = intact.get(name, 0, 1 + random.nextInt(bytes.length - 1)).bytes();
      byte[] other = intact.get(names.get((names.indexOf(name) + 1) % names.size())).bytes();
      for (byte[] corrupt : List.of(changed, truncated, other)) {
        MemoryStore store = intact.snapshot();
        store.put(name, corrupt, Condition.NONE);
        assertThatThrownBy(() -> restoreEnd(store)).hasMessageContaining(name + " is corrupt");
      }
    }
  }

  @Test
  void theNextBackupRunShouldBeRestorableEvenIfAnOlderObjectIsMissing() throws IOException {
    MemoryStore store = snapshotOfRunningBackup();
    store.delete(dataObjects(store).get(1));
    try (SteppedBackup next = new SteppedBackup(master, store, root, 2)) {
      follow(next, 2);
    }
    try (BackupReader reader = BackupReader.of(store, root)) {
      assertThat(reader.status()).contains("status  incomplete");
      assertThat(ModelMaster.dataOf(reader.location().timeline().end()))
          .isEqualTo(master.dataAt(master.second()));
    }
  }

  @Test
  void aKeyRestoreShouldDownloadOnlyNeededObjects() throws IOException {
    long wanted = 0;
    try (SteppedBackup backup = new SteppedBackup(master, bucket, root, 1)) {
      for (int base = 0; base < 3; base++) {
        follow(backup, 3);
        wanted = base == 1 ? master.second() - 1 : wanted;
        backup.takeBase();
      }
    }
    List<String> read = new CopyOnWriteArrayList<>();
    bucket.before((call, name) -> read.add(call == Call.GET ? name : ""));
    Path work = root.resolve("work");

    CommandLineRun run =
        run(
            bucket,
            "restore",
            BUCKET,
            "--key",
            "k1",
            "--as",
            "k1:old",
            "--to",
            "@" + wanted,
            "--dry-run",
            "--work-dir",
            work);

    assertThat(run.out()).as(run.err()).contains("db 0  k1");
    assertThat(read)
        .filteredOn(name -> name.contains("/base-"))
        .singleElement()
        .asString()
        .endsWith("-2.0.zst");
    assertThat(read)
        .noneMatch(name -> name.contains("/stream-") && name.contains("-" + master.offset() + "-"));
    assertThat(work).isEmptyDirectory();

    // Only a restore under the same name can discard later writes, and reads on to count them.
    read.clear();
    run =
        run(
            bucket,
            "restore",
            BUCKET,
            "--key=k1",
            "--to=@" + wanted,
            "--dry-run",
            "--work-dir",
            work);
    assertThat(run.out()).as(run.err()).contains("note: 1 of the chosen keys have later writes");
    assertThat(read).filteredOn(name -> name.contains("/base-")).hasSize(1);
    assertThat(work).isEmptyDirectory();

    run = run(bucket, "undo", BUCKET, "k3", "--from=@" + (wanted + 3), "--work-dir", work);
    assertThat(run.out()).as(run.err()).contains("restore   db 0  k3");
    assertThat(work).isEmptyDirectory();
  }

  @Test
  void shouldResumeADownloadAndVerifyExistingParts() throws IOException {
    byte[] dataset = new byte[20 << 20];
    random.nextBytes(dataset);
    // Only the RDB header must be valid, because a restore parses the base snapshot only up to the
    // first SELECTDB.
    ByteBuffer.wrap(dataset).put("REDIS0010\u00fe\0".getBytes(StandardCharsets.ISO_8859_1));
    byte[] large =
        RequestWriter.encode(StandardCharsets.ISO_8859_1, List.of("SET", "k", "v".repeat(9 << 20)));
    try (SteppedBackup backup = new SteppedBackup(master, bucket, root, 1)) {
      backup.target.flush();
      backup.target.begin(master.id(), 0, 0, out -> out.write(dataset));
      try (BranchWriter writer = backup.target.append(master.id())) {
        writer.append(large, large.length);
      }
    }
    Path made = root.resolve("new");
    bucket.before((_, name) -> {
      if (name.matches(".*/stream-.*\\.1\\.zst")) {
        throw new StoreException(StoreException.Kind.PERMANENT, "injected");
      }
    });
    assertThat(run(bucket, "restore", BUCKET, made).status()).isOne();
    assertThat(made.resolve("appendonlydir")).doesNotExist();
    try (Stream<Path> files = Files.list(made.resolve("unfinished-download"))) {
      Path base = files.filter(file -> file.toString().contains("base-")).findAny().orElseThrow();
      byte[] torn = Files.readAllBytes(base);
      torn[torn.length - 1] ^= 1;
      Files.write(base, torn);
    }
    List<String> read = new CopyOnWriteArrayList<>();
    bucket.before((_, name) -> read.add(name.replaceAll(".*/(\\w+)-.*\\.(\\d)\\.zst", "$1 $2")));

    assertThat(run(bucket, "restore", BUCKET, made).err()).isEmpty();

    assertThat(made.toFile().list()).containsExactly("appendonlydir");
    assertThat(made.resolve("appendonlydir/base-0.rdb")).hasBinaryContent(dataset);
    assertThat(made.resolve("appendonlydir/stream-" + "0".repeat(20) + ".aof"))
        .hasBinaryContent(large);
    // Large files are stored in parts: "base 2" is a request for part 2 of the base snapshot.
    // Expect one request per part. Even if a part is already on disk, the restore fetches its index
    // to verify it. We corrupted "base 2" on disk, so a second request downloads it again.
    assertThat(read.stream().filter(name -> name.contains(" ")))
        .containsExactlyInAnyOrder("base 0", "base 1", "base 2", "base 2", "stream 0", "stream 1");
  }

  /**
   * Creates a backup directory with two base snapshots. The master fails over twice during the
   * backup. The second failover loses writes, so the backup's history splits into two branches.
   */
  private Path directoryBackup() throws IOException {
    Path directory = root.resolve("backup");
    try (SteppedBackup backup = new SteppedBackup(master, directory)) {
      follow(backup, 3);
      backup.takeBase();
      follow(backup, 2);
      master.failOver(0);
      follow(backup, 2);
      master.failOver(3);
      follow(backup, 3);
    }
    return directory;
  }

  @Test
  void anInterruptedCopyShouldResumeAndKeepAllRestorePoints() throws IOException {
    Path directory = directoryBackup();
    NavigableSet<Long> covered =
        new BackupReader(new DirectoryLocation(directory)).restoreListed(master);
    boolean interrupted = true;
    for (int puts = 0; interrupted; puts++) {
      MemoryStore store = new MemoryStore(master);
      AtomicInteger left = new AtomicInteger(puts);
      MemoryStore.Hook killed =
          (call, name) -> {
            if (call == Call.PUT && left.getAndDecrement() <= 0) {
              throw MemoryStore.unavailable(name);
            }
          };
      try {
        copy(directory, store.client().before(killed));
        interrupted = false;
      } catch (StoreException expected) {
        assertThat(expected).hasMessageContaining("injected");
      }
      copy(directory, store);
      try (BackupReader reader = BackupReader.of(store, root)) {
        assertThat(reader.restoreListed(master)).hasSize(10).isEqualTo(covered);
        assertThat(reader.status()).contains("bases: 2");
      }
    }
  }

  private void copy(Path directory, ObjectStore store) throws IOException {
    try (SteppedBackup writer = new SteppedBackup(master, store, root, random.nextLong())) {
      BackupCopy.copy(Timeline.of(directory), writer.target, _ -> {});
    }
  }

  @Test
  void aStoreWithoutConditionalWritesShouldRequireTheSingleWriterOption() throws IOException {
    Path directory = directoryBackup();
    bucket.ignoringConditions();

    assertThat(run(bucket, "backup", "copy", directory, BUCKET).err()).contains("--single-writer");
    assertThat(bucket.list("")).isEmpty();
    assertThat(run(bucket, "backup", "copy", directory, BUCKET, "--single-writer").out())
        .contains("copied");

    String older = run(bucket, "backup", "status", BUCKET).lines().getFirst().replaceAll(".* ", "");
    assertThat(run(bucket, "aof", "verify", older).out()).containsOnlyOnce("Intact");
  }

  @Test
  void shouldNotCopyIntoAnotherBackup() throws IOException {
    snapshotOfRunningBackup();
    master.restartEmpty();
    Path directory = directoryBackup();
    assertThatThrownBy(() -> copy(directory, bucket)).hasMessageContaining("holds another backup");
  }

  @Test
  void shouldRefuseAUrlWhereOnlyALocalPathIsAccepted() throws IOException {
    String url = "s3://backups/out";
    for (CommandLineRun run :
        List.of(
            run(bucket, "restore", BUCKET, url),
            run(bucket, "history", BUCKET, "k", "--work-dir", url),
            run(bucket, "backup", "copy", url, BUCKET),
            CommandLineRun.of("aof", "truncate", url, "0"))) {
      assertThat(run.status()).isEqualTo(2);
      assertThat(run.err()).contains("expected a local path, not a URL");
    }
  }

  @Test
  void restoreShouldGiveRecoveryAdviceIfTheBackupCatalogIsMissing() throws IOException {
    MemoryStore store = snapshotOfRunningBackup();
    store.delete("catalog");
    assertThatThrownBy(() -> restoreEnd(store))
        .hasMessageContaining("delete the remaining objects");
  }

  @Test
  void statusShouldFailOnAnObjectStoreError() throws IOException {
    bucket.before((_, _) -> {
      throw new StoreException(StoreException.Kind.PERMANENT, "injected");
    });
    CommandLineRun run = run(bucket, "backup", "status", BUCKET, "--prometheus");
    assertThat(run.status()).isOne();
    assertThat(run.lines()).contains("millrace_backup_ok 0");
  }

  @Test
  void shouldExplainAnObjectDeletedDuringARestore() throws IOException {
    MemoryStore store = snapshotOfRunningBackup();
    try (BackupReader reader = BackupReader.of(store, root)) {
      Timeline timeline = reader.location().timeline();
      store.delete(dataObjects(store).getFirst());
      assertThatThrownBy(timeline::end).hasMessageContaining("--delete-after");
    }
  }

  @Test
  void shouldNameTheDirectoryThatIsFull() throws IOException {
    MemoryStore store = snapshotOfRunningBackup();
    try (BackupReader reader = BackupReader.of(store, root)) {
      Timeline timeline = reader.location().timeline();
      store.before((_, _) -> {
        throw new StoreException(StoreException.Kind.PERMANENT, "No space left on device");
      });
      assertThatThrownBy(timeline::end).hasMessage(root + ": No space left on device");
    }
  }
}
