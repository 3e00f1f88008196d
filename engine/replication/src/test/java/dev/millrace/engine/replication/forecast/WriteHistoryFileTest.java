package dev.millrace.engine.replication.forecast;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.admin.OffExecutor;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WriteHistoryFileTest {
  private static final long HOUR = 3_600_000;
  private static final long WALL = 1_800_000_000_000L;
  private static final long MB = 1 << 20;

  @TempDir Path directory;

  private final List<Runnable> queued = new ArrayList<>();
  private final WriteSampler writes = new WriteSampler(new WriteHistory(0));

  private final class Queue implements OffExecutor {
    @Override
    public <T> void run(Callable<T> work, BiConsumer<@Nullable T, @Nullable Exception> callback) {
      queued.add(() -> {
        try {
          callback.accept(work.call(), null);
        } catch (Exception e) {
          callback.accept(null, e);
        }
      });
    }
  }

  private WriteHistoryFile open() {
    return new WriteHistoryFile(directory.resolve("aof"), new Queue());
  }

  @BeforeEach
  void write() {
    writes.jumpTo(0, 0);
    writes.sampleMaster(MB, 130_000);
  }

  @Test
  void theHistoryShouldContinueOnAnotherMonotonicClock() {
    open().close(writes, WALL);

    WriteHistory history = open().read(-5, WALL + HOUR);

    assertThat(history.endMillis()).isEqualTo(-5 - HOUR);
    assertThat(history.encode()).isEqualTo(writes.history().encode());
  }

  @Test
  void aWholeWeekShouldBeReadBack() {
    writes.sampleMaster(2 * MB, 200 * HOUR + 59_999);
    open().close(writes, WALL);

    assertThat(open().read(0, WALL).encode()).isEqualTo(writes.history().encode());
  }

  @Test
  void aClockThatWentBackShouldKeepTheHistoryAndAWeekOfDowntimeShouldNot() {
    open().close(writes, WALL);

    assertThat(open().read(7, WALL - HOUR).endMillis()).isEqualTo(7);
    assertThat(open().read(7, WALL - HOUR).spanMillis()).isEqualTo(130_000);
    assertThat(open().read(7, WALL + 168 * HOUR).spanMillis()).isZero();
  }

  @Test
  void everyCorruptOrTruncatedFileShouldGiveAnEmptyHistory() throws IOException {
    open().close(writes, WALL);
    Path path = directory.resolve("aof.writes");
    byte[] intact = Files.readAllBytes(path);
    for (int i = 0; i < intact.length; i++) {
      byte[] flipped = intact.clone();
      flipped[i] ^= 1;
      for (byte[] content : List.of(flipped, Arrays.copyOf(intact, i))) {
        Files.write(path, content);
        assertThat(open().read(0, WALL).spanMillis()).isZero();
      }
    }
  }

  @Test
  void aSlowDiskShouldGetOneWriteAtATimeAndNoneShouldReplaceTheLast() {
    WriteHistoryFile file = open();
    file.update(writes, WALL);
    writes.sampleMaster(5 * MB, HOUR);
    file.update(writes, WALL);
    assertThat(queued).hasSize(1);

    file.close(writes, WALL);
    queued.removeFirst().run();
    assertThat(open().read(0, WALL).spanMillis()).isEqualTo(HOUR);
  }

  @Test
  void aFailedWriteShouldBeRepeatedAndAnIdleServerShouldWriteNothing() throws IOException {
    WriteHistoryFile file = open();
    Path obstacle = Files.createDirectory(directory.resolve("aof.writes.tmp"));
    file.update(writes, WALL);
    queued.removeFirst().run();
    Files.delete(obstacle);

    writes.sampleMaster(MB, 140_000);
    file.update(writes, WALL);
    queued.removeFirst().run();
    assertThat(open().read(0, WALL).spanMillis()).isEqualTo(140_000);

    writes.sampleMaster(MB, HOUR);
    file.update(writes, WALL);
    assertThat(queued).isEmpty();
  }
}
