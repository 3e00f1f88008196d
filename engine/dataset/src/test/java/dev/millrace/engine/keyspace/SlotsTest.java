package dev.millrace.engine.keyspace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.memory.SlotHashing;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the per-slot keyspace operations of a cluster node. */
@Tag("slow")
class SlotsTest {
  private final KeyspaceFixture fixture = new KeyspaceFixture(2, 17, Form.BY_SLOTS);
  private final Slots slots = fixture.keyspace.slots();

  @AfterEach
  void closeWithoutLeaks() {
    fixture.close();
  }

  private int slotOf(String key) {
    return SlotHashing.slotOf(fixture.hash(key));
  }

  /** Adds keys that share the given hash tag. */
  private Set<String> fill(String tag, int count) {
    Set<String> names = new HashSet<>();
    for (int i = 0; i < count; i++) {
      String name = "{" + tag + "}" + i;
      fixture.set(0, name, "v", i % 3 == 0 ? fixture.clock.millis + 1000 : Database.NO_EXPIRY);
      names.add(name);
    }
    return names;
  }

  private List<String> keysIn(int slot, long wanted) {
    List<String> names = new ArrayList<>();
    slots.forEachUpTo(slot, wanted, entry -> names.add(KeyspaceFixture.key(entry)));
    return names;
  }

  @Test
  void keysOwnedByAnotherShardShouldNotBeScannedExpiredOrEvicted() {
    Set<String> ours = fill("a", 30);
    fill("b", 300);
    BitSet copies = new BitSet();
    slots.copies(copies);
    copies.set(slotOf("{b}"));

    Set<String> shown = new HashSet<>();
    long cursor = 0;
    do {
      cursor =
          fixture.db(0).iteration().scan(cursor, entry -> shown.add(KeyspaceFixture.key(entry)));
    } while (cursor != 0);
    assertThat(shown).isEqualTo(ours);
    assertThat(fixture.keyspace.visibleSize(fixture.db(0))).isEqualTo(30);

    fixture.clock.millis += 2000;
    fixture.keyspace.evictionPolicy(EvictionPolicy.ALLKEYS_LRU);
    for (int i = 0; i < 100; i++) {
      fixture.keyspace.expireSlice(1_000_000);
      fixture.keyspace.evictOne();
    }
    assertThat(slots.keys(slotOf("{a}"))).isZero();
    assertThat(slots.keys(slotOf("{b}"))).isEqualTo(300);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void shouldCountKeysPerSlotUnderRandomOperations(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    Set<String> model = new HashSet<>();
    for (int step = 0; step < 20_000; step++) {
      String key = "{" + random.nextInt(50) + "}" + random.nextInt(100);
      String other = "{" + random.nextInt(50) + "}" + random.nextInt(100);
      switch (random.nextInt(6)) {
        case 0 -> {
          assertThat(fixture.delete(0, key)).isEqualTo(model.remove(key));
        }
        case 1 -> {
          if (model.contains(key) && model.add(other)) {
            fixture.rename(0, key, 0, other);
            model.remove(key);
          }
        }
        case 2 -> {
          if (random.nextInt(2_000) == 0) {
            fixture.db(0).flush(random.nextBoolean());
            model.clear();
          }
        }
        default -> {
          fixture.set(0, key, "v".repeat(random.nextInt(40)));
          model.add(key);
        }
      }
    }
    Map<Integer, Long> expected = new HashMap<>();
    model.forEach(key -> expected.merge(slotOf(key), 1L, Long::sum));
    Map<Integer, Long> actual = new HashMap<>();
    for (int slot = 0; slot < SlotHashing.SLOTS; slot++) {
      if (slots.keys(slot) > 0) {
        actual.put(slot, slots.keys(slot));
      }
    }
    assertThat(actual).isEqualTo(expected);
    assertThat(slots.keys()).isEqualTo(model.size());
  }

  @Test
  void shouldListUpToTheRequestedNumberOfKeysInASlot() {
    Set<String> names = fill("one", 500);
    fill("other", 500);
    int slot = slotOf("one");
    assertThat(keysIn(slot, 0)).isEmpty();
    assertThat(keysIn(slot, 7)).hasSize(7).doesNotHaveDuplicates().isSubsetOf(names);
    assertThat(keysIn(slot, Long.MAX_VALUE)).containsExactlyInAnyOrderElementsOf(names);
    assertThat(keysIn(slotOf("neither"), 10)).isEmpty();
  }

  /** Finds a hash tag that maps to the slot. */
  private String tagOf(int slot) {
    int tag = 0;
    while (slotOf("t" + tag) != slot) {
      tag++;
    }
    return "t" + tag;
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 7_000, SlotHashing.SLOTS - 1})
  void shouldScanASingleSlotDuringWrites(int slot) {
    String tag = tagOf(slot);
    Set<String> stable = fill(tag, 300);
    fill(tagOf((slot + 1) % SlotHashing.SLOTS), 300);
    Set<String> seen = new HashSet<>();
    long cursor = 0;
    int step = 0;
    do {
      cursor = slots.scan(slot, cursor, entry -> seen.add(KeyspaceFixture.key(entry)));
      for (int i = 0; i < 50; i++) {
        String temporary = "{" + tag + "}passing" + (step * 50 + i) % 2_000;
        if (step / 40 % 2 == 0) {
          fixture.set(0, temporary, "v");
        } else {
          fixture.delete(0, temporary);
        }
      }
      step++;
    } while (cursor != 0);
    assertThat(seen).containsAll(stable).allMatch(name -> slotOf(name) == slot);
  }

  @Test
  void shouldAllowLookupsInOtherSlotsDuringAScan() {
    Set<String> seen = new HashSet<>();
    List<String> names = new ArrayList<>();
    // Vary the sizes, so that the scan meets slot tables at every stage of growth.
    for (int i = 0; i < 60; i++) {
      names.addAll(fill("tag" + i, 1 + i * 3));
    }
    SplittableRandom random = new SplittableRandom(9);
    long cursor = 0;
    do {
      cursor =
          fixture
              .db(0)
              .iteration()
              .scan(
                  cursor,
                  entry -> {
                    seen.add(KeyspaceFixture.key(entry));
                    String other = names.get(random.nextInt(names.size()));
                    assertThat(fixture.exists(0, other)).isTrue();
                  });
    } while (cursor != 0);
    assertThat(seen).containsExactlyInAnyOrderElementsOf(names);
  }

  @Test
  void shouldFinishScanningAnEmptySlotImmediately() {
    fill("one", 10);
    assertThat(slots.scan(slotOf("other"), 0, entry -> assertThat(entry).isZero())).isZero();
  }

  @Test
  void shouldPickRandomKeysUniformlyRegardlessOfSlotSize() {
    Map<String, Integer> draws = new HashMap<>();
    fill("crowded", 100).forEach(name -> draws.put(name, 0));
    for (int i = 0; i < 100; i++) {
      fixture.set(0, "alone" + i, "v");
      draws.put("alone" + i, 0);
    }
    for (int i = 0; i < 200 * 200; i++) {
      draws.merge(KeyspaceFixture.key(fixture.db(0).iteration().randomKey()), 1, Integer::sum);
    }
    // Each key should be picked 200 times. Allow five standard deviations.
    assertThat(draws.values()).allMatch(times -> times > 130 && times < 270);
  }

  @Test
  void shouldTakeNoMemoryForSlotsWithoutKeys() {
    long empty = fixture.keyspace.tableBytes();
    fill("one", 7);
    assertThat(fixture.keyspace.tableBytes() - empty).isLessThan(300);
  }

  @Test
  void shouldRejectSwappingDatabases() {
    assertThatThrownBy(() -> fixture.keyspace.swap(0, 1)).isInstanceOf(IllegalStateException.class);
  }

  @Test
  void slotOperationsShouldThrowOutsideClusterMode() {
    try (KeyspaceFixture whole = new KeyspaceFixture(1, 1)) {
      assertThatThrownBy(whole.keyspace::slots).isInstanceOf(IllegalStateException.class);
    }
  }
}
