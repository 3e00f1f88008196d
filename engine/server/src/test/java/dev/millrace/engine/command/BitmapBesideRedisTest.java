package dev.millrace.engine.command;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.RealRedis;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs random bitmap commands on Millrace and a real Redis. Compares the replies, the stored values
 * and the propagated commands.
 */
@Tag("server")
class BitmapBesideRedisTest {
  private static final int COMMANDS = Integer.getInteger("millrace.differential", 3_000);
  private static final int CLIENTS = 2;

  @ParameterizedTest
  @ValueSource(longs = 1)
  @Tag("quick")
  void shouldReplyAndPropagateAsRedisDoes(long seed) throws IOException {
    RealRedis redis = RealRedis.start("--appendonly", "yes", "--auto-aof-rewrite-percentage", "0");
    try (SideBySide both = new SideBySide(redis, "seed " + seed, seed, CLIENTS)) {
      BitmapMix mix = new BitmapMix(both, new SplittableRandom(seed), CLIENTS);
      mix.run(COMMANDS);
      mix.compareDatasets();
      List<List<String>> ours = both.runner().takeStreamArguments();
      List<List<String>> theirs = PropagationBesideRedisTest.appendOnlyFile(redis);
      for (int i = 0; i < Math.min(ours.size(), theirs.size()); i++) {
        assertThat(PropagationBesideRedisTest.isSame(ours.get(i), theirs.get(i)))
            .as("seed %d, effect %d: %s beside %s", seed, i, ours.get(i), theirs.get(i))
            .isTrue();
      }
      assertThat(ours).as("seed " + seed).hasSameSizeAs(theirs);
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {2, 3})
  @Tag("long")
  void additionalRandomRunsShouldMatchRedis(long seed) throws IOException {
    shouldReplyAndPropagateAsRedisDoes(seed);
  }
}
