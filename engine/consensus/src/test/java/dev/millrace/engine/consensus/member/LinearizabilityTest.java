package dev.millrace.engine.consensus.member;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Tests the linearizability checker itself, using histories with known results. */
class LinearizabilityTest {
  private static final long NEVER = Long.MAX_VALUE;

  private static Operation write(long from, long to, String value) {
    return new Operation(from, to, value, null);
  }

  private static Operation read(long from, long to, @Nullable String value) {
    return new Operation(from, to, null, value);
  }

  @Test
  void shouldAcceptLinearizableHistories() {
    assertThat(Linearizability.holds(List.of())).isTrue();
    assertThat(Linearizability.holds(List.of(read(1, 2, null), write(3, 4, "a"), read(5, 6, "a"))))
        .isTrue();
    assertThat(Linearizability.holds(List.of(write(1, 9, "a"), read(2, 3, null), read(4, 5, "a"))))
        .isTrue();
    assertThat(
            Linearizability.holds(List.of(write(1, 9, "a"), write(1, 9, "b"), read(10, 11, "a"))))
        .isTrue();
  }

  @Test
  void shouldAgreeWithASearchOfAllOrders() {
    SplittableRandom random = new SplittableRandom(1);
    for (int run = 0; run < 20_000; run++) {
      List<Operation> history = new ArrayList<>();
      for (int i = 0; i < 7; i++) {
        long from = random.nextInt(12);
        long to = from + random.nextInt(1, 9);
        int seen = random.nextInt(4);
        history.add(
            i < 3 ? write(from, to, "v" + i) : read(from, to, seen < 3 ? "v" + seen : null));
      }
      assertThat(Linearizability.holds(history))
          .as(history::toString)
          .isEqualTo(search(history, null));
    }
  }

  private static boolean search(List<Operation> left, @Nullable String value) {
    for (Operation next : left) {
      List<Operation> rest = new ArrayList<>(left);
      rest.remove(next);
      if (rest.stream().allMatch(other -> other.returned() > next.invoked())
          && (next.written() != null
              ? search(rest, next.written())
              : Objects.equals(next.read(), value) && search(rest, value))) {
        return true;
      }
    }
    return left.isEmpty();
  }

  @Test
  void shouldAllowAnUnacknowledgedWriteToApplyLateOrNever() {
    Operation lost = write(1, NEVER, "a");
    assertThat(Linearizability.holds(List.of(lost, read(2, 3, null), read(4, 5, "a")))).isTrue();
    assertThat(Linearizability.holds(List.of(lost, read(2, 3, null), read(4, 5, null)))).isTrue();
  }

  @Test
  void shouldDetectLostWritesStaleReadsAndNonMonotonicReads() {
    assertThat(Linearizability.holds(List.of(write(1, 2, "a"), read(3, 4, null)))).isFalse();
    assertThat(Linearizability.holds(List.of(write(1, 2, "a"), write(3, 4, "b"), read(5, 6, "a"))))
        .isFalse();
    assertThat(
            Linearizability.holds(List.of(write(1, NEVER, "a"), read(2, 3, "a"), read(4, 5, null))))
        .isFalse();
    assertThat(Linearizability.holds(List.of(read(1, 2, "a"), write(3, 4, "a")))).isFalse();
  }

  /**
   * Generates random linearizable histories, which the checker must accept. Then adds a read of a
   * value that was never written, after which the checker must reject the history.
   */
  @Test
  void shouldClassifyRandomHistoriesCorrectly() {
    for (int seed = 0; seed < 200; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      List<Operation> history = new ArrayList<>();
      String value = null;
      long time = 0;
      for (int i = 0; i < 60; i++) {
        time += 10;
        long invoked = Math.max(0, time - random.nextInt(40));
        long returned = random.nextInt(12) == 0 ? NEVER : time + 1 + random.nextInt(40);
        if (random.nextBoolean()) {
          value = "v" + i;
          history.add(write(invoked, returned, value));
        } else {
          history.add(read(invoked, returned, value));
        }
      }
      time += 100;
      assertThat(Linearizability.holds(history)).as("seed %d", seed).isTrue();
      history.add(read(time, time + 1, "never written"));
      assertThat(Linearizability.holds(history)).as("seed %d", seed).isFalse();
    }
  }
}
