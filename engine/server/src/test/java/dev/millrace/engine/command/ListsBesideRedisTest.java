package dev.millrace.engine.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.RealRedis;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs random list commands on Millrace's handlers and a real Redis, and compares the replies. */
@Tag("server")
class ListsBesideRedisTest {
  private static final int COMMANDS = Integer.getInteger("millrace.differential", 4_000);
  private static final int CLIENTS = 2;

  @ParameterizedTest
  @ValueSource(longs = 1)
  @Tag("quick")
  void shouldReplyAsRedisDoes(long seed) {
    try (SideBySide both = new SideBySide("seed " + seed, seed, CLIENTS)) {
      new ListMix(both, new SplittableRandom(seed), CLIENTS).run(COMMANDS);
      both.sameInAnyOrder(0, "KEYS", "*");
      for (String key : ListMix.KEYS) {
        both.same(0, "TYPE", key);
        both.same(0, "LRANGE", key, "0", "-1");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {2, 3, 4})
  @Tag("long")
  void additionalRandomRunsShouldMatchRedis(long seed) {
    shouldReplyAsRedisDoes(seed);
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void randomSortCommandsShouldMatchRedis(long seed) {
    try (SideBySide both = new SideBySide("seed " + seed, seed, CLIENTS)) {
      new SortMix(both, new SplittableRandom(seed)).run(COMMANDS / 2);
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {1, 2})
  void shouldPropagateWhatRedisPropagates(long seed) throws IOException {
    RealRedis redis = RealRedis.start("--appendonly", "yes", "--auto-aof-rewrite-percentage", "0");
    try (SideBySide both = new SideBySide(redis, "seed " + seed, seed, CLIENTS)) {
      new ListMix(both, new SplittableRandom(seed), CLIENTS).run(COMMANDS / 2);
      new SortMix(both, new SplittableRandom(seed)).run(COMMANDS / 8);
      // Convert the command names to lower case, because the two servers may propagate them in
      // different case. LPUSH is left out of the comparison.
      List<List<String>> ours = new ArrayList<>(lower(both.runner().takeStreamArguments()));
      List<List<String>> theirs = lower(PropagationBesideRedisTest.appendOnlyFile(redis));
      for (int i = 0; i < Math.min(ours.size(), theirs.size()); i++) {
        if (theirs.get(i).containsAll(List.of("sort", "by", "alpha"))
            && ours.get(i).contains("multi")) {
          // Millrace propagates the stored list instead: see SortPropagationTest.
          while (!ours.get(i).contains("exec")) {
            ours.remove(i);
          }
          continue;
        }
        int from = Math.max(0, i - 3);
        assertThat(ours.get(i))
            .as("seed %d, effect %d, after %s", seed, i, ours.subList(from, i))
            .isEqualTo(theirs.get(i));
      }
      assertThat(ours).hasSameSizeAs(theirs);
    }
  }

  private static List<List<String>> lower(List<List<String>> commands) {
    return commands.stream()
        .filter(command -> !command.get(1).equalsIgnoreCase("LPUSH"))
        .map(command -> {
          List<String> lower = new ArrayList<>(command);
          lower.set(1, lower.get(1).toLowerCase(Locale.ROOT));
          return lower;
        })
        .toList();
  }
}
