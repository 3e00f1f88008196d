package dev.millrace.engine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.config.RedisVersion;
import dev.millrace.engine.keyspace.Compaction;
import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.plugin.Plugin;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A reusable randomized test for a plugin's value type. It sends the same random writes to two
 * datasets, and requires equal results. On one of them it also runs background work between the
 * writes: an incremental snapshot, lazy freeing, and a memory compaction that moves every block.
 *
 * <p>The checks enabled by {@link Memory#CHECKED} detect stale addresses and leaks.
 */
public final class ModuleTypeModel implements AutoCloseable {
  /** The keys that the plugin's generated write commands may use. */
  public static final List<String> KEYS = List.of("k0", "k1", "k2");

  private static final int CHUNK = SnapshotChannel.CHUNK_BYTES;
  private static final long COPIED_BYTES_MAX = 1000;
  private static final int WRITES_BETWEEN_SNAPSHOTS = 200;

  private final SplittableRandom random;
  private final Supplier<Plugin> plugin;
  private final Function<SplittableRandom, List<Object>> writes;
  private final CommandRunner live;
  private final CommandRunner twin;
  private final Compaction compaction;

  public ModuleTypeModel(
      long seed, Supplier<Plugin> plugin, Function<SplittableRandom, List<Object>> writes) {
    assertThat(Memory.CHECKED).isTrue();
    this.plugin = plugin;
    this.writes = writes;
    random = new SplittableRandom(seed);
    live = new CommandRunner(RedisVersion.V8_8, seed, plugin.get());
    twin = new CommandRunner(RedisVersion.V8_8, seed, plugin.get());
    compaction = new Compaction(live.keyspace(), BlockMover.ofAllSlabs(live.memory()));
  }

  /**
   * Takes a snapshot while writes continue, and checks that it contains the values as they were
   * when it started.
   */
  public void checkSnapshot(Path file) throws Exception {
    for (int i = 0; i < WRITES_BETWEEN_SNAPSHOTS; i++) {
      write();
    }
    List<String> atCut = contents(twin);
    SteppedSnapshot snapshot =
        new SteppedSnapshot(
            live.keyspace(),
            file,
            COPIED_BYTES_MAX,
            new SnapshotFile.Options(true, true, CHUNK, 4L * CHUNK));
    do {
      for (int i = random.nextInt(8); i > 0; i--) {
        write();
      }
    } while (snapshot.advance());
    assertThat(load(snapshot.finish()).equals(atCut)).as("the snapshot is as at its cut").isTrue();
    assertThat(contents(live).equals(contents(twin))).as("the values equal the twin's").isTrue();
  }

  private void write() {
    String key = KEYS.get(random.nextInt(KEYS.size()));
    Object[] command =
        switch (random.nextInt(100)) {
          case 0 -> new Object[] {"UNLINK", key};
          case 1 -> new Object[] {"COPY", key, KEYS.getFirst(), "REPLACE"};
          default -> writes.apply(random).toArray();
        };
    assertThat(live.wire(command))
        .as("%s", command[0])
        .doesNotStartWith("-ERR unknown")
        .isEqualTo(twin.wire(command));
    live.takeStream();
    twin.takeStream();
    for (int i = random.nextInt(10); i > 0; i--) {
      compaction.step(1);
    }
    if (random.nextInt(8) == 0) {
      live.keyspace().lazyFreeSlice(0);
    }
  }

  private List<String> load(Path path) throws IOException {
    try (CommandRunner loaded = new CommandRunner(RedisVersion.V8_8, 0, plugin.get());
        FileChannel file = FileChannel.open(path);
        RdbReader reader = new RdbReader(file, loaded.keyspace().databases(), true)) {
      reader.read(new KeyspaceLoader(loaded.keyspace()));
      return contents(loaded);
    }
  }

  private static List<String> contents(CommandRunner runner) {
    return KEYS.stream().map(key -> runner.wire("DUMP", key)).toList();
  }

  @Override
  public void close() {
    live.close();
    twin.close();
  }
}
