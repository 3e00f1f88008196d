package dev.millrace.engine.cluster.migration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.rewrite.CommandWriter;
import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StreamFilterTest {
  private static final int KEYS = 60;

  private final Side source = new Side(1);
  private final Side target = new Side(2);
  private final BitSet wanted = new BitSet();
  private final CommandWriter out = target.writer();
  private final StreamFilter filter =
      new StreamFilter(
          wanted,
          StreamFilterTest::slotOfFirstKey,
          target.lookup(),
          out,
          () -> target.runOk("FLUSHALL"));

  @AfterEach
  void close() {
    filter.close();
    out.close();
    source.close();
    target.close();
  }

  /**
   * Returns the slot of the first key. This is enough, because no command in this test spans slots.
   */
  private static int slotOfFirstKey(Request request) {
    return request.keyHash() == 0 ? SlotFinder.NONE : SlotHashing.slotOf(request.keyHash());
  }

  @ParameterizedTest
  @ValueSource(longs = 11)
  @Tag("slow")
  void shouldApplyEachCommandExactlyOnceAcrossReconnects(long seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    for (int slot = 0; slot < SlotHashing.SLOTS; slot++) {
      wanted.set(slot, random.nextBoolean());
    }
    for (int i = 0; i < 4000; i++) {
      if (random.nextInt(5) == 0) {
        transaction(random);
      } else {
        change(random, random.nextInt(KEYS));
      }
    }
    byte[] stream = source.stream();
    long start = 1_000_000;
    filter.begin(start);

    int at = 0;
    while (at < stream.length) {
      int length = Math.min(1 + random.nextInt(5000), stream.length - at);
      filter.take(Arrays.copyOfRange(stream, at, at + length), length);
      at += length;
      if (random.nextInt(4) == 0) {
        out.flush();
        at = (int) (filter.offset() - start);
        filter.begin(filter.offset());
      }
    }
    out.flush();

    assertThat(filter.offset()).isEqualTo(start + stream.length);
    assertThat(target.content(wanted)).isNotEmpty().isEqualTo(source.content(wanted));
    wanted.flip(0, SlotHashing.SLOTS);
    assertThat(target.content(wanted)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(longs = {12, 13})
  @Tag("long")
  void moreRandomRunsShouldApplyEachCommandExactlyOnceAcrossReconnects(long seed)
      throws IOException {
    shouldApplyEachCommandExactlyOnceAcrossReconnects(seed);
  }

  private void transaction(SplittableRandom random) {
    source.runOk("MULTI");
    int key = random.nextInt(KEYS);
    for (int left = random.nextInt(4); left >= 0; left--) {
      change(random, key);
    }
    if (random.nextInt(200) == 0) {
      source.runOk("FLUSHALL");
      change(random, key);
    }
    source.runOk("EXEC");
  }

  private void change(SplittableRandom random, int key) {
    switch (random.nextInt(6)) {
      case 0 -> source.runOk("INCR", "n:" + key);
      case 1 -> source.runOk("RPUSH", "l:" + key, random.nextInt());
      case 2 -> source.runOk("RENAME", "{r}:" + filled("{r}:" + key), "{r}:new");
      case 3 -> source.runOk("DEL", "l:" + key);
      case 4 -> source.runOk("XADD", "s:" + key, "*", "f", random.nextInt());
      default -> source.runOk("HINCRBY", "h:" + key, "f", "1");
    }
  }

  private String filled(String key) {
    source.runOk("SET", key, "v");
    return key.substring(4);
  }

  @Test
  void shouldSkipCommandsWithoutKeys() throws IOException {
    wanted.set(0, SlotHashing.SLOTS);
    filter.begin(0);
    feed("SELECT", "0");
    feed("DBSIZE");
    feed("SET", "k", "v");
    out.flush();

    assertThat(target.run("GET", "k")).isEqualTo("$1\r\nv\r\n");
  }

  @Test
  void shouldRejectOtherDatabasesAndUnknownCommands() {
    assertThatThrownBy(() -> feed("SELECT", "1")).hasMessageContaining("database 1");
    filter.begin(0);
    assertThatThrownBy(() -> feed("SOMETHING", "new")).hasMessageContaining("SOMETHING");
  }

  private void feed(Object... command) throws IOException {
    byte[] bytes = CommandRunner.encode(command);
    filter.take(bytes, bytes.length);
  }

  @Test
  void l7_aLongTransactionShouldArriveInBoundedBatches() throws IOException {
    wanted.set(0, SlotHashing.SLOTS);
    source.runOk("MULTI");
    for (int i = 0; i < 400; i++) {
      source.runOk("SET", "{k}" + i, "v".repeat(10_000));
    }
    source.runOk("EXEC");
    byte[] stream = source.stream();
    filter.begin(0);
    filter.take(stream, stream.length);
    out.flush();

    assertThat(target.content(wanted)).hasSize(400).isEqualTo(source.content(wanted));
    assertThat(target.maxBatchBytes).isLessThan(stream.length / 3);
  }
}
