package dev.millrace.aof;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.start.RecoveryOptions;
import dev.millrace.backlog.ReplicationId;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class EmptyLogTest {
  @Test
  void l5_anEmptyAofShouldIgnoreStaleReplicationIds() throws IOException {
    LogFixture older = LogFixture.threeSegments(new TestStream(1));
    older.writer.finish(0);
    MemoryLedger ledger = older.ledger.reopened();
    ReplicationId former = LogFixture.open(older.store, ledger, LogFixture.OPTIONS).history().id();
    // All data is lost, but the ledger still holds the old replication ID.
    MemoryStore store = new MemoryStore();
    store.put(new SegmentName(0).fileName(), new byte[0]);

    SegmentedLog log =
        LogRecoveryTest.reopen(store, ledger.reopened().source(), new RecoveryOptions(true, true));

    assertThat(log.history().id()).isNotEqualTo(former);
    assertThat(log.history().earlier()).isEmpty();
  }
}
