package dev.millrace.engine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.snapshot.SnapshotFile.Options;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the long strings that a snapshot reads where they lie, while commands change them. */
@Timeout(120)
class LentStringsSnapshotTest {
  private static final int CHUNK = SnapshotChannel.CHUNK_BYTES;
  private static final int KEYS = 24;
  private static final long COPIED_BYTES_MAX = 1 << 20;

  private final SplittableRandom random = new SplittableRandom(1);

  @TempDir Path directory;

  /** With the small queue, most strings pass through the scratch file. */
  @ParameterizedTest
  @ValueSource(ints = {1, 64})
  void theFileShouldHoldEachStringAsItWasAtTheSnapshotPoint(int queueChunks) throws Exception {
    try (CommandRunner live = filled();
        CommandRunner loaded = new CommandRunner(1)) {
      List<String> atCut = contents(live);
      SteppedSnapshot snapshot = start(live, queueChunks);
      do {
        for (int i = 0; i < KEYS / 2; i++) {
          change(live, "k" + random.nextInt(KEYS));
        }
      } while (snapshot.advance());

      try (FileChannel file = FileChannel.open(snapshot.finish());
          RdbReader reader = new RdbReader(file, loaded.keyspace().databases(), true)) {
        reader.read(new KeyspaceLoader(loaded.keyspace()));
      }
      assertThat(contents(loaded).equals(atCut)).isTrue();
    }
  }

  @Test
  void deletedStringsShouldBeFreedAfterACancellation() throws Exception {
    try (CommandRunner live = filled()) {
      long usedBytes = live.memory().usedBytes();
      SteppedSnapshot snapshot = start(live, 64);
      for (int i = 0; i < KEYS; i++) {
        live.wire("DEL", "k" + i);
      }
      snapshot.cancel();

      Awaitility.await()
          .pollInSameThread()
          .until(() -> {
            live.keyspace().lazyFreeSlice(Long.MAX_VALUE);
            return live.memory().reservedBytes() < usedBytes / 10;
          });
    }
  }

  @Test
  void l7_replacedStringsShouldBeFreedOnceSavedEvenWhileLazyFreeingPauses() throws Exception {
    try (CommandRunner live = filled()) {
      SteppedSnapshot snapshot = start(live, 64);
      for (int i = 0; i < KEYS; i++) {
        live.wire("SET", "k" + i, new byte[CHUNK]);
        Awaitility.await()
            .pollInSameThread()
            .pollInterval(Duration.ofMillis(1))
            .until(() -> snapshot.channel.inFlightBytes() == 0);
        assertThat(live.memory().reservedBytes() - live.memory().usedBytes())
            .isLessThan(8L * CHUNK);
      }
      snapshot.cancel();
    }
  }

  private SteppedSnapshot start(CommandRunner live, int queueChunks) {
    Options options = new Options(true, true, (long) queueChunks * CHUNK, 256L * CHUNK);
    return new SteppedSnapshot(
        live.keyspace(), directory.resolve("lent.rdb"), COPIED_BYTES_MAX, options);
  }

  private CommandRunner filled() {
    CommandRunner live = new CommandRunner(1);
    IntStream.range(0, KEYS).forEach(i -> live.wire("SET", "k" + i, value()));
    live.takeStream();
    return live;
  }

  /** Noise with a stretch of zeros, so that some blocks are compressed and others are not. */
  private byte[] value() {
    byte[] value = Bytes.noise(random, random.nextInt(CHUNK / 2, 3 * CHUNK));
    int from = random.nextInt(value.length);
    Arrays.fill(value, from, random.nextBoolean() ? from : value.length, (byte) 0);
    return value;
  }

  private void change(CommandRunner live, String key) {
    switch (random.nextInt(5)) {
      case 0 -> live.wire("SET", key, value());
      case 1 -> live.wire("SETRANGE", key, random.nextInt(CHUNK / 2), "changed");
      case 2 -> live.wire("APPEND", key, "more");
      case 3 -> live.wire("SETBIT", key, random.nextInt(CHUNK), 1);
      default -> live.wire("DEL", key);
    }
    live.takeStream();
    live.keyspace().lazyFreeSlice(0);
  }

  private static List<String> contents(CommandRunner runner) {
    return IntStream.range(0, KEYS).mapToObj(i -> runner.wire("GET", "k" + i)).toList();
  }
}
