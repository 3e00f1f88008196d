package dev.millrace.aof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.aof.append.DirectWriter;
import dev.millrace.aof.check.LogInspector;
import dev.millrace.aof.core.SegmentInfo;
import dev.millrace.aof.files.FileSegmentFile;
import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.aof.integrity.LogDamagedException;
import dev.millrace.aof.ledger.LedgerFiles;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.aof.ledger.RetentionLimit;
import dev.millrace.aof.resync.ResyncPolicy;
import dev.millrace.aof.resync.ResyncRequest;
import dev.millrace.aof.resync.ResyncSources;
import dev.millrace.aof.start.RecoveryOptions;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the AOF on a real file system, with a Chronicle Queue ledger. Also checks that stock Redis
 * can load the AOF.
 */
@Tag("server")
class RealDiskTest {
  @TempDir private Path parent = Path.of("");
  private final TestStream stream = new TestStream(11);

  private Path directory() {
    return parent.resolve("appendonlydir");
  }

  private SegmentedLog open() throws IOException {
    return SegmentedLog.open(
        LogFixture.OPTIONS,
        // Open as a replica, so that the replication history is unchanged across restarts.
        new RecoveryOptions(false, true),
        directory(),
        new RespScanner(),
        System::currentTimeMillis,
        new SplittableRandom(LogFixture.SEEDS.incrementAndGet()));
  }

  private void write(DirectWriter writer, byte[] bytes) throws IOException {
    writer.write(ByteBuffer.wrap(bytes));
  }

  private void fill(SegmentedLog log, DirectWriter writer, int segments) throws IOException {
    for (int segment = 0; segment < segments; segment++) {
      if (log.writtenOffset() > log.openSegmentStart()) {
        writer.roll(0);
      }
      write(writer, stream.add(TestStream.select(segment % 2)));
      for (int i = 0; i < 50; i++) {
        write(writer, stream.next());
      }
      writer.checkpoint(segment % 2);
    }
  }

  private static void stop(SegmentedLog log, DirectWriter writer) throws IOException {
    writer.finish(0);
    log.catalog().endAppending();
    log.close();
  }

  @Test
  void ledgerRecordsShouldSurviveACleanRestart() throws IOException {
    SegmentedLog log = open();
    DirectWriter writer = new DirectWriter(log);
    fill(log, writer, 3);
    log.ledgerEvents()
        .record(
            ResyncPolicy.decide(
                new ResyncRequest(
                    "10.0.0.7:6379",
                    null,
                    0,
                    true,
                    new ResyncSources(
                        log.history(), 0, null, null, 0, RetentionLimit.SIZE, 0, 0))));
    stop(log, writer);

    for (int restart = 0; restart < 3; restart++) {
      SegmentedLog again = open();
      assertThat(again.recovery().report()).isEmpty();
      assertThat(again.recovery().cleanStop()).isTrue();
      assertThat(again.history()).isEqualTo(log.history());
      assertThat(LogFixture.replayed(again, 0)).isEqualTo(stream.bytes());
      List<LedgerRecord> records = LogInspector.ledgerOf(FileSegmentStore.existing(directory()));
      assertThat(records).hasAtLeastOneElementOfType(LedgerRecord.Resync.class);
      assertThat(records).filteredOn(r -> r instanceof LedgerRecord.Sealed).hasSizeGreaterThan(1);
      stop(again, new DirectWriter(again));
    }
  }

  @Test
  void toolsShouldBeAbleToReadTheLedgerWhileTheServerRestarts() throws Exception {
    SegmentedLog log = open();
    DirectWriter writer = new DirectWriter(log);
    fill(log, writer, 3);
    stop(log, writer);
    AtomicBoolean restarting = new AtomicBoolean(true);
    try (ExecutorService reader = Executors.newSingleThreadExecutor()) {
      Future<Integer> reads =
          reader.submit(() -> {
            FileSegmentStore store = FileSegmentStore.existing(directory());
            int count = 0;
            do {
              assertThat(LogInspector.ledgerOf(store))
                  .filteredOn(r -> r instanceof LedgerRecord.Sealed)
                  .hasSizeGreaterThan(1);
              count++;
            } while (restarting.get());
            return count;
          });
      for (int restart = 0; restart < 10; restart++) {
        SegmentedLog again = open();
        stop(again, new DirectWriter(again));
      }
      restarting.set(false);
      assertThat(reads.get(20, TimeUnit.SECONDS)).isPositive();
    }
  }

  @Test
  void shouldRebuildACorruptLedger() throws IOException {
    SegmentedLog log = open();
    DirectWriter writer = new DirectWriter(log);
    fill(log, writer, 2);
    stop(log, writer);
    try (Stream<Path> files = Files.walk(directory().resolve(LedgerFiles.DIRECTORY))) {
      for (Path file : files.filter(f -> f.toString().endsWith(".cq4")).toList()) {
        byte[] garbage = new byte[10_000];
        new SplittableRandom(3).nextBytes(garbage);
        Files.write(file, garbage);
      }
    }
    SegmentedLog again = open();
    assertThat(again.recovery().report()).anyMatch(line -> line.contains("ledger"));
    assertThat(LogFixture.replayed(again, 0)).isEqualTo(stream.bytes());
    stop(again, new DirectWriter(again));
    assertThat(open(again)).isTrue();
  }

  private boolean open(SegmentedLog before) throws IOException {
    SegmentedLog log = open();
    boolean same = log.history().equals(before.history()) && log.recovery().report().isEmpty();
    log.close();
    return same;
  }

  @Test
  void inspectionShouldLocateTheFirstCorruption() throws IOException {
    SegmentedLog log = open();
    DirectWriter writer = new DirectWriter(log);
    fill(log, writer, 3);
    writer.sync();
    log.catalog().ledger().sync();
    FileSegmentStore store = FileSegmentStore.existing(directory());
    LogInspector inspector =
        new LogInspector(
            store, LogFixture.OPTIONS, new RespScanner(), LogInspector.ledgerOf(store));
    assertThat(inspector.verify()).isEmpty();
    assertThat(inspector.segments()).hasSize(3);
    assertThat(inspector.segments().get(0).checkpoints()).isPositive();
    assertThat(inspector.segments().get(0).segment().crc32c()).isNotNull();
    stop(log, writer);

    SegmentInfo second = log.segments().get(1);
    Path file = directory().resolve(second.name().fileName());
    byte[] bytes = Files.readAllBytes(file);
    bytes[bytes.length / 2] ^= 1;
    Files.write(file, bytes);
    assertThat(inspector.verify().getFirst().offset())
        .isBetween(second.range().start(), second.range().end());
    assertThatThrownBy(this::open).isInstanceOf(LogDamagedException.class);
  }

  @Test
  void shouldTolerateAFileSystemWithoutDirectoryFsyncOrFreeSpaceInfo() throws IOException {
    // Like some network and FUSE file systems, /proc has no directory fsync and reports no
    // capacity.
    FileSegmentStore odd = FileSegmentStore.existing(Path.of("/proc"));
    odd.syncDirectory();
    assertThat(odd.usableBytes()).isEqualTo(Long.MAX_VALUE);
  }

  @Test
  void shouldReadAFileThatCannotBeMapped() throws IOException {
    FileSegmentStore store = new FileSegmentStore(directory());
    byte[] content = new byte[(2 << 20) + 5];
    new SplittableRandom(4).nextBytes(content);
    try (SegmentFile file = store.create("any")) {
      file.write(ByteBuffer.wrap(content), 0);
    }
    IOException refused = new IOException("No such device");
    try (FileSegmentFile file =
            new FileSegmentFile(directory().resolve("any"), StandardOpenOption.READ);
        Arena arena = Arena.ofConfined()) {
      assertThat(file.readIntoArena(arena, content.length, refused).toArray(ValueLayout.JAVA_BYTE))
          .isEqualTo(content);
      assertThatThrownBy(() -> file.readIntoArena(arena, content.length + 1, refused))
          .isSameAs(refused);
    }
  }

  @Test
  void anInterruptShouldNotAbortAWriteOrAnFsync() throws IOException {
    FileSegmentStore store = new FileSegmentStore(directory());
    try (SegmentFile file = store.create("any")) {
      Thread.currentThread().interrupt();
      file.write(ByteBuffer.wrap(new byte[] {1, 2}), 0);
      file.sync();
      assertThat(Thread.interrupted()).as("the interrupt is kept for who waits for it").isTrue();
      assertThat(file.size()).isEqualTo(2);
    }
  }

  @Test
  void aTemporaryAofShouldNotOverwriteAPersistentAof() throws IOException {
    SegmentedLog log = open();
    stop(log, new DirectWriter(log));
    assertThatThrownBy(() ->
            LogForReplicas.startIn(
                LogFixture.OPTIONS, directory(), new RespScanner(), () -> 0, 5, log.history()))
        .isInstanceOf(FileAlreadyExistsException.class);
  }

  @Test
  void aStockRedisOpensACopyOfTheDirectory() throws Exception {
    SegmentedLog log = open();
    DirectWriter writer = new DirectWriter(log);
    fill(log, writer, 3);
    write(writer, stream.add(TestStream.select(0)));
    write(writer, stream.add(TestStream.command("SET", "the-last", "word")));
    stop(log, writer);
    assertThat(queryRedis("GET", "the-last")).isEqualTo("word");
    int expected = Integer.parseInt(queryRedis("DBSIZE"));
    assertThat(expected).isBetween(10, 60);
  }

  /** Starts redis-server on a copy of the directory, runs one command, and stops it. */
  private String queryRedis(String... command) throws Exception {
    Path redis = Files.createTempDirectory(parent, "redis");
    Path copy = Files.createDirectory(redis.resolve("appendonlydir"));
    try (Stream<Path> files = Files.list(directory())) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Files.copy(file, copy.resolve(String.valueOf(file.getFileName())));
      }
    }
    Path socket = redis.resolve("s");
    Process server =
        new ProcessBuilder(
                "redis-server",
                "--port",
                "0",
                "--unixsocket",
                socket.toString(),
                "--save",
                "",
                "--appendonly",
                "yes",
                "--aof-load-truncated",
                "no",
                "--dir",
                redis.toString())
            .redirectErrorStream(true)
            .redirectOutput(redis.resolve("log").toFile())
            .start();
    try {
      org.awaitility.Awaitility.await()
          .atMost(20, TimeUnit.SECONDS)
          .until(() -> {
            assertThat(server.isAlive()).as(Files.readString(redis.resolve("log"))).isTrue();
            return Files.exists(socket) && "PONG".equals(client(socket, "PING"));
          });
      return client(socket, command);
    } finally {
      server.destroy();
      assertThat(server.waitFor(10, TimeUnit.SECONDS)).isTrue();
    }
  }

  private static String client(Path socket, String... arguments) throws Exception {
    List<String> command =
        Stream.concat(Stream.of("redis-cli", "-s", socket.toString()), Stream.of(arguments))
            .toList();
    Process client = new ProcessBuilder(command).redirectErrorStream(true).start();
    String reply =
        new String(client.getInputStream().readAllBytes(), StandardCharsets.UTF_8).trim();
    client.waitFor();
    return reply;
  }
}
