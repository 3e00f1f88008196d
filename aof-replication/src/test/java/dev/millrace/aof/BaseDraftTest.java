package dev.millrace.aof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.millrace.aof.base.BaseDraft;
import dev.millrace.aof.core.FsyncPolicy;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.directory.LogFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests writing a new base snapshot, including failures before it becomes part of the AOF. */
class BaseDraftTest {
  @Test
  void rewriteAndFullSyncShouldUseSeparateTemporaryFiles() throws IOException {
    LogFixture fixture = LogFixture.fresh();
    try (BaseDraft received = fixture.log.drafts().newRestartBase(0)) {
      received.write(ByteBuffer.wrap(new byte[5]));
      fixture.log.drafts().newBase(0, 0).close();

      assertThat(fixture.store.files()).contains("temp-sync-base-0.rdb");
    }
  }

  @Test
  void aBaseShouldWaitForADiskThatIsFarBehindOnlyAtItsEnd() throws IOException {
    LogOptions tinySegments =
        new LogOptions("appendonly.aof", 1, Long.MAX_VALUE, Long.MAX_VALUE, FsyncPolicy.NO, 1);
    LogFixture fixture =
        new LogFixture(new MemoryStore(), new MemoryLedger(List.of()), tinySegments);
    try (BaseDraft draft = fixture.log.drafts().newBase(0, 0)) {
      fixture.write(TestStream.select(0));
      draft.write(ByteBuffer.allocate(6 << 20));
      assertThat(fixture.store.writeBacks).isEmpty();

      draft.fsync();
      assertThat(fixture.store.writeBacks).containsExactly(4L << 20);
    }
  }

  @Test
  void aBaseThatIsFarAheadOfTheDiskShouldWaitInSmallPieces() throws IOException {
    LogOptions tinySegments =
        new LogOptions("appendonly.aof", 1, Long.MAX_VALUE, Long.MAX_VALUE, FsyncPolicy.NO, 1);
    LogFixture fixture =
        new LogFixture(new MemoryStore(), new MemoryLedger(List.of()), tinySegments);
    try (BaseDraft draft = fixture.log.drafts().newBase(0, 0)) {
      fixture.write(TestStream.select(0));
      draft.write(ByteBuffer.allocate(30 << 20));
      fixture.writer.sync();
      for (int i = 0; i < 16; i++) {
        draft.write(ByteBuffer.allocate(64 << 10));
      }
      assertThat(fixture.store.writeBacks).singleElement().matches(bytes -> bytes < 3 << 20);
    }
  }

  @Test
  void l3_shouldUnpinTheAofIfTheSnapshotFileCannotBeCreated() throws IOException {
    LogFixture fixture = LogFixture.fresh();
    fixture.store.observer =
        operation -> {
          throw new IOException("No space left on device");
        };

    assertThatIOException().isThrownBy(() -> fixture.log.drafts().newBase(0, 0));
    assertThat(fixture.log.isPinned()).isFalse();
  }

  @Test
  void aFailedRenameShouldLeaveNoTemporaryFile() throws IOException {
    LogFixture fixture = LogFixture.fresh();
    BaseDraft draft = fixture.log.drafts().newBase(0, 0);
    fixture.store.observer =
        operation -> {
          if (operation.startsWith("rename")) {
            throw new IOException("No space left on device");
          }
        };

    assertThatIOException().isThrownBy(draft::adopt);
    draft.close();
    assertThat(fixture.store.files()).noneMatch(name -> name.startsWith("temp-base-"));
  }

  @Test
  void shouldKeepTheSnapshotIfTheFinalFsyncFails() throws IOException {
    LogFixture fixture = LogFixture.fresh();
    List<String> done = new ArrayList<>();
    fixture.store.observer =
        operation -> {
          if (operation.equals("sync directory") && done.getLast().startsWith("rename temp_")) {
            throw new IOException("Input/output error");
          }
          done.add(operation);
        };
    try (BaseDraft draft = fixture.log.drafts().newBase(0, 0)) {
      assertThatIOException().isThrownBy(draft::adopt);
    }

    SegmentedLog restarted =
        LogFixture.open(fixture.store.copy(), fixture.ledger.reopened(), LogFixture.OPTIONS);
    assertThat(restarted.bases()).hasSize(1);
  }

  @Test
  void anAofShouldNotBeRecoverableWhileItIsMarkedAsTemporary() throws IOException {
    MemoryStore store = new MemoryStore();
    SegmentedLog log =
        LogForReplicas.start(
            LogFixture.OPTIONS,
            store,
            new MemoryLedger(List.of()).source(),
            new RespScanner(),
            () -> 0,
            0,
            LogFixture.fresh().log.history());
    store.observer =
        operation -> {
          if (operation.equals("delete " + LogFiles.REPLICAS_ONLY)) {
            throw new IOException("Input/output error");
          }
        };
    try (BaseDraft draft = log.drafts().newBase(0, 0)) {
      assertThatIOException().isThrownBy(draft::adopt);
    }
    assertThat(log.isRecoverable()).isFalse();

    store.observer = operation -> {};
    log.drafts().newBase(0, 0).adopt();
    assertThat(log.isRecoverable()).isTrue();
    assertThat(store.files()).doesNotContain(LogFiles.REPLICAS_ONLY);
  }
}
