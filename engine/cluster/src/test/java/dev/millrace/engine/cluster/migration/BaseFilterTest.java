package dev.millrace.engine.cluster.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.RedisVersion;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.rewrite.CommandWriter;
import dev.millrace.engine.snapshot.RdbReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.channels.Channels;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class BaseFilterTest {
  private static final int LARGE = 1500;

  private final Side source = new Side(1);
  private final Side target = new Side(2);

  @AfterEach
  void close() {
    source.close();
    target.close();
  }

  @ParameterizedTest
  @ValueSource(longs = 1)
  void shouldCopyOnlyTheKeysOfTheRequestedSlots(long seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    for (int i = 0; i < 120; i++) {
      put(random, "key:" + i, random.nextInt(10) == 0 ? LARGE : 1 + random.nextInt(20));
    }
    BitSet wanted = new BitSet();
    for (int slot = 0; slot < SlotHashing.SLOTS; slot++) {
      wanted.set(slot, random.nextBoolean());
    }

    long taken = move(wanted);

    assertThat(target.content(wanted)).isEqualTo(source.content(wanted)).hasSize((int) taken);
    wanted.flip(0, SlotHashing.SLOTS);
    assertThat(target.content(wanted)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(longs = {2, 3})
  @Tag("long")
  void moreRandomRunsShouldCopyOnlyTheKeysOfTheRequestedSlots(long seed) throws IOException {
    shouldCopyOnlyTheKeysOfTheRequestedSlots(seed);
  }

  @Test
  void shouldSplitALargeValueIntoSmallBatches() throws IOException {
    SplittableRandom random = new SplittableRandom(4);
    for (int type = 0; type < 6; type++) {
      put(random, type, "large:" + type, 5_000);
    }
    source.runOk("SET", "string", "x".repeat(500_000));
    BitSet all = new BitSet();
    all.set(0, SlotHashing.SLOTS);

    move(all);

    assertThat(target.content(all)).isEqualTo(source.content(all));
    assertThat(target.maxBatchArguments).isLessThan(2 * CommandWriter.ARGUMENTS);
    assertThat(target.maxBatchBytes).isLessThan(3 * CommandWriter.BYTES);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 700})
  void shouldKeepThePendingEntriesOfATrimmedStream(int kept) throws IOException {
    SplittableRandom random = new SplittableRandom(kept);
    stream(random, "s", LARGE);
    source.runOk("XREADGROUP", "GROUP", "busy", "one", "STREAMS", "s", ">");
    source.runOk("XGROUP", "CREATECONSUMER", "s", "busy", "n".repeat(70_000));
    source.runOk("XREADGROUP", "GROUP", "idle", "one", "COUNT", "900", "STREAMS", "s", ">");
    source.runOk("XTRIM", "s", "MAXLEN", kept);
    for (int i = LARGE; kept > 1 && i > LARGE - kept; i -= 1 + random.nextInt(20)) {
      source.runOk("XDEL", "s", i + "-" + i % 3);
    }
    source.runOk("XGROUP", "CREATE", "empty", "g", "0", "MKSTREAM");
    source.runOk("XGROUP", "CREATECONSUMER", "empty", "g", "n".repeat(70_000));
    BitSet all = new BitSet();
    all.set(0, SlotHashing.SLOTS);

    move(all);

    assertThat(target.content(all)).isEqualTo(source.content(all));
  }

  @ParameterizedTest
  @ValueSource(ints = {3, LARGE})
  void shouldMigrateStreamIdempotencyAndXnackState(int entries) throws IOException {
    try (Side from = new Side(RedisVersion.V8_8, 1);
        Side to = new Side(RedisVersion.V8_8, 2)) {
      for (int i = 1; i <= entries; i++) {
        from.runOk("XADD", "s", i, "a", 1);
      }
      from.runOk("XCFGSET", "s", "IDMP-MAXSIZE", 7);
      String first = from.runOk("XADD", "s", "IDMP", "shop", "order", "*", "a", 1);
      from.runOk("XADD", "s", "IDMP", "shop", "order", "*", "a", 1);
      from.runOk("XGROUP", "CREATE", "s", "g", 0);
      from.runOk("XREADGROUP", "GROUP", "g", "c", "COUNT", 3, "STREAMS", "s", ">");
      from.runOk("XDEL", "s", 2);
      from.runOk("XNACK", "s", "g", "FAIL", "IDS", 3, 3, 2, 1);

      to.setInternal(true);
      move(from, to, allSlots());
      to.setInternal(false);

      assertThat(to.content(allSlots())).isEqualTo(from.content(allSlots()));
      assertThat(to.runOk("XADD", "s", "IDMP", "shop", "order", "*", "a", 1)).isEqualTo(first);
      assertThat(
              to.runOk(
                  "XREADGROUP", "GROUP", "g", "c", "COUNT", 1, "CLAIM", 9, "STREAMS", "s", ">"))
          .contains("\n3-0");
    }
  }

  /**
   * The migration target emulates Redis 8.8, so it rejects any command that a Redis 8 replica would
   * reject.
   */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "XDEL s 5000; XSETID s 4000",
        "XTRIM s MAXLEN 1; XSETID s 5000 ENTRIESADDED 1",
        "XTRIM s MAXLEN 0; XSETID s 1",
        "XTRIM s MAXLEN 0; XSETID s 1; XADD s 2 a 1"
      })
  void shouldMigrateAStreamThatWasRewoundWithXsetid(String commands) throws IOException {
    stream(new SplittableRandom(1), "s", 20);
    source.runOk("XADD", "s", 5000, "a", 1);
    source.runOk("XREADGROUP", "GROUP", "busy", "one", "STREAMS", "s", ">");
    // The long consumer name makes the stream too large for a single RESTORE.
    source.runOk("XGROUP", "CREATECONSUMER", "s", "busy", "n".repeat(70_000));
    for (String command : commands.split("; ", -1)) {
      source.runOk((Object[]) command.split(" ", -1));
    }
    try (Side to = new Side(RedisVersion.V8_8, 2)) {
      move(source, to, allSlots());

      for (String read : List.of("XRANGE s - +", "XPENDING s busy - + 99", "XADD s 4000-* a 1")) {
        Object[] command = read.split(" ", -1);
        assertThat(to.run(command)).as(read).isEqualTo(source.run(command));
      }
    }
  }

  private static BitSet allSlots() {
    BitSet all = new BitSet();
    all.set(0, SlotHashing.SLOTS);
    return all;
  }

  private long move(BitSet wanted) throws IOException {
    return move(source, target, wanted);
  }

  private static long move(Side source, Side target, BitSet wanted) throws IOException {
    try (CommandWriter out = target.writer();
        BaseFilter filter = new BaseFilter(wanted, out, new Config().encodings);
        RdbReader reader =
            new RdbReader(Channels.newChannel(new ByteArrayInputStream(source.rdb())), 1, true)) {
      reader.read(filter);
      out.flush();
      return filter.keys();
    }
  }

  private void put(SplittableRandom random, String key, int elements) {
    put(random, random.nextInt(7), key, elements);
    if (random.nextInt(4) == 0) {
      source.runOk("PEXPIREAT", key, 1_900_000_000_000L + random.nextInt(1000));
    }
  }

  private void put(SplittableRandom random, int type, String key, int elements) {
    List<Object> command = new ArrayList<>();
    switch (type) {
      case 0 -> command.addAll(List.of("RPUSH", key));
      case 1 -> command.addAll(List.of("SADD", key));
      case 2 -> command.addAll(List.of("ZADD", key));
      case 3, 4 -> command.addAll(List.of("HSET", key));
      case 5 -> {
        stream(random, key, elements);
        return;
      }
      default -> {
        source.runOk("SET", key, random.nextBoolean() ? random.nextInt() : "v".repeat(elements));
        return;
      }
    }
    for (int i = 0; i < elements; i++) {
      if (type == 2) {
        command.add(random.nextInt(5) == 0 ? "-inf" : Double.toString(random.nextDouble()));
      }
      command.add(random.nextBoolean() ? "element:" + i : i);
      if (type == 3 || type == 4) {
        command.add(random.nextInt(100_000));
      }
    }
    source.runOk(command.toArray());
    if (type == 4) {
      for (int i = 0; i < elements; i += 3) {
        source.runOk("HPEXPIREAT", key, 1_900_000_000_000L + i, "FIELDS", "1", i);
      }
    }
  }

  private void stream(SplittableRandom random, String key, int entries) {
    for (int i = 1; i <= entries; i++) {
      source.runOk("XADD", key, i + "-" + i % 3, "field", random.nextInt(50), "n" + i % 2, i);
    }
    source.runOk("XGROUP", "CREATE", key, "idle", "0");
    source.runOk("XGROUP", "CREATE", key, "busy", "0");
    source.runOk("XGROUP", "CREATECONSUMER", key, "busy", "nobody");
    source.runOk("XREADGROUP", "GROUP", "busy", "one", "COUNT", "7", "STREAMS", key, ">");
    source.runOk("XREADGROUP", "GROUP", "busy", "two", "COUNT", "5", "STREAMS", key, ">");
    source.runOk("XACK", key, "busy", "2-2");
  }
}
