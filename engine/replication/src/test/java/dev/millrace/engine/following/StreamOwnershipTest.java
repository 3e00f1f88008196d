package dev.millrace.engine.following;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.core.ReplicaCondition.Origin;
import dev.millrace.engine.following.link.MasterHistory;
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
  private static final ReplicationId OWN_ID = ReplicationId.random(new SplittableRandom(1));
  private static final ReplicationId MASTER_ID = ReplicationId.random(new SplittableRandom(2));
  private static final long UNKNOWN = -1;

  private final FollowerParts parts = new FollowerParts();
  private final StreamOwnership stream =
      new StreamOwnership(
          parts.config.replication,
          parts.storage,
          parts.replication,
          parts.condition,
          parts.dataset,
          parts.clients);

  @BeforeEach
  void follow() throws IOException {
    parts.replication.history(ReplicationHistory.startingWith(OWN_ID));
    stream.becomeReplica();
    stream.adoptHistory(MasterHistory.ofId(MASTER_ID));
    byte[] sent = FollowerParts.bytes("NOTE word");
    parts.apply(sent);
  }

  @AfterEach
  void close() throws IOException {

    parts.close();
  }

  @Test
  void l5_promotionShouldKeepThePreviousReplicationIdValid() {
    assertThat(stream.psyncPosition().id()).isEqualTo(MASTER_ID);
    assertThat(parts.dataset.keyspace.expiryMode()).isEqualTo(ExpiryMode.HIDE);
    stream.becomeMaster();
    assertThat(stream.history().id()).isNotIn(OWN_ID, MASTER_ID);
    assertThat(stream.history().validUpTo(MASTER_ID)).isEqualTo(stream.end()).isPositive();
    assertThat(parts.dataset.keyspace.expiryMode()).isEqualTo(ExpiryMode.DELETE);
  }

  @Test
  void l5_aDivergedDatasetShouldPreventPartialResyncs() {
    parts.condition.diverged();
    assertThat(stream.psyncPosition().wantsFullSync()).isTrue();
    stream.becomeMaster();
    assertThat(stream.history().validUpTo(MASTER_ID)).isEqualTo(UNKNOWN);
    assertThat(parts.condition.isDiverged()).as("with no log to renew").isFalse();
  }

  @Test
  void aReplicaShouldRequestAFullSyncWhenTheOptionToSkipItIsTurnedOff() {
    parts.condition.replaced(Origin.NO_KEYS);
    parts.config.replication.replSyncLess.value(true);
    assertThat(stream.psyncPosition().wantsFullSync()).isFalse();
    parts.config.replication.replSyncLess.value(false);
    assertThat(stream.psyncPosition().wantsFullSync()).isTrue();
    stream.becomeMaster();
    assertThat(stream.history().validUpTo(MASTER_ID)).isEqualTo(UNKNOWN);
    assertThat(parts.condition.lacksKeys()).isFalse();
  }

  @Test
  void writesBeforeReplicaofInTheSameTransactionShouldNotBePropagated() {
    stream.becomeMaster();
    stream.becomeReplica();
    assertThat(stream.psyncPosition().wantsFullSync()).isFalse();
    stream.becomeMaster();
    long end = stream.end();
    parts.dataset.effects.command(0, 1).argument("NOTE");
    stream.becomeReplica();
    assertThat(parts.dataset.effects.count()).isZero();
    assertThat(stream.end()).isEqualTo(end);
    assertThat(stream.psyncPosition().wantsFullSync()).isTrue();
  }
}
