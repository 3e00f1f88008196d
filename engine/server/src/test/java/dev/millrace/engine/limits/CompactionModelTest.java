package dev.millrace.engine.limits;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.admin.debug.RdbDigest;
import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.config.ConfigException;
import dev.millrace.engine.keyspace.Compaction;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.keyspace.ExpiryMode;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.keyspace.SnapshotWalk;
import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.KeyHashing;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.snapshot.RdbHeader;
import dev.millrace.engine.snapshot.SnapshotChannel;
import dev.millrace.engine.snapshot.SnapshotEntries;
import dev.millrace.engine.snapshot.SnapshotFile;
import dev.millrace.engine.snapshot.SnapshotOutcome;
import dev.millrace.engine.snapshot.SnapshotStore;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that memory compaction does not change any data. The test runs random commands and
 * snapshots on two keyspaces, and the results must match. One keyspace is compacted constantly,
 * which moves every memory block. The other is never compacted.
 *
 * <p>The checks enabled by {@link Memory#CHECKED} detect stale addresses and leaks. With an odd
 * seed, keys are stored by hash slot, as on a cluster node.
 */
@Tag("slow")
class CompactionModelTest {
  private static final int SNAPSHOTS = 3;
  private static final int COMMANDS_PER_SNAPSHOT = 800;

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void compactionShouldNotChangeRepliesOrSnapshots(long seed) throws Exception {
    try (Twins twins = new Twins(seed)) {
      twins.run();
    }
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(longs = {3, 4, 5, 6, 7, 8, 9, 10, 11, 12})
  void additionalRandomRunsShouldBeUnaffectedByCompaction(long seed) throws Exception {
    compactionShouldNotChangeRepliesOrSnapshots(seed);
  }

  private final class Twins implements AutoCloseable {
    private final boolean bySlots;
    private final SplittableRandom random;
    private final CompactionCommands commands;
    private final CommandRunner compacted;
    private final CommandRunner twin;
    private final Compaction compaction;

    private int passes;

    Twins(long seed) throws ConfigException {
      bySlots = seed % 2 == 1;
      random = new SplittableRandom(seed);
      commands = new CompactionCommands(random);
      compacted = runner(seed);
      twin = runner(seed);
      compaction = new Compaction(compacted.keyspace(), BlockMover.ofAllSlabs(compacted.memory()));
    }

    private CommandRunner runner(long seed) throws ConfigException {
      CommandRunner runner = new CommandRunner(bySlots ? SlotHashing.KEYS : KeyHashing.PLAIN, seed);
      runner
          .config()
          .set(List.of("list-max-listpack-size", "8", "stream-node-max-entries", "2"), false);
      return runner;
    }

    void run() throws Exception {
      assertThat(Memory.CHECKED).isTrue();
      for (int round = 0; round < SNAPSHOTS; round++) {
        if (round == 0) {
          commands.slicedValues().forEach(this::both);
        }
        Map<Integer, String> expected = new Snapshot(twin.keyspace(), "twin").finish();
        Snapshot snapshot = new Snapshot(compacted.keyspace(), "compacted");
        for (int i = 0; i < COMMANDS_PER_SNAPSHOT; i++) {
          step();
          snapshot.advance();
        }
        assertThat(snapshot.finish()).as("snapshot %d", round).isEqualTo(expected);
      }
      assertThat(passes).isGreaterThan(3);
      assertSameData();
      expireAll(compacted);
      expireAll(twin);
      assertSameData();
      evictAll();
    }

    private void step() {
      both(commands.next());
      // Usually run only a few compaction steps, so that the next command may find a value half
      // compacted. Sometimes run many steps, so that compaction gets through the whole keyspace.
      for (int i = random.nextInt(random.nextInt(8) == 0 ? 800 : 4); i > 0; i--) {
        passes += compaction.step(1) ? 0 : 1;
      }
      for (CommandRunner runner : List.of(compacted, twin)) {
        runner.advanceMillis(1);
        runner.takeStream();
      }
      if (random.nextInt(50) == 0) {
        compacted.keyspace().lazyFreeSlice(0);
      }
    }

    private void both(List<Object> command) {
      if (bySlots && Set.<Object>of("SWAPDB", "MOVE").contains(command.getFirst())) {
        return;
      }
      if (command.getFirst().equals("SWAPDB")) {
        // CommandRunner does not support SWAPDB, so swap the databases directly.
        compacted.keyspace().swap(0, 1);
        twin.keyspace().swap(0, 1);
        return;
      }
      Object[] arguments = command.toArray();
      assertThat(compacted.wire(arguments))
          .as("%s %s", arguments[0], arguments[1])
          .doesNotStartWith("-ERR unknown")
          .isEqualTo(twin.wire(arguments));
    }

    private void assertSameData() throws Exception {
      assertThat(new Snapshot(compacted.keyspace(), "compacted").finish())
          .isEqualTo(new Snapshot(twin.keyspace(), "twin").finish());
    }

    /**
     * Advances the clock and runs active expiry. This checks that compaction has left the expiry
     * tables of keys and hash fields intact. No other part of the test scans those tables.
     */
    private static void expireAll(CommandRunner runner) {
      runner.advanceMillis(TimeUnit.HOURS.toMillis(1));
      runner.keyspace().expiryMode(ExpiryMode.DELETE);
      for (int i = 0; i < 1_000; i++) {
        runner.keyspace().expireSlice(1);
      }
    }

    /**
     * Evicts all keys, compacting between evictions. This tests the eviction pool, which keeps
     * addresses of entries that compaction may move.
     */
    private void evictAll() {
      Keyspace keyspace = compacted.keyspace();
      keyspace.evictionPolicy(EvictionPolicy.ALLKEYS_LRU);
      for (long left = keyspace.size(); left > 0; left--) {
        assertThat(keyspace.evictOne()).isPositive();
        for (int i = 0; i < 200; i++) {
          compaction.step(1);
        }
      }
      assertThat(keyspace.size()).isZero();
    }

    @Override
    public void close() {

      compacted.close();
      twin.close();
    }
  }

  /** A snapshot to a file, advanced step by step by the test. */
  private final class Snapshot {
    private final CompletableFuture<SnapshotOutcome> ended = new CompletableFuture<>();
    private final Path path;
    private final int databases;
    private final SnapshotChannel channel;
    private final SnapshotEntries entries;
    private final SnapshotWalk walk;
    private long ticks;

    Snapshot(Keyspace keyspace, String name) {
      path = directory.resolve(name + ".rdb");
      databases = keyspace.databases();
      List<SnapshotFile.DatabaseSize> sizes = new ArrayList<>();
      for (int i = 0; i < databases; i++) {
        Database database = keyspace.database(i);
        sizes.add(new SnapshotFile.DatabaseSize(database.size(), database.expiring()));
      }
      RdbHeader header = new RdbHeader("7.0.15", 0, 0, null, true);
      channel =
          new SnapshotFile(
                  SnapshotStore.FILES,
                  path,
                  header,
                  sizes,
                  SnapshotFile.Options.DEFAULT,
                  System::nanoTime,
                  ended::complete)
              .start();
      entries = new SnapshotEntries(channel, keyspace);
      walk = keyspace.startWalk(entries);
    }

    /** Writes a small part of the snapshot. Returns whether more remains. */
    boolean advance() {
      if (entries.isWritingValues()) {
        entries.advance(() -> ticks++, 2);
        return true;
      }
      return walk.advance(1) || entries.isWritingValues();
    }

    /**
     * Finishes the snapshot, and returns digests of its contents. The digests also cover TTLs and
     * consumer groups.
     */
    Map<Integer, String> finish() throws Exception {
      while (!channel.hasRoom() || advance()) {
        assertThat(channel.hasFailed()).isFalse();
      }
      channel.finish();
      assertThat(ended.get(60, TimeUnit.SECONDS).failure()).isNull();
      try (FileChannel file = FileChannel.open(path)) {
        return RdbDigest.of(file, databases, Set.of()).parts();
      }
    }
  }
}
