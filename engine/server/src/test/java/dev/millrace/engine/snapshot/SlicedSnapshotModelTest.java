package dev.millrace.engine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.admin.debug.RdbDigest;
import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.config.ConfigException;
import dev.millrace.engine.config.RedisVersion;
import dev.millrace.engine.keyspace.Compaction;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.keyspace.ExpiryMode;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.snapshot.SnapshotFile.Options;
import dev.millrace.engine.testing.RealRedis;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests a snapshot that saves large values incrementally while the dataset changes. The changes are
 * random writes, expiry, eviction, lazy freeing and a compaction that moves every memory block.
 *
 * <p>The test reads the values just before the snapshot starts, and expects the same values in the
 * file. Memory checks detect use-after-free and leaks.
 */
@Timeout(300)
@Tag("server")
class SlicedSnapshotModelTest {
  private static final int CHUNK = SnapshotChannel.CHUNK_BYTES;
  private static final long COPIED_BYTES_MAX = 1000;
  private static final int ROUNDS = 4;

  /**
   * Snapshot options with buffers so small that even normal-sized values overflow them and spill to
   * disk.
   */
  private static final Options TIGHT = new Options(true, true, CHUNK, 4L * CHUNK);

  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void shouldSaveTheDatasetAsOfTheSnapshotPoint(long seed) throws Exception {
    try (Run run = new Run(seed, true)) {
      for (int round = 0; round < ROUNDS; round++) {
        run.refill();
        Map<String, String> atCut = contents(run.live);
        long cutMillis = run.live.nowMillis();
        Path file = run.snapshotUnderWrites(1 << (2 * round % 6)).finish();
        Map<String, String> loaded = load(file, cutMillis);
        assertThat(loaded.keySet()).isEqualTo(atCut.keySet());
        atCut.forEach((key, value) ->
            assertThat(value.equals(loaded.get(key))).as("%s is as at the cut", key).isTrue());
      }
    }
  }

  @Tag("long")
  @ParameterizedTest
  @MethodSource("moreSeeds")
  void shouldSaveAPointInTimeSnapshotForMoreRandomSeeds(long seed) throws Exception {
    shouldSaveTheDatasetAsOfTheSnapshotPoint(seed);
  }

  static LongStream moreSeeds() {
    return LongStream.range(3, 33);
  }

  @Test
  void shouldLeaveNothingBehindWhenCancelledHalfway() throws Exception {
    try (Run run = new Run(40, true)) {
      run.refill();
      SteppedSnapshot snapshot = run.startSnapshot();
      for (int i = 0; i < 300; i++) {
        run.write();
      }
      run.live.wire("FLUSHALL", "ASYNC");
      run.live.keyspace().lazyFreeSlice(Long.MAX_VALUE);
      assertThat(run.live.keyspace().lazyFree().beingSavedBytes()).isPositive();

      snapshot.cancel();
      run.live.keyspace().lazyFreeSlice(Long.MAX_VALUE);

      assertThat(run.live.keyspace().lazyFree().pendingObjects()).isZero();
      assertThat(directory).isEmptyDirectory();
    }
  }

  @Test
  @Tag("server")
  void shouldBeLoadedByRedis() throws Exception {
    try (Run run = new Run(41, false)) {
      run.refill();
      String atCut;
      try (FileChannel file =
          FileChannel.open(
              new SteppedSnapshot(
                      run.live.keyspace(), directory.resolve("whole.rdb"), Long.MAX_VALUE, TIGHT)
                  .finish())) {
        atCut = RdbDigest.of(file, run.live.keyspace().databases(), Set.of()).all();
      }
      String pending = run.live.wire("XPENDING", "x0", "g0");
      Files.move(run.snapshotUnderWrites(4).finish(), directory.resolve("dump.rdb"));

      try (RealRedis redis = RealRedis.startIn(directory, "--enable-debug-command", "yes")) {
        assertThat(redis.client().text("DEBUG", "DIGEST")).isEqualTo(atCut);
        List<?> summary =
            (List<?>) Objects.requireNonNull(redis.client().call("XPENDING", "x0", "g0"));
        assertThat(pending).startsWith("*4\r\n:" + summary.getFirst() + "\r\n");
      }
    }
  }

  private static Map<String, String> load(Path path, long cutMillis) throws IOException {
    try (CommandRunner loaded = new CommandRunner(RedisVersion.V8_8, 0);
        FileChannel file = FileChannel.open(path);
        RdbReader reader = new RdbReader(file, loaded.keyspace().databases(), true)) {
      loaded.setMillis(cutMillis);
      reader.read(new KeyspaceLoader(loaded.keyspace()));
      return contents(loaded);
    } finally {
      Files.delete(path);
    }
  }

  private static Map<String, String> contents(CommandRunner runner) {
    Map<String, String> contents = new TreeMap<>();
    for (int database = 1; database >= 0; database--) {
      runner.client().select(database);
      for (char kind : SlicedValueCommands.KINDS.toCharArray()) {
        for (int i = 0; i < SlicedValueCommands.KEYS_PER_KIND; i++) {
          String key = kind + Integer.toString(i);
          contents.put(database + ":" + key, read(runner, kind, key));
          contents.put(database + ":" + key + " expiry", runner.wire("PEXPIRETIME", key));
        }
      }
    }
    return contents;
  }

  private static String read(CommandRunner runner, char kind, String key) {
    return switch (kind) {
      case 'l' -> runner.wire("LRANGE", key, 0, -1);
      case 'h', 'e' ->
          perMember(runner, List.of("HMGET", key))
              + perMember(
                  runner, List.of("HPEXPIRETIME", key, "FIELDS", 2 * SlicedValueCommands.MEMBERS));
      case 's' -> runner.wire("SCARD", key) + perMember(runner, List.of("SMISMEMBER", key));
      case 'z' -> runner.wire("ZRANGE", key, 0, -1, "WITHSCORES");
      default -> runner.wire("DUMP", key);
    };
  }

  private static String perMember(CommandRunner runner, List<Object> command) {
    List<Object> arguments = new ArrayList<>(command);
    for (int i = 0; i < 2 * SlicedValueCommands.MEMBERS; i++) {
      arguments.add("m" + i);
    }
    return runner.wire(arguments.toArray());
  }

  /** One test run: a dataset, and the random writes and background tasks that modify it. */
  private final class Run implements AutoCloseable {
    final CommandRunner live;
    private final SplittableRandom random;
    private final SlicedValueCommands commands;
    private final Compaction compaction;

    /**
     * Creates an empty dataset and its workload.
     *
     * @param beyondRedis70 whether the workload may set TTLs on hash fields. Pass false if Redis
     *     7.0 will load the snapshot, because it neither supports those TTLs nor shares the test's
     *     fake clock.
     */
    Run(long seed, boolean beyondRedis70) throws ConfigException {
      assertThat(Memory.CHECKED).isTrue();

      random = new SplittableRandom(seed);
      commands = new SlicedValueCommands(random, beyondRedis70);
      live = new CommandRunner(RedisVersion.V8_8, seed);
      live.config()
          .set(List.of("list-max-listpack-size", "6", "stream-node-max-entries", "3"), false);
      live.keyspace().evictionPolicy(EvictionPolicy.ALLKEYS_RANDOM);
      compaction = new Compaction(live.keyspace(), BlockMover.ofAllSlabs(live.memory()));
    }

    void refill() {
      commands.refill().forEach(this::run);
    }

    SteppedSnapshot startSnapshot() {
      return new SteppedSnapshot(
          live.keyspace(), directory.resolve("sliced.rdb"), COPIED_BYTES_MAX, TIGHT);
    }

    SteppedSnapshot snapshotUnderWrites(int stepsPerWrite) {
      SteppedSnapshot snapshot = startSnapshot();
      for (int step = 0; snapshot.advance(); step++) {
        for (int i = step % stepsPerWrite == 0 ? 3 : 0; i > 0; i--) {
          write();
        }
      }
      return snapshot;
    }

    void write() {
      run(commands.next());
      live.advanceMillis(1);
      Keyspace keyspace = live.keyspace();
      switch (random.nextInt(8)) {
        case 0, 1 -> keyspace.lazyFreeSlice(0);
        case 2 -> {
          keyspace.expiryMode(ExpiryMode.DELETE);
          keyspace.expireSlice(1);
        }
        case 3 -> {
          if (random.nextInt(60) == 0) {
            keyspace.evictOne();
          }
        }
        default -> {
          for (int i = random.nextInt(40); i > 0; i--) {
            compaction.step(1);
          }
        }
      }
    }

    private void run(List<Object> command) {
      assertThat(live.wire(command.toArray()))
          .as("%s", command.getFirst())
          .doesNotStartWith("-ERR unknown")
          .doesNotStartWith("-ERR syntax")
          .doesNotStartWith("-ERR wrong");
      live.takeStream();
    }

    @Override
    public void close() {

      live.close();
    }
  }
}
