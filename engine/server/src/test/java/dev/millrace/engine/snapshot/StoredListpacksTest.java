package dev.millrace.engine.snapshot;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.config.RedisVersion;
import dev.millrace.engine.memory.Memory;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.Channels;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The listpacks of a file are either refused by key, or safe for every later command. */
@Tag("slow")
class StoredListpacksTest {
  private static final int CYCLES = Damage.CYCLES / 8;
  private static final String LONG = "x".repeat(70);

  @AutoClose private final CommandRunner runner = new CommandRunner(RedisVersion.V8_8, 1);

  /** Runs commands that are separated by semicolons, and returns the last reply. */
  private String run(String commands) {
    String reply = "";
    for (String command : commands.split(";", -1)) {
      reply = runner.wire((Object[]) command.split(" ", -1));
    }
    return reply;
  }

  /** The type byte and the value of the key {@code k}. */
  private byte[] saved() {
    try (DumpPayload payload = new DumpPayload();
        Bytes key = Bytes.of(new byte[] {'k'})) {
      long entry =
          runner
              .keyspace()
              .database(0)
              .find(key.address(), 1, runner.keyspace().hash(key.address(), 1));
      payload.encode(entry, new StoredTypes(runner.keyspace()), false);
      return Memory.bytes(payload.address(), payload.length() - PayloadFooter.BYTES);
    }
  }

  private void load(byte[] saved) throws IOException {
    Rdb rdb = new Rdb(10).octets(saved[0]).string("k");
    IntStream.range(1, saved.length).forEach(i -> rdb.octets(saved[i]));
    try (RdbReader reader =
        new RdbReader(
            Channels.newChannel(new ByteArrayInputStream(rdb.end(true))), 16, true, 1024)) {
      reader.read(new KeyspaceLoader(runner.keyspace()));
    }
  }

  static Stream<Arguments> values() {
    return Stream.of(
        Arguments.of(
            "XADD k 1-1 a 1;XADD k 1-2 a 300;XADD k 2-0 b c;XADD k 3-0 a d;XDEL k 1-2",
            "XRANGE k - +;XREVRANGE k + -;XADD k * a b;XTRIM k MAXLEN 1;XTRIM k MINID 3;XDEL k 1-1 2 3;"
                + "XINFO STREAM k;XINFO STREAM k FULL;XREAD STREAMS k 0;XREAD STREAMS k +;XSETID k 9;"
                + "XGROUP CREATE k g 0;XREADGROUP GROUP g c STREAMS k >;XTRIM k MAXLEN 0 ACKED;"
                + "XTRIM k MAXLEN 1 DELREF;XAUTOCLAIM k g c 0 0;XDELEX k IDS 1 2"),
        Arguments.of(
            "ZADD k 1 a 1 b 1 c 2.5 d inf e",
            "ZRANGE k 0 -1;ZRANGE k 3 1 BYSCORE REV;ZRANGE k [b [d BYLEX;ZADD k 1 "
                + LONG
                + ";ZREM k a b;ZPOPMAX k 9;"
                + "ZRANGESTORE k k 0 -1;ZUNIONSTORE k 2 k k;ZINTERSTORE k 2 k k;ZDIFFSTORE k 2 k none;"
                + "ZRANDMEMBER k 4;ZINCRBY k 2 b;ZREMRANGEBYSCORE k 1 2;SORT k ALPHA;ZUNION 1 k"),
        Arguments.of(
            "HSET k a 1 b 2 c three",
            "HGETALL k;HSET k f "
                + LONG
                + ";HDEL k a b;HRANDFIELD k 2;HINCRBY k b 1;HEXPIRE k 9 FIELDS 1 b"),
        Arguments.of("RPUSH k a 1 300 b", "LRANGE k 0 -1;RPOP k 2;LSET k 1 x;LREM k -1 a"));
  }

  @ParameterizedTest
  @MethodSource("values")
  void aValueWithChangedBytesShouldBeRefusedOrUsable(String creation, String uses)
      throws Exception {
    run(creation);
    byte[] intact = saved();
    String[] commands = uses.split(";", -1);
    SplittableRandom random = new SplittableRandom(5);
    int loaded = 0;
    for (int cycle = 0; cycle < CYCLES; cycle++) {
      byte[] changed = intact.clone();
      for (int left = random.nextInt(2); left >= 0; left--) {
        changed[random.nextInt(1, changed.length)] +=
            (byte) (random.nextInt(4) == 0 ? random.nextInt() : random.nextInt(-2, 3));
      }
      runner.config().set(List.of("zset-max-listpack-entries", "128"), false);
      try {
        load(changed);
      } catch (RdbFormatException refused) {
        continue;
      }
      loaded++;
      runner
          .config()
          .set(List.of("zset-max-listpack-entries", cycle % 2 == 0 ? "0" : "128"), false);
      String drawn =
          random
              .ints(6, 0, commands.length)
              .mapToObj(i -> commands[i])
              .collect(Collectors.joining(";"));
      assertThatCode(
              () -> {
                if (run(drawn + ";EXISTS k").startsWith(":1")) {
                  load(saved());
                }
              })
          .as("%s on %s", drawn, HexFormat.of().formatHex(changed))
          .doesNotThrowAnyException();
      var _ = runner.takeStreamArguments();
    }
    assertThat(loaded).isBetween(CYCLES / 25, CYCLES * 4 / 5);
  }

  @Test
  void aTrimShouldEndOnANodeWhoseLastIdIsNotItsHighest() throws IOException {
    run("XADD k 1-0 f a;XADD k 50-0 f b;XADD k 91-0 f c");
    load(new String(saved(), ISO_8859_1).replace("\132\1", "\2\1").getBytes(ISO_8859_1));

    assertThat(
            run(
                "XGROUP CREATE k g 0;XREADGROUP GROUP g c STREAMS k >;XGROUP SETID k g $;XTRIM k MAXLEN 0 ACKED"))
        .isEqualTo(":0\r\n");
  }

  @Test
  void aStreamNodeWithBrokenFramingShouldBeRefusedByItsKey() {
    run("XADD k 1-1 field value");
    byte[] broken =
        new String(saved(), ISO_8859_1).replace("value\6", "value\5").getBytes(ISO_8859_1);

    assertThatThrownBy(() -> load(broken)).hasMessageContaining("a corrupt listpack, in key \"k\"");
  }

  /** Release 0.6.0 could append to such a listpack, and dumped it with the version of Redis 7.0. */
  @Test
  void bothFormsOfABackLengthShouldBeReadInOneListpackAndPropagatedInTheUsualOne() {
    String value = "v".repeat(16_378);
    String element = "\360\372\077\0\0" + value;
    byte[] elements =
        (element + "\177\377" + element + "\0\377\377").repeat(2).getBytes(ISO_8859_1);
    int bytes = 7 + elements.length;
    ByteBuffer list =
        ByteBuffer.allocate(8 + bytes).put(new byte[] {18, 1, 2, (byte) 0x80}).putInt(bytes);
    list.order(ByteOrder.LITTLE_ENDIAN)
        .putInt(bytes)
        .putShort((short) 4)
        .put(elements)
        .put((byte) 0xff);

    runner.wire("RESTORE", "k", 0, OldPayloads.withFooter(list.array(), 10));

    assertThat(run("LRANGE k 0 -1"))
        .isEqualTo("*4\r\n" + ("$16378\r\n" + value + "\r\n").repeat(4));
    assertThat(run("DUMP k")).contains(runner.takeStreamArguments().getLast().getLast());
  }
}
