package dev.millrace.aof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.aof.base.PartialBase;
import dev.millrace.aof.files.DiskFullException;
import dev.millrace.aof.resync.BaseIdentity;
import dev.millrace.aof.resync.BaseMismatchException;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

/** Tests the file that holds a partially received base snapshot. */
class PartialBaseTest {
  private static final int FSYNC_BYTES = 256 << 10;

  private final SplittableRandom random = new SplittableRandom(1);
  private final byte[] content = new byte[5 * FSYNC_BYTES + 77];
  private final BaseIdentity base = identityOf(content, random);
  private final MemoryStore store = new MemoryStore();

  private static BaseIdentity identityOf(byte[] content, SplittableRandom random) {
    random.nextBytes(content);
    CRC32C crc = new CRC32C();
    crc.update(content);
    return new BaseIdentity(
        ReplicationId.random(random), 9000, content.length, (int) crc.getValue());
  }

  private void append(PartialBase partial, int end) throws IOException {
    for (int at = (int) partial.part().position(); at < end; ) {
      at +=
          partial.write(
              ByteBuffer.wrap(content, at, Math.min(end - at, random.nextInt(1, 99_000))));
    }
  }

  @Test
  void aPowerFailureLosesOnlyUnsyncedData() throws IOException {
    PartialBase partial = PartialBase.createIn(store, base);
    for (int end = FSYNC_BYTES + 1; end < content.length; end += 61_111) {
      append(partial, end);

      PartialBase found = Objects.requireNonNull(PartialBase.findIn(store.afterPowerCut(random)));

      assertThat(found.part().position()).isGreaterThanOrEqualTo(end - 2L * FSYNC_BYTES);
      append(found, content.length);
      found.verify(() -> {});
    }
  }

  @Test
  void l5_aResumedSnapshotTransferDetectsCorruptionInThePartAlreadyOnDisk() throws IOException {
    PartialBase partial = PartialBase.createIn(store, base);
    append(partial, 1000);
    store.decay(store.list().getFirst(), 10);
    append(partial, content.length);

    assertThatThrownBy(() -> partial.verify(() -> {})).isInstanceOf(BaseMismatchException.class);
    assertThat(store.list()).isEmpty();
  }

  @Test
  void aPartialSnapshotIsDeletedWhenDiskSpaceRunsLow() throws IOException {
    store.setCapacity(3 << 20);
    PartialBase partial = PartialBase.createIn(store, base);

    assertThatThrownBy(() -> append(partial, content.length)).isInstanceOf(DiskFullException.class);
    assertThat(store.list()).isEmpty();
    assertThat(store.openFiles()).isZero();
    assertThat(partial.writeFailure()).isInstanceOf(DiskFullException.class);
  }

  @Test
  void anExternallyDeletedFileIsNotResumed() throws IOException {
    PartialBase partial = PartialBase.createIn(store, base);
    store.delete(store.list().getFirst());

    assertThatThrownBy(partial::requireInPlace).hasMessageContaining("another program");
    assertThat(partial.isOpen()).isFalse();
  }

  @Test
  void l7_aDirectoryHoldsAtMostOnePartialSnapshot() throws IOException {
    PartialBase.createIn(store, base).close();
    PartialBase.createIn(store, identityOf(new byte[10], random)).close();

    assertThat(store.list()).hasSize(1);
  }

  @Test
  void aPartialSnapshotCanBeCompletedAfterARestart() throws IOException {
    try (PartialBase partial = PartialBase.createIn(store, base)) {
      append(partial, 2 * FSYNC_BYTES + 1);
    }
    store.put("temp-base-5.rdb", new byte[1]);

    SegmentedLog log = LogFixture.open(store, new MemoryLedger(List.of()), LogFixture.OPTIONS);
    PartialBase found = Objects.requireNonNull(PartialBase.findIn(log.drafts()));
    assertThat(found.part().position()).isEqualTo(2 * FSYNC_BYTES);
    append(found, content.length);
    log.restart(found.toRestartBase(log.drafts()), ReplicationHistory.ofMaster(base.id()));

    assertThat(store.get("base-9000.rdb")).isEqualTo(content);
    assertThat(log.checks().checksumOf(log.bases().getFirst())).isEqualTo(base.crc32c());
    assertThat(store.list()).noneMatch(name -> name.startsWith("temp-"));
  }
}
