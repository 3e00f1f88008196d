package dev.millrace.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.client.RequestWriter;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.backup.target.BranchWriter;
import dev.millrace.tools.backup.target.NewBase;
import dev.millrace.tools.bucket.FatalBackupException;
import dev.millrace.tools.store.MemoryStore;
import dev.millrace.tools.store.MemoryStore.Call;
import dev.millrace.tools.store.ObjectStore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests how a continuous backup to a bucket handles outages, takeovers and other known failures.
 */
class BucketWriterTest {
  private static final MemoryStore.Hook UNREACHABLE =
      (_, name) -> {
        throw MemoryStore.unavailable(name);
      };

  @TempDir Path work;
  private final ModelMaster master = new ModelMaster();
  private final MemoryStore bucket = new MemoryStore(master);
  private final MemoryStore client = bucket.client();
  private SteppedBackup backup;

  @BeforeEach
  void begin() throws IOException {
    backup = new SteppedBackup(master, client, work, 1);
    follow(backup, 5);
  }

  @AfterEach
  void end() {
    try {
      backup.close();
    } catch (IOException replacedOrUnreachable) {
      // Expected: in some tests another writer has taken over, or the object store is still
      // unreachable.
    }
  }

  private void follow(SteppedBackup writer, int seconds) throws IOException {
    for (int i = 0; i < seconds; i++) {
      master.tick(2);
      writer.step();
    }
  }

  private List<String> names(String part) throws IOException {
    return bucket.list("").stream()
        .map(ObjectStore.Entry::name)
        .filter(name -> name.contains(part))
        .toList();
  }

  private void assertRestoresEverySecondUpTo(long second) throws IOException {
    try (BackupReader reader = BackupReader.of(bucket, work)) {
      assertThat(reader.restoreListed(master)).contains(second);
      assertThat(reader.status()).doesNotContain("gap");
    }
  }

  private String status() throws IOException {
    try (BackupReader reader = BackupReader.of(bucket, work)) {
      return reader.status();
    }
  }

  @Test
  void shouldUploadOncePerIntervalWithoutListingTheBucket() throws IOException {
    List<Call> calls = new ArrayList<>();
    client.before((call, _) -> calls.add(call));
    for (int second = 0; second < 120; second++) {
      master.tick(second < 60 ? 1 : 0);
      backup.step();
      backup.prune("--keep-for", "1d");
      backup.upload();
      assertThat(master.millis() - backup.target.completeUntilMillis())
          .isLessThan(SteppedBackup.UPLOAD_EVERY.toMillis());
    }
    assertThat(calls).filteredOn(Call.PUT::equals).hasSize(60);
    assertThat(calls).filteredOn(call -> call != Call.PUT).containsExactly(Call.GET, Call.GET);
  }

  @Test
  void shouldMergeIncrementalUploadsAfterAnHour() throws IOException {
    master.skip(BranchWriter.SEGMENT_AGE.toSeconds());
    follow(backup, 1);
    List<String> merged = names("/tail-");
    assertThat(merged).hasSizeGreaterThan(2);
    assertThat(names("/stream-")).hasSize(1);

    follow(backup, (int) SteppedBackup.GRACE.toSeconds() - 1);
    assertThat(names("/tail-")).containsAll(merged);
    follow(backup, 1);
    assertThat(names("/tail-")).doesNotContainAnyElementsOf(merged);
  }

  @Test
  void aRunningRestoreShouldSurviveConcurrentPruning() throws IOException {
    long early = master.second() - 2;
    try (BackupReader running = BackupReader.of(bucket, work)) {
      running.status();
      backup.takeBase();
      follow(backup, 3);
      backup.prune("--keep-for", "1s");
      follow(backup, 2);
      assertThat(backup.reports).anyMatch(line -> line.startsWith("pruned"));
      assertThat(running.restoreListed(master)).contains(early);
    }
    follow(backup, 10);
    assertThat(names("/base-")).hasSize(1);
  }

  @Test
  void aTakeoverShouldDeleteNothingThatTheBackupStillUses() throws IOException {
    backup.close();

    backup = new SteppedBackup(master, bucket, work, 2);
    follow(backup, 3 * (int) SteppedBackup.GRACE.toSeconds());
    backup.disconnect();
    backup.target.flush();

    assertRestoresEverySecondUpTo(master.second());
  }

  @Test
  void anUploadThatIsNotInTheCatalogShouldGoOnlyIfItsWriterWasReplaced() throws IOException {
    String unlisted = names("/base-").getFirst().substring(1).replace("/base-", "/base-999");
    for (int generation = 1; generation <= 3; generation++) {
      bucket.put(generation + unlisted, new byte[1], ObjectStore.Condition.NONE);
    }

    try (SteppedBackup second = new SteppedBackup(master, bucket, work, 2)) {
      follow(second, 3);
      second.takeBase();
      follow(second, 3);
      second.prune("--keep-for", "1s");
      follow(second, 12);
    }

    assertThat(names(unlisted)).containsExactly(2 + unlisted, 3 + unlisted);
  }

  @Test
  void aFencedBackupProcessShouldStayFencedAfterItsUploadsArePruned() throws IOException {
    try (SteppedBackup second = new SteppedBackup(master, bucket, work, 2)) {
      follow(second, 3);
      second.takeBase();
      follow(second, 3);
      second.prune("--keep-for", "1s");
      follow(second, 12);
      assertThat(names("")).contains("catalog").noneMatch(name -> name.startsWith("1-"));
      byte[] catalog = bucket.get("catalog").bytes();

      backup.step();
      backup.disconnect();
      assertThatThrownBy(backup::upload)
          .isInstanceOf(FatalBackupException.class)
          .hasMessageContaining("has taken over");
      assertThat(bucket.get("catalog").bytes()).isEqualTo(catalog);
    }
    assertRestoresEverySecondUpTo(master.second());
  }

  @Test
  void shouldNoticeWithinAMinuteThatAnotherProcessTookOverTheBackup() throws IOException {
    new SteppedBackup(master, bucket, work, 2).close();
    assertThatThrownBy(() -> follow(backup, 60)).hasMessageContaining("has taken over");
  }

  @Test
  void theBackupShouldContinueIfACatalogUploadSucceedsButItsReplyIsLost() throws IOException {
    client.after((_, name) -> {
      if (name.equals("catalog")) {
        client.after(MemoryStore.Hook.NONE);
        throw MemoryStore.unavailable(name);
      }
    });
    backup.disconnect();
    assertThatThrownBy(backup::upload).hasMessageContaining("injected");
    follow(backup, 3);
    backup.close();

    assertThat(names("/stream-")).hasSize(2);
    assertRestoresEverySecondUpTo(master.second());
  }

  @Test
  void shouldLoseNoReceivedDataDuringAStoreOutage() throws IOException {
    long stored = backup.receive().committed();
    client.before(UNREACHABLE);
    for (int second = 0; second < 30; second++) {
      master.tick(2);
      master.pruneStream();
      assertThat(backup.receive().committed()).isEqualTo(stored);
      if (second > 1) {
        assertThatThrownBy(backup::upload).hasMessageContaining("injected");
      }
    }
    client.before(MemoryStore.Hook.NONE);
    follow(backup, 2);

    assertRestoresEverySecondUpTo(master.second() - 1);
  }

  private void fillSpool() {
    client.before(UNREACHABLE);
    assertThatThrownBy(
            () -> {
              for (int segment = 0; segment <= SteppedBackup.SPOOL_BYTES >> 20; segment++) {
                master.tick(1);
                BranchWriter writer = backup.receive();
                writer.rollAt(writer.received());
              }
              backup.receive();
            })
        .hasMessageContaining("injected");
  }

  @Test
  void shouldResumeAfterTheUploadBufferFills() throws IOException {
    fillSpool();
    backup.disconnect();
    master.tick(5);
    client.before(MemoryStore.Hook.NONE);
    follow(backup, 1);

    assertThat(names("/base-")).hasSize(1);
    assertRestoresEverySecondUpTo(master.second());
    assertThat(work).isEmptyDirectory();
  }

  @Test
  void shouldReportAGapWhenAnOutageExceedsRetention() throws IOException {
    fillSpool();
    backup.disconnect();
    for (int second = 0; second < 10; second++) {
      master.tick(1);
    }
    master.pruneStream();
    client.before(MemoryStore.Hook.NONE);
    follow(backup, 1);

    try (BackupReader reader = BackupReader.of(bucket, work)) {
      assertThat(reader.status()).containsPattern("gap .* not backed up");
      assertThat(reader.restoreListed(master))
          .contains(master.second())
          .doesNotContain(master.second() - 5);
      assertThatThrownBy(() -> reader.location().timeline().atTime(master.millis() - 5000))
          .hasMessageContaining("is in a gap");
    }
  }

  @Test
  void shouldUploadOnlyCompleteTransactions() throws IOException {
    BranchWriter writer = backup.receive();
    for (List<String> command : List.of(List.of("MULTI"), List.of("APPEND", "k1", "half"))) {
      byte[] bytes = RequestWriter.encode(StandardCharsets.ISO_8859_1, command);
      writer.append(bytes, bytes.length);
    }
    backup.close();

    try (BackupReader reader = BackupReader.of(bucket, work)) {
      assertThat(reader.location().timeline().newest().end()).isEqualTo(master.offset());
    }
  }

  @Test
  void shouldDeleteAnIncompleteSnapshotUpload() throws IOException {
    List<String> before = names("/base-");
    assertThatThrownBy(
            () -> {
              try (NewBase base = backup.receive().newBase(master.offset())) {
                base.store(out -> {
                  out.write(new byte[17 << 20]);
                  throw new IOException("the master has closed the connection");
                });
              }
            })
        .hasMessageContaining("closed the connection");
    assertThat(names("/base-")).hasSize(before.size() + 2);

    follow(backup, 10);
    assertThat(names("/base-")).isEqualTo(before);
  }

  @Test
  void shouldReportFailedDeletesAndContinue() throws IOException {
    client.before((call, name) -> {
      if (call == Call.DELETE) {
        throw MemoryStore.unavailable(name);
      }
    });
    backup.disconnect();
    follow(backup, 10);
    assertThat(status()).containsPattern("note +old objects could not be deleted: .*/tail-");
    assertRestoresEverySecondUpTo(master.second() - 1);

    client.before(MemoryStore.Hook.NONE);
    master.skip(600);
    follow(backup, 1);
    assertThat(status()).doesNotContain("could not be deleted");
  }

  @Test
  void shouldDeleteNoObjectsIfTheBackupCatalogIsMissing() throws IOException {
    bucket.delete("catalog");
    assertThatThrownBy(() -> follow(backup, 60)).hasMessageContaining("catalog was deleted");
    List<String> left = names("");

    assertThatThrownBy(() -> new SteppedBackup(master, bucket, work, 2).close())
        .hasMessageContaining("catalog is missing");
    assertThatThrownBy(this::status).hasMessageContaining("catalog is missing");
    assertThat(names("")).isEqualTo(left);
  }

  @Test
  void shouldNotDeleteUnrelatedObjects() throws IOException {
    List<String> others = List.of("notes.txt", "other/1-0123456789abcdef/base-0-1.0.zst");
    for (String name : others) {
      bucket.put(name, new byte[1], ObjectStore.Condition.NONE);
    }
    try (SteppedBackup second = new SteppedBackup(master, bucket, work, 2)) {
      follow(second, 12);
    }
    assertThat(names("")).containsAll(others);
  }

  @Test
  void shouldReuseTheBaseSnapshotAfterAFailoverThatLosesWrites() throws IOException {
    backup.disconnect();
    master.failOver(3);
    follow(backup, 4);
    Map<String, String> expected = master.dataAt(master.second());
    backup.prune("--keep-size", "1k");
    backup.disconnect();
    backup.upload();
    master.skip(10);
    backup.close();

    assertThat(names("/base-")).hasSize(1);
    try (BackupReader reader = BackupReader.of(bucket, work)) {
      assertThat(reader.location().timeline().branches()).hasSize(1);
      RestorePoint end = reader.location().timeline().end();
      assertThat(ModelMaster.dataOf(end)).isEqualTo(expected);
    }
  }
}
