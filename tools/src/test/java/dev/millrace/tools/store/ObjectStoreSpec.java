package dev.millrace.tools.store;

import static dev.millrace.tools.store.StoreException.Kind.CONDITION_FAILED;
import static dev.millrace.tools.store.StoreException.Kind.MISSING;
import static dev.millrace.tools.store.Stores.bytes;
import static dev.millrace.tools.store.Stores.failure;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.tools.store.ObjectStore.Condition;
import dev.millrace.tools.store.ObjectStore.Content;
import dev.millrace.tools.store.ObjectStore.Entry;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Contract tests for all {@link ObjectStore} implementations. */
abstract class ObjectStoreSpec {
  /** The store under test, which is empty at the start of each test. */
  abstract ObjectStore store();

  /** An object count that exceeds one listing page. */
  int manyObjects() {
    return 45;
  }

  @Test
  void shouldRoundTripObjectsOfAnySizeAndName() throws StoreException {
    SplittableRandom random = new SplittableRandom(1);
    for (int size : new int[] {0, 1, 8 << 20}) {
      byte[] bytes = new byte[size];
      random.nextBytes(bytes);
      String name = "shard 1/größe+%20=" + size;
      String version = store().put(name, bytes, Condition.NONE);

      Content content = store().get(name);
      assertThat(content.bytes()).isEqualTo(bytes);
      assertThat(content.version()).isEqualTo(version);
      assertThat(store().list(name)).extracting(Entry::name).containsExactly(name);
    }
  }

  @Test
  void shouldClampRangeReadsToTheObjectSize() throws StoreException {
    String version = store().put("a", bytes("0123456789"), Condition.NONE);

    assertThat(store().get("a", 2, 3).bytes()).asString().isEqualTo("234");
    assertThat(store().get("a", 8, 5).bytes()).asString().isEqualTo("89");
    assertThat(store().get("a", 10, 5).bytes()).isEmpty();
    assertThat(store().get("a", 2, 3).version()).isEqualTo(version);
    assertThat(store().get("a", 11, 3).version()).isEqualTo(version);
  }

  @Test
  void aMissingObjectCanBeDeletedButNotRead() throws StoreException {
    store().put("a", bytes("1"), Condition.NONE);
    store().delete("a");
    store().delete("a");

    assertThat(failure(MISSING, () -> store().get("a"))).startsWith(store().addressOf("a"));
    failure(MISSING, () -> store().get("a", 0, 1));
    assertThat(store().list("")).isEmpty();
  }

  @Test
  void aWriteShouldTakeEffectOnlyIfItsConditionHolds() throws StoreException {
    Condition first = new Condition.Version(store().put("a", bytes("1"), Condition.ABSENT));
    failure(CONDITION_FAILED, () -> store().put("a", bytes("2"), Condition.ABSENT));
    store().put("a", bytes("3"), first);
    failure(CONDITION_FAILED, () -> store().put("a", bytes("4"), first));
    failure(CONDITION_FAILED, () -> store().put("b", bytes("5"), first));

    assertThat(store().get("a").bytes()).asString().isEqualTo("3");
    failure(MISSING, () -> store().get("b"));
  }

  @Test
  void exactlyOneOfSeveralRacingWritersShouldWin() throws Exception {
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      Condition condition = Condition.ABSENT;
      for (int round = 0; round < 4; round++) {
        List<Callable<String>> writers = new ArrayList<>();
        for (int writer = 0; writer < 6; writer++) {
          byte[] bytes = bytes(round + " " + writer);
          Condition shared = condition;
          writers.add(() -> store().put("a", bytes, shared));
        }
        List<Future<String>> winners =
            threads.invokeAll(writers).stream()
                .filter(result -> result.state() == Future.State.SUCCESS)
                .toList();

        assertThat(winners).hasSize(1);
        assertThat(store().get("a").version()).isEqualTo(winners.getFirst().get());
        condition = new Condition.Version(winners.getFirst().get());
      }
    }
  }

  @Test
  void aListingShouldBeCompleteAndSorted() throws StoreException {
    List<String> names =
        IntStream.range(0, manyObjects())
            .mapToObj(i -> "tail" + (i % 3 == 0 ? "/" : "-") + i)
            .toList();
    for (String name : names) {
      store().put(name, bytes(name), Condition.NONE);
    }
    store().put("other", bytes("1"), Condition.NONE);

    List<Entry> entries = store().list("tail");
    assertThat(entries)
        .extracting(Entry::name)
        .isSorted()
        .containsExactlyInAnyOrderElementsOf(names);
    assertThat(entries).allMatch(entry -> entry.sizeBytes() == entry.name().length());
    assertThat(entries.getFirst().modified()).isAfter(Instant.now().minus(Duration.ofHours(1)));
    assertThat(store().list("")).hasSize(names.size() + 1);
  }

  @Test
  void theConditionalWriteCheckShouldLeaveNoObjects() throws StoreException {
    ConditionProbe.require(store());

    assertThat(store().list("")).isEmpty();
  }
}
