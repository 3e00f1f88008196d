package dev.millrace.engine.following;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.core.ReplicaCondition.Origin;
import dev.millrace.engine.keyspace.ExpiryMode;
import java.io.IOException;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests role changes: whether the server produces or receives the replication stream, and which
 * replication IDs stay valid for PSYNC.
 */
class StreamOwnershipTest {
  private static final ReplicationId OURS = ReplicationId.random(new SplittableRandom(1));
  private static final ReplicationId MASTERS = ReplicationId.random(new SplittableRandom(2));
  private static final long UNKNOWN = -1;

  private final FollowerParts parts = new FollowerParts();
  private final StreamOwnership stream =
      new StreamOwnership(
          parts.storage, parts.replication, parts.condition, parts.dataset, parts.clients);

  @BeforeEach
  void follow() throws IOException {
    parts.replication.history(ReplicationHistory.startingWith(OURS));
    stream.handOver();
    stream.follow(ReplicationHistory.ofMaster(MASTERS));
    byte[] sent = FollowerParts.bytes("NOTE word");
    parts.applier.apply(sent, 0, sent.length);
  }

  @AfterEach
  void close() throws IOException {

    parts.close();
  }

  @Test
  void l5_promotionShouldKeepThePreviousReplicationIdValid() {
    assertThat(stream.wanted(false).id()).isEqualTo(MASTERS);
    assertThat(parts.dataset.keyspace.expiryMode()).isEqualTo(ExpiryMode.HIDE);
    stream.takeOver();
    assertThat(stream.history().id()).isNotIn(OURS, MASTERS);
    assertThat(stream.history().validUpTo(MASTERS)).isEqualTo(stream.end()).isPositive();
    assertThat(parts.dataset.keyspace.expiryMode()).isEqualTo(ExpiryMode.DELETE);
  }

  @Test
  void l5_aDivergedDatasetShouldPreventPartialResyncs() {
    parts.condition.diverged();
    assertThat(stream.wanted(true).nothing()).isTrue();
    stream.takeOver();
    assertThat(stream.history().validUpTo(MASTERS)).isEqualTo(UNKNOWN);
    assertThat(parts.condition.isDiverged()).as("with no log to renew").isFalse();
  }

  @Test
  void disablingReplSyncLessShouldCauseAFullSync() {
    parts.condition.replaced(Origin.NO_KEYS);
    assertThat(stream.wanted(true).nothing()).isFalse();
    assertThat(stream.wanted(false).nothing()).isTrue();
    stream.takeOver();
    assertThat(stream.history().validUpTo(MASTERS)).isEqualTo(UNKNOWN);
    assertThat(parts.condition.lacksKeys()).isFalse();
  }

  @Test
  void writesBeforeReplicaofInTheSameTransactionShouldNotBePropagated() {
    stream.takeOver();
    stream.handOver();
    assertThat(stream.wanted(false).nothing()).isFalse();
    stream.takeOver();
    long end = stream.end();
    parts.dataset.effects.command(0, 1).argument("NOTE");
    stream.handOver();
    assertThat(parts.dataset.effects.count()).isZero();
    assertThat(stream.end()).isEqualTo(end);
    assertThat(stream.wanted(false).nothing()).isTrue();
  }
}
