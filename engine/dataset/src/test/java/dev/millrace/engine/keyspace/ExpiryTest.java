package dev.millrace.engine.keyspace;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests key expiry in each expiry mode. */
@ParameterizedClass
@EnumSource(Form.class)
class ExpiryTest {
  private final KeyspaceFixture fixture;

  ExpiryTest(Form form) {
    fixture = new KeyspaceFixture(2, 1, form);
  }

  @AfterEach
  void closeWithoutLeaks() {
    fixture.close();
  }

  /** The keys returned by a full scan of database 0. */
  private List<String> scanned() {
    List<String> keys = new ArrayList<>();
    long cursor = 0;
    do {
      cursor =
          fixture.db(0).iteration().scan(cursor, entry -> keys.add(KeyspaceFixture.key(entry)));
    } while (cursor != 0);
    return keys;
  }

  @Test
  void aScanOfManyStepsShouldCountOnlyLiveKeysAndExpireEachOtherKeyOnce() {
    SplittableRandom random = new SplittableRandom(1);
    for (int round = 0; round < 40; round++) {
      Set<String> live = new HashSet<>();
      int percentLive = random.nextInt(round % 2 == 0 ? 10 : 100);
      for (int i = 0; i < 500; i++) {
        boolean isLive = random.nextInt(100) < percentLive;
        fixture.set(0, "k" + i, "v", isLive ? Database.NO_EXPIRY : fixture.clock.millis);
        if (isLive) {
          live.add("k" + i);
        }
      }
      fixture.clock.millis++;
      fixture.expired.clear();
      List<String> keys = new ArrayList<>();
      long cursor = 0;
      do {
        int before = keys.size();
        int wanted = random.nextInt(1, 100);
        cursor =
            fixture
                .db(0)
                .iteration()
                .scan(cursor, wanted, Long.MAX_VALUE, each -> keys.add(KeyspaceFixture.key(each)));
        assertThat(keys.size() - before).isBetween(cursor == 0 ? 0 : wanted, wanted + 30);
      } while (cursor != 0);

      assertThat(new HashSet<>(keys)).isEqualTo(live);
      assertThat(fixture.expired).doesNotHaveDuplicates().hasSize(500 - live.size());
    }
  }

  @Test
  void shouldExpireOneMillisecondAfterTheExpiryTime() {
    long at = fixture.clock.millis + 100;
    fixture.set(0, "k", "v", at);
    fixture.clock.millis = at;
    assertThat(fixture.get(0, "k")).isEqualTo("v");
    assertThat(fixture.expired).isEmpty();
    fixture.clock.millis = at + 1;
    assertThat(fixture.get(0, "k")).isNull();
    assertThat(fixture.expired).containsExactly("0:k");
    assertThat(fixture.db(0).size()).isZero();
    assertThat(fixture.db(0).expiring()).isZero();
    assertThat(fixture.keyspace.statistics().expiredKeys()).isEqualTo(1);
  }

  @Test
  void onlyReadsShouldCountAsHitsOrMisses() {
    fixture.set(0, "k", "v", fixture.clock.millis);
    fixture.get(0, "k");
    fixture.peek(0, "k");
    fixture.get(0, "absent");
    fixture.findForWrite(0, "k");
    fixture.findForWrite(0, "absent");
    fixture.clock.millis++;
    fixture.get(0, "k");
    assertThat(fixture.keyspace.statistics().hits()).isEqualTo(2);
    assertThat(fixture.keyspace.statistics().misses()).isEqualTo(2);
  }

  @Test
  void overwritingOrDeletingAnExpiredKeyShouldFireAnExpiredEvent() {
    fixture.set(0, "replaced", "old", fixture.clock.millis);
    fixture.set(0, "deleted", "old", fixture.clock.millis);
    fixture.set(0, "kept", "old", fixture.clock.millis);
    fixture.clock.millis++;
    fixture.set(0, "replaced", "new");
    assertThat(fixture.delete(0, "deleted")).isFalse();
    long kept = fixture.set(0, "kept", "new", Database.KEEP_EXPIRY);
    assertThat(Entry.hasExpiry(kept)).as("an expired entry's expiry is not kept").isFalse();
    assertThat(fixture.expired).containsExactly("0:replaced", "0:deleted", "0:kept");
  }

  @Test
  void aReplicaShouldHideButKeepExpiredKeys() {
    fixture.set(0, "k", "v", fixture.clock.millis);
    fixture.clock.millis++;
    fixture.keyspace.expiryMode(ExpiryMode.HIDE);
    assertThat(fixture.get(0, "k")).isNull();
    assertThat(fixture.exists(0, "k")).isFalse();
    assertThat(fixture.db(0).size()).isEqualTo(1);
    assertThat(fixture.keyspace.expireSlice(KeyspaceFixture.AMPLE_NANOS)).isZero();
    assertThat(scanned()).isEmpty();
    assertThat(fixture.expired).isEmpty();
    assertThat(KeyspaceFixture.key(fixture.db(0).iteration().randomKey()))
        .as("where all are volatile, Redis names an expired key rather than none")
        .isEqualTo("k");
    fixture.keyspace.expiryMode(ExpiryMode.IGNORE);
    assertThat(fixture.get(0, "k")).isEqualTo("v");
    assertThat(fixture.delete(0, "k")).isTrue();
    assertThat(fixture.expired).isEmpty();
  }

  @Test
  void setWithKeepttlOnAReplicaShouldDiscardATtlThatHasPassed() {
    fixture.set(0, "k", "v", fixture.clock.millis);
    fixture.clock.millis++;
    fixture.keyspace.expiryMode(ExpiryMode.HIDE);
    fixture.set(0, "k", "w", Database.KEEP_EXPIRY);
    assertThat(fixture.get(0, "k")).isEqualTo("w");
  }

  @Test
  void aReplicaShouldExpireOnlyKeysWhoseTtlWasSetLocally() {
    long at = fixture.clock.millis;
    fixture.set(0, "masters", "v", at);
    fixture.set(0, "later", "v");
    fixture.keyspace.expiryMode(ExpiryMode.HIDE);
    fixture.set(0, "own", "v", at);
    fixture.set(0, "own and grown", "v", at);
    fixture.set(0, "own and grown", "v".repeat(1000), Database.KEEP_EXPIRY);
    fixture.set(0, "own and persisted", "v", at);
    fixture.set(0, "own and persisted", "v");
    fixture.set(1, "own elsewhere", "v", at);
    fixture.set(1, "own and deleted", "v", at);
    fixture.delete(1, "own and deleted");
    fixture.db(0).expiry().set(fixture.peek(0, "later"), fixture.hash("later"), at);
    assertThat(fixture.keyspace.locallyExpiring()).isEqualTo(4);
    fixture.clock.millis++;
    assertThat(fixture.keyspace.expireSlice(KeyspaceFixture.AMPLE_NANOS)).isEqualTo(4);
    assertThat(fixture.expired)
        .containsExactlyInAnyOrder("0:own", "0:own and grown", "1:own elsewhere", "0:later");
    assertThat(fixture.keyspace.locallyExpiring()).isZero();
    assertThat(fixture.db(0).size()).as("the master's, and the one without expiry").isEqualTo(2);
    fixture.checkTables("after a replica's own expiry");
  }

  @Test
  void shouldActivelyExpireKeysThatAreNeverAccessed() {
    for (int i = 0; i < 1000; i++) {
      fixture.set(i % 2, "k" + i, "v", fixture.clock.millis + (i < 900 ? 0 : 1000));
    }
    fixture.clock.millis++;
    while (fixture.db(0).size() + fixture.db(1).size() > 105) {
      fixture.keyspace.expireSlice(KeyspaceFixture.AMPLE_NANOS);
    }
    assertThat(fixture.expired.size()).isGreaterThanOrEqualTo(895).isLessThanOrEqualTo(900);
    assertThat(fixture.db(0).averageTtlMillis()).isEqualTo(999);
    fixture.checkTables("after expiry");
  }

  @Test
  void activeExpiryShouldKeepItsPlaceWhileTheTableShrinks() {
    for (int i = 0; i < 10_000; i++) {
      fixture.set(0, "k" + i, "v", fixture.clock.millis + (i % 10 == 0 ? 1000 : 0));
    }
    fixture.clock.millis++;

    fixture.keyspace.expireSlice(KeyspaceFixture.AMPLE_NANOS);

    assertThat(fixture.db(0).size()).isBetween(1000L, 1100L);
  }

  @Test
  void activeExpiryShouldStopAtTheTimeLimit() {
    for (int i = 0; i < 2000; i++) {
      fixture.set(0, "k" + i, "v", fixture.clock.millis);
    }
    fixture.clock.millis++;
    fixture.clock.nanosPerRead = 1000;
    int first = fixture.keyspace.expireSlice(1000);
    assertThat(first).as("one loop's worth").isBetween(20, 20 + 40);
    assertThat(fixture.keyspace.statistics().expireTimeCapReached()).isEqualTo(1);
    int second = fixture.keyspace.expireSlice(10_000);
    assertThat(second).isBetween(150, 600);
    assertThat(fixture.db(0).size()).isEqualTo(2000 - first - second);
  }

  @Test
  void activeExpiryShouldAskForMoreTimeWhileManyKeysHaveExpired() {
    fixture.clock.nanosPerRead = 10_000;
    for (int i = 0; i < 6_000; i++) {
      fixture.set(i % 2, "k" + i, "v", fixture.clock.millis);
    }
    fixture.clock.millis++;
    assertThat(fixture.keyspace.expirySharePercent()).isEqualTo(25);
    fixture.keyspace.activeExpireEffort(5);
    assertThat(fixture.keyspace.expirySharePercent()).isEqualTo(33);
    do {
      fixture.keyspace.expireSlice(100_000);
    } while (fixture.keyspace.isExpiryBehind());
    assertThat(fixture.keyspace.expirySharePercent()).isEqualTo(66);
    assertThat(fixture.expired).hasSizeGreaterThan(5_900);
  }

  @Test
  void shouldResetTheAverageTtlWhenNoKeyHasATtl() {
    fixture.set(0, "k", "v", fixture.clock.millis + 1000);
    fixture.keyspace.expireSlice(KeyspaceFixture.AMPLE_NANOS);
    assertThat(fixture.db(0).averageTtlMillis()).isEqualTo(1000);
    fixture.delete(0, "k");
    assertThat(fixture.db(0).averageTtlMillis()).isZero();
    fixture.keyspace.expireSlice(KeyspaceFixture.AMPLE_NANOS);
    fixture.set(0, "k", "v", fixture.clock.millis + 10);
    fixture.keyspace.expireSlice(KeyspaceFixture.AMPLE_NANOS);
    assertThat(fixture.db(0).averageTtlMillis()).as("nothing of the old average").isEqualTo(10);
  }

  @Test
  void activeExpiryShouldStopEarlyWhenFewKeysHaveExpired() {
    for (int i = 0; i < 2000; i++) {
      fixture.set(0, "k" + i, "v", fixture.clock.millis + 10_000);
    }
    fixture.clock.nanosPerRead = 1;
    fixture.keyspace.expireSlice(KeyspaceFixture.AMPLE_NANOS);
    assertThat(fixture.clock.nanos()).as("looks at the clock").isLessThan(10);
    assertThat(fixture.keyspace.statistics().expireTimeCapReached()).isZero();
  }

  @ParameterizedTest
  @EnumSource(names = {"DELETE", "HIDE"})
  void randomKeyShouldFindTheOnlyLiveKeyAmongManyExpiredOnes(ExpiryMode mode) {
    fixture.set(0, "live", "v");
    for (int i = 0; i < 20_000; i++) {
      fixture.set(0, "gone" + i, "v", fixture.clock.millis);
    }
    fixture.clock.millis++;
    fixture.keyspace.expiryMode(mode);
    for (int i = 0; i < 5; i++) {
      long entry = fixture.db(0).iteration().randomKey();
      assertThat(entry).isNotZero();
      assertThat(KeyspaceFixture.key(entry)).isEqualTo("live");
    }
  }

  @Test
  void shouldNotReturnExpiredKeysFromScanOrRandomKey() {
    // Also add keys without a TTL, so that the hash table does not shrink when the others expire. A
    // scan of a shrinking table could return duplicates.
    List<String> persistent = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      fixture.set(0, "gone" + i, "v", fixture.clock.millis);
      fixture.set(0, "there" + i, "v");
      persistent.add("there" + i);
    }
    fixture.clock.millis++;
    assertThat(KeyspaceFixture.key(fixture.db(0).iteration().randomKey())).isIn(persistent);
    assertThat(scanned()).containsExactlyInAnyOrderElementsOf(persistent);
    assertThat(fixture.db(0).size()).as("what the scan met was deleted").isEqualTo(50);
    assertThat(fixture.expired).hasSize(50);
  }

  @Test
  void shouldKeepKeyAndValueWhenATtlIsSetAndRemoved() {
    for (int length = 0; length < 300; length++) {
      String key = "k".repeat(length);
      long entry = fixture.set(0, key, "value of " + length);
      long hash = fixture.hash(key);
      entry = fixture.db(0).expiry().set(entry, hash, fixture.clock.millis + length);
      assertThat(KeyspaceFixture.key(entry)).isEqualTo(key);
      assertThat(KeyspaceFixture.string(entry)).isEqualTo("value of " + length);
      assertThat(fixture.db(0).expiry().at(entry)).isEqualTo(fixture.clock.millis + length);
      assertThat(fixture.db(0).expiry().persist(entry, hash)).isTrue();
      assertThat(fixture.db(0).expiry().persist(entry, hash)).isFalse();
      assertThat(KeyspaceFixture.key(entry)).isEqualTo(key);
      assertThat(KeyspaceFixture.string(entry)).isEqualTo("value of " + length);
    }
    assertThat(fixture.db(0).expiring()).isZero();
  }
}
