package dev.millrace.engine.bloom;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the estimates of top-k lists and t-digests with exact answers. */
@Tag("slow")
class AccuracyTest {
  private final SplittableRandom random = new SplittableRandom(3);
  private final Store store = new Store();

  @AfterEach
  void close() {
    store.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 5})
  void aTopKListShouldFindTheHeavyHittersWithoutOvercounting(int increment) {
    store.run("TOPK.RESERVE k 10 200 5 0.9");
    long[] exact = new long[5000];
    for (int i = 0; i < 10_000; i++) {
      int item = (int) Math.pow(exact.length, random.nextDouble());
      exact[item] += increment;
      store.runner.wire("TOPK.INCRBY", "k", item, increment);
    }
    assertThat(store.run("TOPK.LIST k")).startsWith("1 2 3 4 ");
    for (int item = 1; item <= 8; item++) {
      assertThat(Long.parseLong(store.run("TOPK.COUNT k " + item).substring(1)))
          .isBetween(exact[item] * 95 / 100, exact[item]);
    }
  }

  @Test
  void aLargeIncrementShouldDecayACountAsSingleAdditionsWould() {
    double expected =
        IntStream.rangeClosed(1, 20).mapToDouble(count -> Math.pow(0.8, -count)).sum();
    double spent = 0;
    store.run("TOPK.RESERVE k 1 1 1 0.8;TOPK.INCRBY k first 20");
    for (int item = 0; item < 200; item++) {
      long count = 0;
      for (; count == 0; spent += 20) {
        count =
            Long.parseLong(
                store.run("TOPK.INCRBY k " + item + " 20;TOPK.COUNT k " + item).substring(1));
      }
      spent -= count - 1.0;
      store.run("TOPK.INCRBY k " + item + " " + (20 - count));
    }
    assertThat(spent / 200).isBetween(0.9 * expected, 1.1 * expected);
  }

  @Test
  void aMergedDigestShouldEstimateQuantilesBestAtTheTails() {
    double[] values = random.doubles(20_000).map(each -> -Math.log(each)).toArray();
    store.run("TDIGEST.CREATE 0;TDIGEST.CREATE 1");
    for (int i = 0; i < values.length; i++) {
      store.runner.wire("TDIGEST.ADD", i % 2, values[i]);
    }
    store.run("TDIGEST.MERGE k 2 0 1");
    Arrays.sort(values);
    for (double quantile : new double[] {0.001, 0.01, 0.25, 0.5, 0.9, 0.99, 0.999}) {
      double error = 0.0002 + 0.08 * quantile * (1 - quantile);
      assertThat(Double.parseDouble(store.run("TDIGEST.QUANTILE k " + quantile)))
          .isBetween(
              values[(int) ((quantile - error) * values.length)],
              values[(int) ((quantile + error) * values.length)]);
      assertThat(
              Double.parseDouble(
                  store.run("TDIGEST.CDF k " + values[(int) (quantile * values.length)])))
          .isBetween(quantile - error, quantile + error);
    }
  }

  @Test
  void aDigestShouldSurviveExtremeValuesAndWeights() {
    store.run("TDIGEST.CREATE k COMPRESSION 1");
    String reply = "+OK";
    while (reply.equals("+OK")) {
      reply = store.run("TDIGEST.ADD k 1.7e308 -1.7e308 5e-324;TDIGEST.MERGE k 2 k k");
      assertThat(store.run("TDIGEST.QUANTILE k 0.1 0.5 0.9") + store.run("TDIGEST.CDF k 1"))
          .doesNotContain("n");
      assertThat(store.runner.wire("RESTORE", "k", 0, store.dump("k"), "REPLACE"))
          .startsWith("+OK");
    }
    assertThat(reply).isEqualTo("-ERR T-Digest: overflow detected");
  }
}
