package dev.millrace.aof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.aof.append.DirectWriter;
import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.files.SegmentStore;
import dev.millrace.aof.ledger.ChronicleLedger;
import dev.millrace.aof.ledger.Ledger;
import dev.millrace.aof.ledger.LedgerFiles;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.aof.start.RecoveryOptions;
import dev.millrace.backlog.Environment;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** If the ledger's files are lost at runtime, the AOF keeps working and the ledger is rebuilt. */
@Timeout(60)
@Tag("slow")
class LedgerLossTest {
  @TempDir private Path parent = Path.of("");
  private final TestStream stream = new TestStream(12);

  /** The ways in which the ledger directory can be lost. */
  enum Loss {
    DELETED {
      @Override
      void applyTo(Path ledger) throws IOException {
        for (Path path : walk(ledger).reversed()) {
          Files.delete(path);
        }
      }
    },
    CUT_SHORT {
      @Override
      void applyTo(Path ledger) throws IOException {
        for (Path path : walk(ledger)) {
          if (Files.isRegularFile(path)) {
            try (FileChannel file = FileChannel.open(path, StandardOpenOption.WRITE)) {
              file.truncate(0);
            }
          }
        }
      }
    },
    A_FILE_IN_ITS_PLACE {
      @Override
      void applyTo(Path ledger) throws IOException {
        DELETED.applyTo(ledger);
        Files.writeString(ledger, "no folder");
      }
    };

    abstract void applyTo(Path ledger) throws IOException;

    private static List<Path> walk(Path directory) throws IOException {
      try (Stream<Path> files = Files.walk(directory)) {
        return files.toList();
      }
    }
  }

  private SegmentedLog open() throws IOException {
    return SegmentedLog.open(
        LogFixture.OPTIONS,
        // Open as a replica, so that the replication history is unchanged across restarts.
        new RecoveryOptions(false, true),
        parent.resolve("log"),
        new RespScanner(),
        System::currentTimeMillis,
        new SplittableRandom(LogFixture.SEEDS.incrementAndGet()));
  }

  private void writeSegment(DirectWriter writer) throws IOException {
    writer.write(ByteBuffer.wrap(stream.add(TestStream.select(0))));
    for (int i = 0; i < 20; i++) {
      writer.write(ByteBuffer.wrap(stream.next()));
      writer.checkpoint(0);
    }
    writer.roll(0);
  }

  /**
   * Waits until the ledger thread has written its last record. Otherwise that thread could start to
   * repair the ledger while the test is still deleting its files.
   */
  private void awaitLastRecord(SegmentedLog log) {
    long segment = log.segments().getLast().name().startOffset();
    await()
        .until(() ->
            LedgerFiles.read(parent.resolve("log")).stream()
                .anyMatch(
                    r -> r instanceof LedgerRecord.Rolled(long start, _) && start == segment));
  }

  @ParameterizedTest
  @EnumSource(Loss.class)
  void shouldRebuildALostLedgerWithAllItsState(Loss loss) throws IOException {
    SegmentedLog log = open();
    DirectWriter writer = new DirectWriter(log);
    writeSegment(writer);
    awaitLastRecord(log);
    loss.applyTo(parent.resolve("log").resolve(LedgerFiles.DIRECTORY));
    writeSegment(writer);
    writeSegment(writer);
    writer.finish(0);
    log.catalog().endAppending();
    log.close();

    SegmentedLog again = open();
    assertThat(again.recovery().report()).isEmpty();
    assertThat(again.recovery().cleanStop()).isTrue();
    assertThat(again.history()).isEqualTo(log.history());
    assertThat(again.segments().getFirst().crc32c()).isNotNull();
    assertThat(LogFixture.replayed(again, 0)).isEqualTo(stream.bytes());
    again.close();
  }

  @Test
  void shouldInvalidateTheLedgerIfATruncationCannotBeRecorded() throws IOException {
    Path log = parent.resolve("log");
    FileSegmentStore files = new FileSegmentStore(log);
    AtomicLong freeBytes = new AtomicLong(Long.MAX_VALUE);
    SegmentStore store =
        (SegmentStore)
            Proxy.newProxyInstance(
                SegmentStore.class.getClassLoader(),
                new Class<?>[] {SegmentStore.class},
                (proxy, method, arguments) ->
                    method.getName().equals("usableBytes")
                        ? freeBytes.get()
                        : method.invoke(files, arguments));
    LedgerRecord started = new LedgerRecord.Started(1, 1);
    LedgerRecord truncation = new LedgerRecord.Cut(0, 1, 1, 2);
    try (Ledger ledger = ChronicleLedger.in(Environment.SYSTEM, store).open(false)) {
      ledger.append(started);
      ledger.sync();
      freeBytes.set(0);
      ledger.append(truncation);
      ledger.syncUnlessDiskFull();
      assertThat(LedgerFiles.read(log)).containsExactly(started);
      ledger.sync();
      assertThat(LedgerFiles.read(log)).isEmpty();
      freeBytes.set(Long.MAX_VALUE);
      await().until(() -> LedgerFiles.read(log).contains(truncation));
    }
    assertThat(LedgerFiles.read(log)).containsExactly(started, truncation);
  }

  @Test
  void aFailedLedgerWriteShouldBeRetriedInsteadOfThrowing() throws IOException {
    FileSegmentStore store = new FileSegmentStore(parent.resolve("log"));
    try (Ledger ledger = ChronicleLedger.in(Environment.SYSTEM, store).open(false)) {
      ledger.append(new LedgerRecord.Started(0, 0));
      ledger.sync();
      Loss.A_FILE_IN_ITS_PLACE.applyTo(store.directory());
      LedgerRecord unwritable = new LedgerRecord.Started(1, 1);
      ledger.append(unwritable);
      ledger.sync();
      ledger.sync();
      assertThat(store.directory()).isRegularFile();

      Files.delete(store.directory());
      Files.createDirectory(store.directory());
      await()
          .atMost(Duration.ofSeconds(40))
          .untilAsserted(() -> {
            ledger.sync();
            assertThat(LedgerFiles.read(store.directory())).contains(unwritable);
          });
    }
  }
}
