package dev.millrace.engine.limits;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.config.ConfigException;
import dev.millrace.engine.keyspace.Compaction;
import dev.millrace.engine.memory.BlockMover;
import dev.millrace.engine.memory.KeyHashing;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.memory.SlotHashing;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks that compaction releases unneeded slabs after most of the data is deleted. */
class MemoryFollowsDataTest {
  private static final int COUNT = 4_000;
  private static final long SLAB_BYTES = 256 << 10;
  private static final String FILLER = "x".repeat(500);

  /**
   * The kinds of data to test. Each has two command templates: one adds an item, and the other
   * deletes it. In a template, {@code #} stands for the item's number, and {@code $} for a long
   * value that starts with that number.
   */
  enum Kind {
    KEYS("SET k# $ EX 1000", "DEL k#"),
    KEYS_BY_SLOT("SET k# $", "DEL k#"),
    HASH("HSET k # $", "HDEL k #"),
    EXPIRING_FIELDS("HSET k # $;HEXPIRE k 1000 FIELDS 1 #", "HDEL k #"),
    SET("SADD k $", "SREM k $"),
    SORTED_SET("ZADD k # $", "ZREM k $"),
    LISTS("RPUSH k# $ $ $", "DEL k#"),
    STREAM("XADD k # f $", "XDEL k #");

    final String add;
    final String delete;

    Kind(String add, String delete) {
      this.add = add;
      this.delete = delete;
    }
  }

  private static void run(CommandRunner runner, String commands, int number) {
    for (String command : commands.split(";", -1)) {
      String filled = command.replace("$", "#" + FILLER).replace("#", Integer.toString(number));
      assertThat(runner.wire((Object[]) filled.split(" ", -1))).doesNotStartWith("-");
    }
    runner.takeStream();
  }

  private static void compact(CommandRunner runner, BlockMover mover) {
    Compaction compaction = new Compaction(runner.keyspace(), mover);
    for (boolean more = true; more; ) {
      more = compaction.step(16);
    }
    runner.memory().trim();
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void shouldReleaseSlabsAfterNinetyPercentOfTheDataIsDeleted(Kind kind) throws ConfigException {
    KeyHashing hashing = kind == Kind.KEYS_BY_SLOT ? SlotHashing.KEYS : KeyHashing.PLAIN;
    try (CommandRunner runner = new CommandRunner(hashing, 1)) {
      SlabAllocator memory = runner.memory();
      runner.config().set(List.of("stream-node-max-bytes", "16kb"), false);
      long empty = memory.usedBytes();
      for (int i = 1; i <= COUNT; i++) {
        run(runner, kind.add, i);
      }
      long full = memory.usedBytes() - empty;
      for (int i = 1; i <= COUNT; i++) {
        if (i % 10 != 0) {
          run(runner, kind.delete, i);
        }
      }
      memory.trim();
      assertThat(memory.usedBytes() - empty).isLessThan(full / 4);
      assertThat(memory.reclaimableBytes())
          .isGreaterThanOrEqualTo(kind == Kind.STREAM ? 0 : full / 2);

      compact(runner, BlockMover.ofSparseSlabs(memory));

      assertThat(memory.reclaimableBytes()).isLessThanOrEqualTo(SLAB_BYTES);
    }
  }

  @Test
  void compactionShouldMoveEveryBlockOfEveryDataType() throws ConfigException {
    try (CommandRunner runner = new CommandRunner(1)) {
      runner
          .config()
          .set(List.of("list-max-listpack-size", "4", "stream-node-max-entries", "2"), false);
      run(runner, "XGROUP CREATE x g 0 MKSTREAM;XGROUP CREATE x other 0", 0);
      for (int i = 1; i <= 400; i++) {
        run(runner, "SET k# # EX 100;HSET h # $;HEXPIRE h 100 FIELDS 1 #;SADD s m#;ZADD z # #", i);
        run(runner, "RPUSH l #;XADD x # f v;XREADGROUP GROUP other c# STREAMS x >", i);
        run(runner, "XREADGROUP GROUP g c" + i % 4 + " STREAMS x >", i);
      }
      SlabAllocator memory = runner.memory();
      BlockMover mover = BlockMover.ofAllSlabs(memory);
      // Compact twice. The first pass finishes any pending rehash, which frees memory. Used memory
      // then stays constant during the second pass, so it can be compared with the bytes moved.
      compact(runner, BlockMover.ofSparseSlabs(memory));

      compact(runner, mover);

      assertThat(mover.movedBytes()).isEqualTo(memory.usedBytes());
    }
  }

  @Test
  void shouldShrinkTheTableOfAHashWhoseFieldsHaveExpired() {
    try (CommandRunner runner = new CommandRunner(1)) {
      run(runner, "HSET k kept $", 0);
      for (int i = 0; i < COUNT; i++) {
        run(runner, "HSET k # v;HEXPIRE k 1 FIELDS 1 #", i);
      }
      runner.advanceMillis(2_000);
      while (!runner.wire("HLEN", "k").equals(":1\r\n")) {
        runner.keyspace().expireSlice(1);
      }
      compact(runner, BlockMover.ofSparseSlabs(runner.memory()));
      assertThat(runner.keyspace().inspection().memoryUsage(onlyEntry(runner))).isLessThan(COUNT);
    }
  }

  private static long onlyEntry(CommandRunner runner) {
    return runner.keyspace().database(0).iteration().randomKey();
  }
}
