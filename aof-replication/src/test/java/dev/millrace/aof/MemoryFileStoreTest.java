package dev.millrace.aof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.aof.append.DirectWriter;
import dev.millrace.aof.base.BaseDraft;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.Pin;
import dev.millrace.aof.files.MemoryFileStore;
import dev.millrace.aof.files.ScratchFile;
import dev.millrace.aof.files.SegmentFile;
import dev.millrace.backlog.Check;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the diskless AOF, whose memfd files are retained only while replicas need them. */
class MemoryFileStoreTest {
  private final TestStream stream = new TestStream(3);
  private long millis = 1_000_000;

  @Test
  void l7_retainsOnlyFilesThatAReaderNeeds() throws IOException {
    ReplicationHistory history =
        ReplicationHistory.startingWith(ReplicationId.random(new SplittableRandom(1)));
    SegmentedLog log =
        LogForReplicas.startInMemory(
            LogFixture.withMonotonicClock(LogFixture.OPTIONS, () -> millis),
            new RespScanner(),
            () -> millis,
            0,
            history);
    DirectWriter writer = new DirectWriter(log);
    writer.write(ByteBuffer.wrap(stream.add(TestStream.select(0))));
    writer.roll(0);
    Pin reader = Check.present(log.pin(stream.end()), "held");
    try (BaseDraft draft = log.drafts().newBase(stream.end(), 0)) {
      draft.write(ByteBuffer.wrap(new byte[] {1, 2, 3}));
      draft.adopt();
    }
    writer.write(ByteBuffer.wrap(stream.next()));
    writer.roll(0);
    millis += 2000;
    log.retention().retire();
    BaseInfo base = log.bases().getFirst();
    assertThat(Files.readAllBytes(base.path())).containsExactly(1, 2, 3);
    assertThat(LogFixture.replayed(log, reader.offset()))
        .isEqualTo(stream.bytes(reader.offset(), stream.end()));

    SegmentFile open = log.openBase(base);
    reader.close();
    log.retention().retire();
    assertThat(log.bases()).isEmpty();
    assertThat(log.segments()).hasSize(1);
    ByteBuffer read = ByteBuffer.allocate(3);
    assertThat(open.readFully(read, 0)).as("whoever has it open reads on").isTrue();
    assertThat(read.array()).containsExactly(1, 2, 3);
    open.close();
    writer.finish(0);
    log.catalog().endAppending();
    log.close();
  }

  @Test
  void shouldPutScratchFilesInMemoryOnlyWhenTheDiskIsFull(@TempDir Path directory)
      throws IOException {
    for (long freeBytes : new long[] {1L << 30, 0}) {
      try (FileChannel file = ScratchFile.open(directory, freeBytes)) {
        file.write(ByteBuffer.wrap(new byte[] {7}));
        ByteBuffer read = ByteBuffer.allocate(1);
        assertThat(file.read(read, 0)).isEqualTo(1);
        assertThat(scratchFilesInMemory()).isEqualTo(freeBytes == 0 ? 1 : 0);
      }
      assertThat(directory).isEmptyDirectory();
    }
  }

  private static long scratchFilesInMemory() throws IOException {
    try (Stream<Path> open = Files.list(Path.of("/proc/self/fd"))) {
      return open.filter(MemoryFileStoreTest::isScratchInMemory).count();
    }
  }

  private static boolean isScratchInMemory(Path descriptor) {
    try {
      return Files.readSymbolicLink(descriptor).toString().startsWith("/memfd:scratch");
    } catch (IOException closedMeanwhile) {
      return false;
    }
  }

  @Test
  void shouldCreateRenameAndListFiles() throws IOException {
    MemoryFileStore store = new MemoryFileStore();
    try (SegmentFile file = store.create("a")) {
      file.write(ByteBuffer.wrap(new byte[] {7}), 0);
    }
    store.create("b").close();
    store.rename("a", "b");
    assertThat(store.list()).isEqualTo(List.of("b"));
    Path path = store.path("b");
    assertThat(Files.readAllBytes(path)).containsExactly(7);
    store.close();
    assertThat(store.list()).isEmpty();
    assertThatThrownBy(() -> store.open("b")).isInstanceOf(NoSuchFileException.class);
  }
}
