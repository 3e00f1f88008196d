package dev.millrace.aof;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.format.SegmentName;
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
    // Simulate a crash during startup. The old AOF has already been replaced by an empty one, but
    // the ledger still holds the old replication ID.
    MemoryStore store = new MemoryStore();
    store.put(new SegmentName(0).fileName(), new byte[0]);

    SegmentedLog log = LogFixture.open(store, ledger.reopened(), LogFixture.OPTIONS);

    assertThat(log.history().id()).isNotEqualTo(former);
    assertThat(log.history().earlier()).isEmpty();
  }
}
