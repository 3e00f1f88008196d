package dev.millrace.tools.backup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.tools.bucket.Contents;
import dev.millrace.tools.bucket.FatalBackupException;
import dev.millrace.tools.store.MemoryStore;
import dev.millrace.tools.store.ObjectStore;
import dev.millrace.tools.store.StoreException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests that a backup in a bucket stays restorable under faults. The master fails over, and old
 * backup data is pruned. Requests to the bucket fail, lose their replies or arrive late. Several
 * backup processes write at once, because the test omits the lease that normally prevents this.
 *
 * <p>After every change to the bucket, the test simulates a crash. Each point in time that {@code
 * backup status} lists must then be restorable, and a new process must be able to resume the
 * backup.
 */
@Tag("slow")
class BucketFaultsTest {
  private static final int SECONDS = 45;

  @TempDir Path work;
  private final ModelMaster master = new ModelMaster();
  private final MemoryStore bucket = new MemoryStore(master);
  private final List<MemoryStore> crashPoints = new ArrayList<>();
  private final List<Runnable> lateWrites = new ArrayList<>();
  private final List<SteppedBackup> writers = new ArrayList<>();
  private SplittableRandom random = new SplittableRandom(0);
  private int restored;

  static LongStream firstSeed() {
    return LongStream.of(1);
  }

  static LongStream manySeeds() {
    return LongStream.rangeClosed(2, Long.getLong("millrace.backup.seeds", 30));
  }

  @ParameterizedTest
  @MethodSource("firstSeed")
  void shouldStayRestorableAfterACrashAtAnyPoint(long seed) throws IOException {
    run(seed);
  }

  @Tag("long")
  @ParameterizedTest
  @MethodSource("manySeeds")
  void shouldStayRestorableInMoreRandomRuns(long seed) throws IOException {
    run(seed);
  }

  private void run(long seed) throws IOException {
    random = new SplittableRandom(seed);
    bucket.after((call, _) -> {
      if (call == MemoryStore.Call.PUT || call == MemoryStore.Call.DELETE) {
        crashPoints.add(bucket.snapshot());
      }
    });
    for (int second = 0; second < SECONDS; second++) {
      disturbMaster();
      if (writers.isEmpty() || (writers.size() < 2 && random.nextInt(10) == 0)) {
        writers.add(new SteppedBackup(master, new FaultyStore(), work, random.nextLong()));
      }
      writers.removeIf(writer -> !advance(writer));
      while (!lateWrites.isEmpty() && random.nextInt(3) == 0) {
        lateWrites.remove(random.nextInt(lateWrites.size())).run();
      }
      for (MemoryStore crashed : crashPoints) {
        check(crashed);
        checkRecovery(crashed);
      }
      crashPoints.clear();
    }
    assertThat(restored).isGreaterThan(SECONDS);
    writers.forEach(BucketFaultsTest::closeQuietly);
    checkNoOrphans();
  }

  private void disturbMaster() {
    int event = random.nextInt(40);
    switch (event) {
      case 0, 1, 2, 3 -> master.failOver(random.nextInt(8));
      case 4 -> master.restartEmpty();
      case 5 -> master.pruneStream();
      default -> {}
    }
    // Events 0 to 4 replace the master. Make the new master write at least once, so that its first
    // TimeMark (an offset and its time) differs from the old master's.
    master.tick(random.nextInt(event < 5 ? 1 : 0, 4));
  }

  /**
   * Makes a backup process perform one random action. Returns false if another backup process has
   * taken over the bucket.
   */
  private boolean advance(SteppedBackup writer) {
    try {
      switch (random.nextInt(12)) {
        case 0, 1 -> writer.takeBase();
        case 2 -> writer.disconnect();
        case 3 -> {
          // The writer is paused for this step.
        }
        default -> {
          writer.receive();
          writer.prune("--keep-for", "8s");
          writer.upload();
        }
      }
      return true;
    } catch (FatalBackupException replaced) {
      assertThat(replaced).hasMessageContaining("has taken over");
      closeQuietly(writer);
      return false;
    } catch (IOException failure) {
      assertThat(failure).hasMessageMatching(".*(injected failure|by another writer)");
      return true;
    }
  }

  private static void closeQuietly(SteppedBackup writer) {
    try {
      writer.close();
    } catch (IOException asIfKilled) {
      // Treat a failed close like a crash: any data that the writer had not uploaded is lost.
    }
  }

  private void check(MemoryStore store) throws IOException {
    try (BackupReader reader = BackupReader.of(store, work)) {
      restored += reader.location().exists() ? reader.restoreListed(master).size() : 0;
    }
  }

  private void checkRecovery(MemoryStore store) throws IOException {
    try (SteppedBackup next = new SteppedBackup(master, store, work, random.nextLong())) {
      next.step();
    }
    try (BackupReader reader = BackupReader.of(store, work)) {
      assertThat(reader.restoreListed(master)).contains(master.second());
    }
  }

  private void checkNoOrphans() throws IOException {
    lateWrites.forEach(Runnable::run);
    try (SteppedBackup last = new SteppedBackup(master, bucket, work, random.nextLong())) {
      last.step();
      last.disconnect();
      last.upload();
      master.skip(2 * SteppedBackup.GRACE.toSeconds());
    }
    check(bucket);
    Contents left = Contents.read(SteppedBackup.bucketOf(bucket));
    left.objects().remove("catalog");
    assertThat(left.objects().values().stream().mapToLong(size -> size).sum())
        .isEqualTo(left.usedBytes());
    assertThat(left.catalog().trash()).isEmpty();
  }

  private final class FaultyStore implements ObjectStore {
    private void failSometimes(String name) throws StoreException {
      if (random.nextInt(25) == 0) {
        throw MemoryStore.unavailable(name);
      }
    }

    @Override
    public String put(String name, byte[] bytes, Condition condition) throws StoreException {
      failSometimes(name);
      if (random.nextInt(25) == 0) {
        lateWrites.add(() -> {
          try {
            bucket.put(name, bytes, condition);
          } catch (StoreException overtaken) {
            assertThat(overtaken.kind()).isEqualTo(StoreException.Kind.CONDITION_FAILED);
          }
        });
        throw MemoryStore.unavailable(name);
      }
      String version = bucket.put(name, bytes, condition);
      failSometimes(name);
      return version;
    }

    @Override
    public Content get(String name) throws StoreException {
      return get(name, 0, OBJECT_BYTES_MAX);
    }

    @Override
    public Content get(String name, long position, int length) throws StoreException {
      failSometimes(name);
      return bucket.get(name, position, length);
    }

    @Override
    public List<Entry> list(String prefix) throws StoreException {
      failSometimes(prefix);
      return bucket.list(prefix);
    }

    @Override
    public void delete(String name) throws StoreException {
      failSometimes(name);
      bucket.delete(name);
    }

    @Override
    public String addressOf(String name) {
      return bucket.addressOf(name);
    }

    @Override
    public void close() {}
  }
}
