package dev.millrace.engine.command;

import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.testing.RealRedis;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs random commands on Millrace's handlers and a real Redis, and compares the replies. */
@Tag("server")
class CommandsBesideRedisTest {
  private static final int COMMANDS = 2_500;
  private static final int CLIENTS = 4;

  @Test
  @Tag("quick")
  void oneRunOfStringKeyAndExpiryCommandsShouldMatchRedis() {
    shouldReplyAsRedisDoes(1);
  }

  @ParameterizedTest
  @ValueSource(longs = {2, 3, 4, 5, 6})
  void shouldReplyAsRedisDoes(long seed) {
    try (SideBySide both = new SideBySide("seed " + seed, seed, CLIENTS)) {
      new CommandMix(both, new SplittableRandom(seed), CLIENTS).run(COMMANDS);
      compareDatasets(both);
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {7, 8})
  void repliesShouldMatchRedisWhenKeysAreStoredByHashSlot(long seed) {
    CommandRunner runner = new CommandRunner(SlotHashing.KEYS, seed);
    try (SideBySide both = new SideBySide(RealRedis.start(), runner, "seed " + seed, CLIENTS)) {
      new CommandMix(both, new SplittableRandom(seed), CLIENTS).run(COMMANDS);
      compareDatasets(both);
    }
  }

  private static void compareDatasets(SideBySide both) {
    for (int database = 0; database < CommandMix.DATABASES; database++) {
      both.select(0, database);
      both.sameInAnyOrder(0, "KEYS", "*");
      both.sameInAnyOrder(0, "SCAN", "0", "COUNT", "100000");
      both.same(0, "DBSIZE");
      for (String key : CommandMix.KEYS) {
        both.same(0, "TYPE", key);
        both.same(0, "GET", key);
        both.same(0, "OBJECT", "ENCODING", key);
        both.sameButForTime(0, "PEXPIRETIME", key);
      }
    }
  }
}
