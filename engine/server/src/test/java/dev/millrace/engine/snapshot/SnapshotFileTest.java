package dev.millrace.engine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.memory.Pages;
import dev.millrace.engine.snapshot.SnapshotFile.DatabaseSize;
import dev.millrace.engine.snapshot.SnapshotFile.Options;
import dev.millrace.engine.snapshot.SnapshotOutcome.Result;
import dev.millrace.engine.testing.RealRedis;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("server")
class SnapshotFileTest {
  private static final int CHUNK = SnapshotChannel.CHUNK_BYTES;
  private static final RdbHeader HEADER = new RdbHeader("7.0.15", 1_700_000_000, 0, null, true);

  @TempDir Path directory;

  private final long mappedBefore = Pages.mappedBytes();
  private final CompletableFuture<SnapshotOutcome> ended = new CompletableFuture<>();

  @AfterEach
  void checkForLeaks() {
    Awaitility.await().until(() -> Pages.mappedBytes() == mappedBefore);
  }

  @Test
  void shouldWriteEntriesOfAllSizes() throws Exception {
    long seed = 101;
    SplittableRandom random = new SplittableRandom(seed);
    Map<String, String> expected = new HashMap<>();
    SnapshotChannel channel = start(SnapshotStore.FILES, Options.DEFAULT);
    for (int i = 0; i < 4000; i++) {
      int database = random.nextInt(16);
      byte[] value = Bytes.randomValue(random, i % 500 == 0 ? 3 * CHUNK : 2000);
      String key = (i % 9 == 0 ? "k".repeat(random.nextInt(3000)) : "") + i;
      if (i % 3 == 0) {
        long number = random.nextLong() >> random.nextInt(60);
        putInteger(channel, database, key, number);
        expected.put(database + ":" + key, Long.toString(number));
      } else {
        put(channel, database, key, i % 2 == 0 ? 4_000_000_000_000L + i : -1, value);
        expected.put(database + ":" + key, RdbImage.latin(value));
      }
      while (!channel.hasRoom()) {
        Thread.onSpinWait();
      }
    }
    channel.finish();
    SnapshotOutcome outcome = outcome();
    assertThat(outcome.result()).as("%s, seed %d", outcome, seed).isEqualTo(Result.DONE);
    assertThat(outcome.keys()).isEqualTo(4000);
    assertThat(outcome.durationNanos()).isPositive();
    assertThat(outcome.failure()).isNull();
    byte[] file = Files.readAllBytes(outcome.path());
    assertThat(outcome.bytes()).isEqualTo(file.length);

    RdbImage image = RdbImage.read(file);
    Map<String, String> read = new HashMap<>();
    image.databases.forEach((database, keys) ->
        keys.forEach((key, item) -> read.put(database + ":" + key, item.value())));
    assertThat(read).as("seed %d", seed).isEqualTo(expected);
    assertThat(image.sizes).hasSize(16).containsEntry(15, List.of(30L, 6L));

    Files.move(outcome.path(), directory.resolve("dump.rdb"));
    try (RealRedis redis = RealRedis.startIn(directory)) {
      for (int database = 0; database < 16; database++) {
        redis.client().text("SELECT", Integer.toString(database));
        assertThat(redis.client().call("DBSIZE"))
            .isEqualTo((long) image.databases.getOrDefault(database, Map.of()).size());
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"0, 20, 1", "20, 20, 22", "20, 0, 21"})
  void shouldCompressALongStringIfThatMakesItShorter(int noiseMb, int zerosMb, int fileMbMax)
      throws Exception {
    byte[] value =
        Arrays.copyOf(
            Bytes.noise(new SplittableRandom(1), noiseMb << 20), (noiseMb + zerosMb) << 20);
    // One block that compresses does not make the whole string shorter.
    Arrays.fill(value, 0, LzfEncoder.BLOCK_BYTES, (byte) 0);
    SnapshotChannel channel = start(SnapshotStore.FILES, Options.DEFAULT);
    put(channel, 0, "long", -1, value);
    put(channel, 0, "next", -1, new byte[3 * CHUNK]);
    channel.finish();
    byte[] file = Files.readAllBytes(outcome().path());

    assertThat(file.length).isLessThan(Math.min(fileMbMax << 20, value.length + CHUNK));
    RdbImage image = RdbImage.read(file);
    assertThat(image.item(0, "long").value().equals(RdbImage.latin(value))).isTrue();
    assertThat(image.item(0, "next").value().equals("\0".repeat(3 * CHUNK))).isTrue();
  }

  @Test
  void blocksThatDoNotCompressShouldFillTheirSlotsInTheScratchFile() throws Exception {
    byte[] block = Bytes.noise(new SplittableRandom(3), LzfEncoder.BLOCK_BYTES);
    List<Integer> pages = new ArrayList<>();
    try (PackedBlocks blocks = new PackedBlocks(new LzfEncoder(), block)) {
      blocks.overflowTo(
          new PackedBlocks.Overflow() {
            @Override
            public long put(ByteBuffer page) {
              pages.add(page.remaining());
              return pages.size();
            }

            @Override
            public void take(long handle, ByteBuffer into) {
              throw new AssertionError("the string is not written");
            }
          });
      while (pages.size() < 2) {
        blocks.add(block.length);
      }
    }

    assertThat(pages).containsOnly(SnapshotChannel.CHUNK_BYTES);
  }

  @Test
  void shouldReportProgressWhileItWritesALongString() throws Exception {
    byte[] value = Bytes.noise(new SplittableRandom(4), 3 * PackedBlocks.MEMORY_BYTES_MAX);
    AtomicLong written = new AtomicLong();
    AtomicLong writtenAtReport = new AtomicLong();
    AtomicLong gapMax = new AtomicLong();
    SnapshotChannel channel =
        file(watched(written::set), Options.DEFAULT)
            .whenConsumed(_ ->
                gapMax.accumulateAndGet(
                    written.get() - writtenAtReport.getAndSet(written.get()), Math::max))
            .start();
    put(channel, 0, "long", -1, value);
    put(channel, 0, "next", -1, new byte[3 * CHUNK]);
    channel.finish();

    assertThat(outcome().bytes()).isGreaterThan(value.length);
    assertThat(writtenAtReport.get()).isGreaterThan(value.length - (2L << 20));
    assertThat(gapMax.get()).isLessThan(PackedBlocks.MEMORY_BYTES_MAX + (2L << 20));
  }

  @Test
  void l7_shouldBoundItsMemoryAndDrainItsQueueWhileItWritesALongString() throws Exception {
    byte[] value = Bytes.noise(new SplittableRandom(2), 3 * PackedBlocks.MEMORY_BYTES_MAX);
    byte[] later = new byte[20 << 20];
    CompletableFuture<Void> writing = new CompletableFuture<>();
    CompletableFuture<Void> queued = new CompletableFuture<>();
    AtomicLong mappedAtEnd = new AtomicLong();
    SnapshotStore store =
        watched(written -> {
          if (writing.complete(null)) {
            queued.join();
          }
          if (written < value.length) {
            mappedAtEnd.set(Pages.mappedBytes() - mappedBefore);
          }
        });
    SnapshotChannel channel = start(store, Options.DEFAULT);
    put(channel, 0, "long", -1, value);
    put(channel, 0, "fills the last chunk", -1, new byte[CHUNK]);
    writing.get(60, TimeUnit.SECONDS);
    put(channel, 0, "later", -1, later);
    put(channel, 0, "last", -1, later);
    queued.complete(null);
    channel.finish();
    RdbImage image = RdbImage.read(Files.readAllBytes(outcome().path()));

    // 16 MB of blocks, and 20 MB of chunks that are queued or pooled.
    assertThat(mappedAtEnd.get()).isLessThan(42L << 20);
    assertThat(image.item(0, "long").value().equals(RdbImage.latin(value))).isTrue();
    assertThat(image.item(0, "last").value().equals(RdbImage.latin(later))).isTrue();
  }

  /** A store that reports the length of the file before each write. */
  private static SnapshotStore watched(LongConsumer beforeWrite) {
    return new SnapshotStore() {
      @Override
      public Target create(Path path) throws IOException {
        Target file = SnapshotStore.UNSYNCED_FILES.create(path);
        return new Target() {
          @Override
          public int write(ByteBuffer bytes) throws IOException {
            beforeWrite.accept(Files.size(path));
            return file.write(bytes);
          }

          @Override
          public void force() {}

          @Override
          public boolean isOpen() {
            return file.isOpen();
          }

          @Override
          public void close() throws IOException {
            file.close();
          }
        };
      }

      @Override
      public void delete(Path path) throws IOException {
        Files.deleteIfExists(path);
      }
    };
  }

  private Options rateLimited(long bytesPerSecond) {
    return new Options(
        false,
        true,
        2L * CHUNK,
        16L * CHUNK,
        () -> bytesPerSecond,
        SnapshotDelay.NONE,
        directory,
        Environment.SYSTEM);
  }

  @Test
  @Tag("long")
  void shouldRespectTheRateLimit() throws Exception {
    SnapshotChannel channel = start(SnapshotStore.FILES, rateLimited(1 << 20));
    byte[] value = Bytes.noise(new SplittableRandom(106), 10_000);
    for (int i = 0; i < 60; i++) {
      assertThat(put(channel, 0, "key" + i, -1, value)).isTrue();
      while (!channel.hasRoom()) {
        Thread.onSpinWait();
      }
    }
    channel.finish();
    assertThat(outcome().result()).isEqualTo(Result.DONE);
    assertThat(outcome().durationNanos()).isGreaterThan(TimeUnit.MILLISECONDS.toNanos(500));
  }

  @Test
  @Tag("long")
  void l7_shouldLiftTheRateLimitWhenCopyOnWriteEntriesPileUp() throws Exception {
    SnapshotChannel channel = start(SnapshotStore.FILES, rateLimited(64 << 10));
    byte[] value = Bytes.noise(new SplittableRandom(107), 10_000);
    long began = System.nanoTime();
    // This loop would take a minute if the rate limit applied.
    for (int i = 0; i < 400; i++) {
      assertThat(put(channel, 0, "key" + i, -1, value)).as("entry %d", i).isTrue();
      while (channel.isCongested()) {
        Thread.onSpinWait();
      }
    }
    assertThat(System.nanoTime() - began).isLessThan(TimeUnit.SECONDS.toNanos(30));
    channel.abort();
    assertThat(outcome().result()).isEqualTo(Result.ABORTED);
  }

  @Test
  void shouldWriteAnEmptyDataset() throws Exception {
    start(SnapshotStore.FILES, Options.DEFAULT).finish();
    assertThat(outcome().result()).isEqualTo(Result.DONE);
    assertThat(RdbImage.read(Files.readAllBytes(outcome().path())).databases).isEmpty();
  }

  @Test
  void l7_shouldIncreaseBackpressureInThreeStages() throws Exception {
    CountDownLatch release = new CountDownLatch(1);
    SnapshotChannel channel =
        start(new SlowStore(release), new Options(false, true, 2L * CHUNK, 16L * CHUNK));
    byte[] value = Bytes.noise(new SplittableRandom(102), 10_000);
    Set<List<Boolean>> stages = new LinkedHashSet<>();
    int keys = 60 * CHUNK / value.length;
    for (int i = 0; i < keys; i++) {
      // Reading the three backpressure flags is not atomic, and the snapshot thread may free a
      // buffer in between. Discard the reading if the number of buffered bytes has changed.
      long inFlight = channel.inFlightBytes();
      List<Boolean> stage = List.of(!channel.hasRoom(), channel.isCrowded(), channel.isCongested());
      if (inFlight == channel.inFlightBytes()) {
        stages.add(stage);
      }
      assertThat(put(channel, 0, "key" + i, -1, value)).isTrue();
    }
    release.countDown();
    channel.finish();
    assertThat(stages)
        .containsExactly(
            List.of(false, false, false),
            List.of(true, false, false),
            List.of(true, true, false),
            List.of(true, true, true));
    assertThat(outcome().result()).isEqualTo(Result.DONE);
    assertThat(RdbImage.read(Files.readAllBytes(outcome().path())).databases.get(0)).hasSize(keys);
  }

  @Test
  void shouldAcceptAnEntryOfAnySize() throws Exception {
    SnapshotChannel channel =
        start(SnapshotStore.FILES, new Options(false, true, 2L * CHUNK, 2L * CHUNK));
    byte[] large = Bytes.noise(new SplittableRandom(103), 20 * CHUNK);
    assertThat(put(channel, 0, "large", -1, large)).isTrue();

    channel.finish();
    assertThat(outcome().result()).isEqualTo(Result.DONE);
    RdbImage image = RdbImage.read(Files.readAllBytes(outcome().path()));
    assertThat(image.item(0, "large").value()).isEqualTo(RdbImage.latin(large));
  }

  @Test
  void shouldSaveValuesLargerThanTheBufferLimits() throws Exception {
    CountDownLatch release = new CountDownLatch(1);
    SnapshotChannel channel =
        start(new SlowStore(release), new Options(false, true, 2L * CHUNK, 4L * CHUNK));
    ChannelSink sink = new ChannelSink(channel);
    byte[] item = Bytes.noise(new SplittableRandom(104), 1000);
    int items = 20 * CHUNK / item.length;
    try (Bytes key = Bytes.of("list");
        Bytes bytes = Bytes.of(item)) {
      sink.key(0, key.address(), key.length(), -1, -1, -1);
      sink.type(1);
      sink.length(items);
      for (int i = 0; i < items; i++) {
        sink.string(bytes.address(), bytes.length());
      }
      sink.end();
    }
    assertThat(put(channel, 0, "large", -1, new byte[20 * CHUNK])).isTrue();
    for (int i = 0; i < 100; i++) {
      assertThat(put(channel, 0, "key" + i, -1, item)).isTrue();
    }
    assertThat(channel.hasFailed()).isFalse();
    release.countDown();
    channel.finish();
    assertThat(outcome().result()).isEqualTo(Result.DONE);
    assertThat(outcome().keys()).isEqualTo(102);
  }

  @Test
  void shouldDeleteTheFileAfterADiskError() throws Exception {
    for (int failing = 0; failing < 3; failing++) {
      CompletableFuture<SnapshotOutcome> outcome = new CompletableFuture<>();
      Path path = directory.resolve("base-" + failing);
      SnapshotStore store = new FailingStore(failing);
      SnapshotChannel channel =
          new SnapshotFile(
                  store,
                  path,
                  HEADER,
                  sizes(),
                  Options.DEFAULT,
                  System::nanoTime,
                  outcome::complete)
              .start();
      byte[] value = Bytes.noise(new SplittableRandom(104), 100_000);
      for (int i = 0; i < 200 && put(channel, 0, "k" + i, -1, value); i++) {
        while (!channel.hasRoom() && !channel.hasFailed()) {
          Thread.onSpinWait();
        }
      }
      if (failing == 2) {
        channel.finish();
      }
      SnapshotOutcome end = outcome.get(20, TimeUnit.SECONDS);
      assertThat(end.result()).as("failing at step %d", failing).isEqualTo(Result.FAILED);
      assertThat(end.failure()).hasMessage("injected");
      assertThat(path).doesNotExist();
      assertThat(channel.hasFailed()).isTrue();
      if (failing != 2) {
        channel.abort();
      }
    }
  }

  @Test
  void shouldDeleteTheFileWhenAborted() throws Exception {
    SnapshotChannel channel = start(SnapshotStore.FILES, Options.DEFAULT);
    put(channel, 0, "k", -1, Bytes.noise(new SplittableRandom(105), 2 * CHUNK));
    channel.abort();
    assertThat(outcome().result()).isEqualTo(Result.ABORTED);
    assertThat(outcome().failure()).isNull();
    assertThat(directory.resolve("base.tmp")).doesNotExist();
    assertThatThrownBy(channel::finish).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void shouldFsyncEveryFewMegabytesAndAtTheEnd() throws Exception {
    CountingStore store = new CountingStore();
    SnapshotChannel channel = start(store, Options.DEFAULT);
    byte[] value = Bytes.noise(new SplittableRandom(106), 1 << 20);
    for (int i = 0; i < 20; i++) {
      put(channel, 0, "k" + i, -1, value);
      while (!channel.hasRoom()) {
        Thread.onSpinWait();
      }
    }
    channel.finish();
    assertThat(outcome().result()).isEqualTo(Result.DONE);
    assertThat(store.unsyncedMax).isBetween(4L << 20, (4L << 20) + (256 << 10));
    assertThat(store.unsynced).isZero();
  }

  private SnapshotChannel start(SnapshotStore store, Options options) {
    return file(store, options).start();
  }

  private SnapshotFile file(SnapshotStore store, Options options) {
    return new SnapshotFile(
        store,
        directory.resolve("base.tmp"),
        HEADER,
        sizes(),
        options,
        System::nanoTime,
        ended::complete);
  }

  private SnapshotOutcome outcome() throws Exception {
    return ended.get(20, TimeUnit.SECONDS);
  }

  private static List<DatabaseSize> sizes() {
    return IntStream.range(0, 16)
        .mapToObj(i -> new DatabaseSize(2L * i, Math.max(0, i - 9)))
        .toList();
  }

  private static boolean put(
      SnapshotChannel channel, int database, String key, long expireAt, byte[] value) {
    try (Bytes keyBytes = Bytes.of(key);
        Bytes valueBytes = Bytes.of(value)) {
      return channel.put(
          database,
          keyBytes.address(),
          keyBytes.length(),
          expireAt,
          -1,
          -1,
          valueBytes.address(),
          valueBytes.length());
    }
  }

  private static void putInteger(SnapshotChannel channel, int database, String key, long value) {
    try (Bytes bytes = Bytes.of(key)) {
      assertThat(channel.putInteger(database, bytes.address(), bytes.length(), -1, 5, -1, value))
          .isTrue();
    }
  }

  /** Blocks writes until the latch is released. */
  private record SlowStore(CountDownLatch release) implements SnapshotStore {
    @Override
    public Target create(Path path) throws IOException {
      Target file = FILES.create(path);
      return new Wrapped(file) {
        @Override
        public int write(ByteBuffer bytes) throws IOException {
          try {
            release.await();
          } catch (InterruptedException e) {
            throw new IOException(e);
          }
          return super.write(bytes);
        }
      };
    }

    @Override
    public void delete(Path path) throws IOException {
      FILES.delete(path);
    }
  }

  /**
   * A store that throws an IOException. {@code step} selects the operation that fails: 0 for
   * creating the file, 1 for the tenth write, and 2 for the fsync.
   */
  private record FailingStore(int step) implements SnapshotStore {
    @Override
    public Target create(Path path) throws IOException {
      if (step == 0) {
        throw new IOException("injected");
      }
      return new Wrapped(FILES.create(path)) {
        private int writes;

        @Override
        public int write(ByteBuffer bytes) throws IOException {
          if (step == 1 && ++writes == 10) {
            throw new IOException("injected");
          }
          return super.write(bytes);
        }

        @Override
        public void force() throws IOException {
          if (step == 2) {
            throw new IOException("injected");
          }
          super.force();
        }
      };
    }

    @Override
    public void delete(Path path) throws IOException {
      FILES.delete(path);
    }
  }

  /** Tracks the number of bytes written but not yet fsynced. */
  private static final class CountingStore implements SnapshotStore {
    volatile long unsynced;
    volatile long unsyncedMax;

    @Override
    public Target create(Path path) throws IOException {
      return new Wrapped(FILES.create(path)) {
        private long pending;

        @Override
        public int write(ByteBuffer bytes) throws IOException {
          int written = super.write(bytes);
          pending += written;
          unsynced = pending;
          unsyncedMax = Math.max(unsyncedMax, pending);
          return written;
        }

        @Override
        public void force() throws IOException {
          super.force();
          pending = 0;
          unsynced = 0;
        }
      };
    }

    @Override
    public void delete(Path path) throws IOException {
      FILES.delete(path);
    }
  }

  private static class Wrapped implements SnapshotStore.Target {
    private final SnapshotStore.Target file;

    Wrapped(SnapshotStore.Target file) {
      this.file = file;
    }

    @Override
    public int write(ByteBuffer bytes) throws IOException {
      return file.write(bytes);
    }

    @Override
    public void force() throws IOException {
      file.force();
    }

    @Override
    public boolean isOpen() {
      return file.isOpen();
    }

    @Override
    public void close() throws IOException {
      file.close();
    }
  }
}
