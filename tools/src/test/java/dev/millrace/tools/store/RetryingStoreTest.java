package dev.millrace.tools.store;

import static dev.millrace.tools.store.StoreException.Kind.CONDITION_FAILED;
import static dev.millrace.tools.store.StoreException.Kind.PERMANENT;
import static dev.millrace.tools.store.StoreException.Kind.UNAVAILABLE;
import static dev.millrace.tools.store.Stores.bytes;
import static dev.millrace.tools.store.Stores.failure;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.tools.store.MemoryStore.Hook;
import dev.millrace.tools.store.ObjectStore.Condition;
import dev.millrace.tools.store.RequestCounts.Operation;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RetryingStoreTest {
  private final MemoryStore memory = new MemoryStore();
  private final RequestCounts counts = new RequestCounts();
  private final ObjectStore store =
      new RetryingStore(memory, Duration.ofHours(1), new StoreBandwidth(Long.MAX_VALUE), counts);

  @Test
  void aTransientFailureShouldBeRetriedAndCounted() throws StoreException {
    memory.before(failing(2));
    store.put("a", bytes("1"), Condition.NONE);

    assertThat(memory.get("a").bytes()).asString().isEqualTo("1");
    assertThat(counts.sent(Operation.PUT)).isEqualTo(3);
    assertThat(counts.failed(Operation.PUT)).isEqualTo(2);
  }

  @Test
  void aPermanentFailureShouldNotBeRetried() {
    memory.before((_, name) -> {
      throw new StoreException(PERMANENT, name);
    });

    failure(PERMANENT, () -> store.delete("a"));
    assertThat(counts.sent(Operation.DELETE)).isOne();
  }

  @Test
  void retriesShouldStopAtTheDeadline() {
    memory.before(failing(Integer.MAX_VALUE));

    failure(UNAVAILABLE, () -> new RetryingStore(memory, Duration.ofMillis(10)).list(""));
  }

  @Test
  void shouldTryAgainEvenIfASingleTimeoutUsesUpTheRetryPeriod() {
    Duration retryPeriod = Duration.ofSeconds(1);
    memory.before((_, name) -> {
      if (counts.sent(Operation.LIST) > 1) {
        await().pollDelay(retryPeriod).until(() -> true);
      }
      throw MemoryStore.unavailable(name);
    });
    ObjectStore hanging =
        new RetryingStore(memory, retryPeriod, new StoreBandwidth(Long.MAX_VALUE), counts);
    failure(UNAVAILABLE, () -> hanging.list(""));
    assertThat(counts.sent(Operation.LIST)).as("a quick failure and two timeouts").isEqualTo(3);
  }

  @Test
  void anInterruptShouldEndTheRetries() {
    memory.before(failing(Integer.MAX_VALUE));
    Thread.currentThread().interrupt();

    failure(UNAVAILABLE, () -> store.list(""));
    assertThat(Thread.interrupted()).isTrue();
  }

  @Test
  void aConditionalWriteWhoseReplyWasLostShouldSucceed() throws StoreException {
    memory.after(failing(1));
    String first = store.put("a", bytes("1"), Condition.ABSENT);
    memory.after(failing(1));
    String second = store.put("a", bytes("2"), new Condition.Version(first));

    assertThat(memory.get("a").version()).isEqualTo(second);
    assertThat(counts.failed(Operation.PUT)).isEqualTo(2);
  }

  @Test
  void shouldDetectAConflictAfterALostReply() {
    memory.after((call, name) -> {
      if (call == MemoryStore.Call.PUT) {
        memory.client().put(name, bytes("other"), Condition.NONE);
        throw MemoryStore.unavailable(name);
      }
    });

    failure(CONDITION_FAILED, () -> store.put("a", bytes("mine"), Condition.ABSENT));
  }

  @Test
  void shouldDetectAConflictDespiteDroppedConnections() throws StoreException {
    memory.put("a", bytes("other"), Condition.NONE);
    memory.before((call, name) -> {
      if (call == MemoryStore.Call.PUT) {
        throw MemoryStore.unavailable(name);
      }
    });

    failure(CONDITION_FAILED, () -> store.put("a", bytes("mine"), Condition.ABSENT));
    failure(CONDITION_FAILED, () -> store.put("a", bytes("mine"), new Condition.Version("old")));
  }

  @Test
  void shouldUseCappedExponentialBackoffWithJitter() {
    assertThat(RetryingStore.backoff(0).toMillis()).isBetween(50L, 100L);
    assertThat(RetryingStore.backoff(3).toMillis()).isBetween(400L, 800L);
    assertThat(Stream.generate(() -> RetryingStore.backoff(100).toMillis()).limit(50).distinct())
        .hasSizeGreaterThan(1)
        .allMatch(millis -> millis >= 2_500 && millis <= 5_000);
  }

  @Test
  void theRateLimitShouldDelayOnlyLargeTransfers() {
    StoreBandwidth limit = new StoreBandwidth(1_000_000);
    long start = -5_000_000_000L;

    assertThat(limit.reserve(2_000_000, start)).isZero();
    assertThat(limit.reserve(1_000, start)).isZero();
    assertThat(limit.reserve(1_000_000, start + 1_000_000_000)).hasMillis(1_001);
    long later = start + Duration.ofHours(1).toNanos();
    assertThat(limit.reserve(1_000_000, later)).isZero();
    assertThat(limit.reserve(1_000_000, later)).hasSeconds(1);
  }

  @Test
  void shouldRejectAStoreWithoutConditionalWrites() throws StoreException {
    memory.ignoringConditions();

    assertThat(failure(PERMANENT, () -> ConditionProbe.require(store)))
        .contains("ignores If-None-Match", "--single-writer");
    assertThat(memory.list("")).isEmpty();
  }

  @Test
  void shouldRejectAStoreThatIgnoresIfMatch() {
    memory.after((call, _) -> {
      if (call == MemoryStore.Call.GET) {
        memory.ignoringConditions();
      }
    });

    assertThat(failure(PERMANENT, () -> ConditionProbe.require(store)))
        .contains("ignores If-Match");
  }

  private static Hook failing(int times) {
    AtomicInteger left = new AtomicInteger(times);
    return (_, name) -> {
      if (left.getAndDecrement() > 0) {
        throw MemoryStore.unavailable(name);
      }
    };
  }
}
