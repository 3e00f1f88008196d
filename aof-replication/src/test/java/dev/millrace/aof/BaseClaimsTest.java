package dev.millrace.aof;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.aof.base.BaseDraft;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.retention.BaseClaim;
import dev.millrace.aof.retention.BaseClaims;
import dev.millrace.aof.retention.Claim;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/**
 * Tests that a master keeps a base snapshot and the stream after it until a syncing replica has
 * loaded the snapshot.
 */
class BaseClaimsTest {
  private static final int BASE_BYTES = 10_000;
  private static final LogOptions OPTIONS = LogFixture.OPTIONS.withBasesKept(2);

  private final TestStream stream = new TestStream(7);
  private final LogFixture fixture =
      new LogFixture(new MemoryStore(), new MemoryLedger(List.of()), OPTIONS);

  BaseClaimsTest() throws IOException {}

  /** Appends a few commands, then takes a base snapshot and returns its offset. */
  private long rewrite() throws IOException {
    fixture.write(stream.add(TestStream.select(0)));
    fixture.write(stream.next());
    fixture.writer.roll(0);
    BaseDraft draft = fixture.log.drafts().newBase(stream.end(), BASE_BYTES);
    draft.write(ByteBuffer.wrap(new byte[BASE_BYTES]));
    draft.adopt();
    return stream.end();
  }

  private long rewriteAndClaim() throws IOException {
    long offset = rewrite();
    List<BaseClaim> claims = new ArrayList<>(fixture.log.retention().baseClaims().all());
    claims.add(new BaseClaim(claims.size() - 1, new Claim(offset, offset)));
    fixture.log.retention().baseClaims().set(claims);
    return offset;
  }

  private static List<Long> offsets(SegmentedLog log) {
    return log.bases().stream().map(BaseInfo::offset).toList();
  }

  @Test
  void l7_atMostTwoExtraSnapshotsAreKeptForSyncingReplicas() throws IOException {
    // The size has no room for a base that only a restore needs.
    fixture.log.configure(OPTIONS.withRetention(3 * BASE_BYTES / 2, Long.MAX_VALUE));
    long first = rewriteAndClaim();
    long second = rewriteAndClaim();
    rewriteAndClaim();
    long previous = rewrite();
    long newest = rewrite();
    assertThat(offsets(fixture.log)).containsExactly(newest, previous, second, first);

    fixture.log.retention().baseClaims().set(List.of());
    fixture.log.retention().retire();

    assertThat(offsets(fixture.log)).containsExactly(newest, previous);
    assertThat(fixture.store.list()).noneMatch(name -> name.startsWith("claim-"));
  }

  @Test
  void aSnapshotKeptForAReplicaIsDeletedWhenTheRetentionSizeIsExceeded() throws IOException {
    long claimed = rewriteAndClaim();
    rewrite();
    rewrite();

    fixture.log.configure(OPTIONS.withRetention(stream.end() - claimed, Long.MAX_VALUE));
    fixture.log.retention().retire();
    assertThat(offsets(fixture.log)).contains(claimed);
    assertThat(fixture.log.held().start()).isEqualTo(claimed);

    rewrite();
    assertThat(offsets(fixture.log)).doesNotContain(claimed);
  }

  @Test
  void l5_aSnapshotIsNotSentIfItChangedAfterItsChecksumWasAnnounced() throws IOException {
    long offset = rewrite();
    BaseInfo base = fixture.log.bases().getFirst();
    int announced = Objects.requireNonNull(fixture.log.checks().checksumOf(base));
    fixture.log.checks().openAnnounced(base, announced).close();

    BaseDraft draft = fixture.log.drafts().newBase(offset, BASE_BYTES);
    draft.write(ByteBuffer.allocate(BASE_BYTES).put(0, (byte) 1));
    draft.adopt();

    assertThatThrownBy(() -> fixture.log.checks().openAnnounced(base, announced))
        .hasMessageContaining("replaced");
  }

  @Test
  void aSnapshotReservationSurvivesAPowerFailure() throws IOException {
    long claimed = rewriteAndClaim();
    rewrite();
    rewrite();

    SegmentedLog log =
        LogFixture.open(
            fixture.store.afterPowerCut(new SplittableRandom(1)),
            new MemoryLedger(fixture.ledger.records()),
            OPTIONS);

    assertThat(offsets(log)).hasSize(3).contains(claimed);
    assertThat(log.retention().baseClaims().all())
        .containsExactly(new BaseClaim(-1, Claim.connectedAt(claimed)));
  }

  @Test
  void aSnapshotReservedForAReplicaIsDeletedWhenTheDiskFillsUp() throws IOException {
    long claimed = rewriteAndClaim();
    // Leave room for two snapshots and a few commands, but not for a third snapshot.
    fixture.store.setCapacity(fixture.store.used() + 3 * BASE_BYTES / 2);

    for (int i = 0; i < 5; i++) {
      rewrite();
    }

    assertThat(offsets(fixture.log)).doesNotContain(claimed);
  }

  @Test
  void snapshotsThatNoReplicaNeedsAreDeletedFirstOnAFullDisk() throws IOException {
    long claimed = rewriteAndClaim();
    rewrite();
    long newest = rewrite();
    fixture.store.setCapacity(fixture.store.used() + 3 * BASE_BYTES / 2);

    fixture.log.retention().retire();

    assertThat(offsets(fixture.log)).containsExactly(newest, claimed);
  }

  @Test
  void aClaimShouldBeDurableBeforeTheNextRewrite() throws IOException {
    long claimed = rewriteAndClaim();
    fixture.log.retention().retire();

    for (long seed = 0; seed < 20; seed++) {
      assertThat(BaseClaims.markedIn(fixture.store.afterPowerCut(new SplittableRandom(seed))))
          .map(BaseClaim::offset)
          .containsExactly(claimed);
    }
  }
}
