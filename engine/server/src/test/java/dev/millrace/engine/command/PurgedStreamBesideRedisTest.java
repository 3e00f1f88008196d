package dev.millrace.engine.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Unlike Redis, Millrace frees the deleted entries (tombstones) of a long Redis Stream. Checks that
 * replies still match those of Redis.
 */
@Tag("server")
class PurgedStreamBesideRedisTest {
  private static final int ENTRIES = 7_000;

  @Test
  void shouldAnswerAndTrimAsRedisDoesAfterMostEntriesWereDeleted() {
    SplittableRandom random = new SplittableRandom(1);
    try (SideBySide both = new SideBySide("purged", 1, 1)) {
      for (int id = 1; id <= ENTRIES; id++) {
        both.same(0, "XADD", "x", id, random.nextInt(5) == 0 ? "other" : "field", id);
      }
      long full = both.runner().keyspace().usedBytes();
      for (int i = 0; i < 100; i++) {
        Object[] command = new Object[200];
        command[0] = "XDEL";
        command[1] = "x";
        for (int at = 2; at < command.length; at++) {
          command[at] = 1 + random.nextInt(ENTRIES);
        }
        both.same(0, command);
      }
      assertThat(both.runner().keyspace().usedBytes()).isLessThan(full / 3);
      both.same(0, "XREVRANGE", "x", "+", "-");

      String dump = both.ourReply(0, "DUMP", "x");
      both.theirReply(0, "CONFIG", "SET", "sanitize-dump-payload", "yes");
      both.same(0, "RESTORE", "copy", 0, CommandMix.payload(dump));
      both.same(0, "XRANGE", "copy", "-", "+");

      for (int id = 1; id < ENTRIES; id += 1 + random.nextInt(100)) {
        both.same(0, "XTRIM", "x", "MINID", random.nextInt(4) == 0 ? "=" : "~", id);
        both.same(0, "XADD", "x", ENTRIES + id, "field", id);
        both.same(0, "XINFO", "STREAM", "x");
      }
    }
  }
}
