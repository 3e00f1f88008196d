package dev.millrace.engine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.command.CommandRunner;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.Channels;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Tests RDB encodings specific to release candidates, newer Redis versions and Valkey. */
class OtherVersionsTest {
  private static final long LATER = 1_900_000_000_000L;

  private final CommandRunner runner = new CommandRunner(1);

  @AfterEach
  void close() {
    runner.close();
  }

  private void load(Rdb rdb) throws IOException {
    try (RdbReader reader =
        new RdbReader(Channels.newChannel(new ByteArrayInputStream(rdb.end(true))), 16, true)) {
      reader.read(new KeyspaceLoader(runner.keyspace()));
    }
  }

  /** Runs a command and returns its reply without the RESP length prefixes. */
  private String call(String line) {
    String reply = runner.wire((Object[]) line.split(" ", -1));
    return reply.replaceAll("[$*]\\d+\r\n", "").replace("\r\n", " ").trim();
  }

  private void assertFieldsAndExpiry(String key) {
    assertThat(call("HMGET " + key + " a b")).as(key).isEqualTo("1 2");
    assertThat(call("HPEXPIRETIME " + key + " FIELDS 2 a b"))
        .as(key)
        .isEqualTo(":" + LATER + " :-1");
  }

  @Test
  void shouldReadThePreReleaseFunctionFormat() throws IOException {
    Rdb rdb = new Rdb(10).octets(246).string("one").string("LUA").octets(0).string("return 1");
    rdb.octets(246).string("two").string("LUA").octets(1).string("what it does").string("return 2");
    assertThat(RdbImage.read(rdb.end(true)).functions).isEqualTo("#!LUA name=two\nreturn 2");
  }

  @Test
  void shouldReadEveryEncodingOfHashFieldExpiry() throws IOException {
    Rdb early = new Rdb(12).octets(22).string("early").octets(2);
    early.octets(0x81).int64(Long.reverseBytes(LATER)).string("a").string("1");
    early.octets(0).string("b").string("2");
    early.octets(23).string("packed").listpack("a", 1, LATER, "b", 2, 0);
    load(early);
    assertFieldsAndExpiry("early");
    assertFieldsAndExpiry("packed");

    Rdb valkey = new Rdb(80).octets(22).string("valkey").octets(2);
    valkey.string("a").string("1").int64(LATER).string("b").string("2").int64(-1);
    load(valkey);
    assertFieldsAndExpiry("valkey");
  }

  @Test
  void shouldReadTemplateEncodedHashes() throws IOException {
    Rdb rdb = new Rdb(15).octets(242, 7, 2).string("a").string("b");
    rdb.octets(30).string("packed").listpack(7, "one", 2);
    rdb.octets(32).string("apart").octets(7).string("one").string("2");
    load(rdb);
    assertThat(call("HMGET packed a b")).isEqualTo("one 2");
    assertThat(call("HMGET apart a b")).isEqualTo("one 2");
    assertThatThrownBy(() -> load(new Rdb(15).octets(32).string("k").octets(7).string("one")))
        .hasMessageContaining("unknown hash template 7, in key \"k\"");
  }

  /**
   * Writes the first part of a Redis Stream that has one pending entry ({@code 1-1 f v}). The
   * caller writes the rest, starting with the consumer's pending list.
   */
  private static Rdb stream(Rdb rdb, int type) {
    rdb.octets(type).string("s").octets(1, 16).id(1, 1);
    rdb.listpack(1, 0, 1, "f", 0, 2, 0, 0, "v", 4);
    rdb.octets(1, 1, 1, 1, 1, 0, 0, 1);
    rdb.octets(1).string("g").octets(1, 1, 1, 1).id(1, 1).int64(LATER).octets(3);
    return rdb.octets(1).string("c").int64(LATER).int64(LATER);
  }

  @Test
  void shouldReadStreamsOfRedis8() throws IOException {
    Rdb fourth = stream(new Rdb(13), 26).octets(1).id(1, 1);
    fourth.octets(60, 50, 1).string("producer").octets(1).string("sent").octets(1, 1, 1, 0);
    load(fourth.octets(0).string("after").string("it"));
    assertThat(call("XRANGE s - +")).isEqualTo("1-1 f v");
    assertThat(call("XPENDING s g")).isEqualTo(":1 1-1 1-1 c 1");
    assertThat(call("GET after")).isEqualTo("it");

    Rdb fifth = stream(new Rdb(14), 27).octets(0).octets(1).id(1, 1).octets(60, 50, 0, 0, 0);
    load(fifth.octets(0).string("after").string("that"));
    assertThat(call("XPENDING s g")).as("pending for nobody").isEqualTo(":1 1-1 1-1");
    assertThat(call("XCLAIM s g d 0 1-1 JUSTID")).isEqualTo("1-1");
    assertThat(call("XPENDING s g")).isEqualTo(":1 1-1 1-1 d 1");
    assertThat(call("GET after")).isEqualTo("that");
  }

  @Test
  void shouldSkipUnusedMetadataOpcodes() throws IOException {
    Rdb redis = new Rdb(15).octets(243, 1, 'm', 'e', 't', 'a', 2, 5, 5).string("xy").octets(0);
    runner.keyspace().skipped().allow(true);
    load(redis.octets(0).string("k").string("with metadata"));
    assertThat(call("GET k")).isEqualTo("with metadata");
    Rdb valkey = new Rdb(80).octets(243).string("job").octets(2, 0, 5, 7, 7);
    load(valkey.octets(0).string("k").string("on its way"));
    assertThat(call("GET k")).isEqualTo("on its way");
  }

  /**
   * Encodes the module type ID that precedes a module value in an RDB. The ID consists of nine
   * 6-bit characters and a 10-bit version.
   */
  private static int[] moduleValue(String name) {
    String letters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
    long id = name.chars().mapToLong(letters::indexOf).reduce(0, (all, one) -> all << 6 | one);
    long withVersion = id << 10 | 3;
    return IntStream.rangeClosed(0, 8)
        .map(i -> i == 0 ? 0x81 : (int) (withVersion >>> (64 - 8 * i)) & 0xff)
        .toArray();
  }

  @Test
  void shouldReportTheTypeAndKeyOfAnUnsupportedModuleValue() {
    assertThatThrownBy(
            () -> load(new Rdb(12).octets(7).string("doc").octets(moduleValue("ReJSON-RL"))))
        .hasMessageStartingWith(
            "unsupported module type ReJSON-RL (encoding version 3), in key \"doc\"");
    assertThatThrownBy(
            () -> load(new Rdb(12).octets(7).string("v").octets(moduleValue("vectorset"))))
        .hasMessageContaining("a vector set");
  }

  @Test
  void restoreShouldNameAnUnsupportedTypeIfThePayloadIsFromANewerRedis() {
    assertThat(restoreJson(12))
        .isEqualTo(
            "-ERR Bad data format: unsupported module type ReJSON-RL (encoding version 3), in key"
                + " \"doc\"\r\n");
    assertThat(restoreJson(10)).isEqualTo("-ERR Bad data format\r\n");
  }

  private String restoreJson(int version) {
    ByteBuffer payload = ByteBuffer.allocate(20).order(ByteOrder.LITTLE_ENDIAN).put((byte) 7);
    IntStream.of(moduleValue("ReJSON-RL")).forEach(octet -> payload.put((byte) octet));
    payload.putShort((short) version);
    payload.putLong(Crc64.update(Crc64.EMPTY, MemorySegment.ofArray(payload.array()), 0, 12));
    return runner.wire("RESTORE", "doc", "0", payload.array());
  }

  @Test
  void shouldReportTheTypeAndRdbVersionOfAnUnknownValue() {
    assertThatThrownBy(() -> load(new Rdb(14).octets(28).string("k").octets(0, 0)))
        .hasMessageContaining("unsupported value type")
        .hasMessageContaining("(sparse array, type 28) of RDB version 14");
    assertThatThrownBy(() -> load(new Rdb(17).octets(60).string("k")))
        .hasMessageContaining("unknown value type or opcode 60 in RDB version 17, in key \"k\"");
    assertThatThrownBy(() -> load(new Rdb(81).octets(33).string("k")))
        .hasMessageContaining("unknown value type or opcode 33 in RDB version 81");
  }

  @Test
  void shouldKeepNegativeZeroScoresFromOldRdbFiles() throws IOException {
    Rdb rdb = new Rdb(9).octets(12).string("z").octets(18).int32(18).int32(13).octets(2, 0);
    load(rdb.octets(0, 1, 'a', 3, 2, '-', '0', 0xff));
    assertThat(call("ZSCORE z a")).isEqualTo("-0");
  }

  /**
   * Converts an RDB that holds one value into a DUMP payload, by removing the header and appending
   * a footer with {@code version}.
   */
  private static byte[] payload(Rdb rdb, int version) {
    byte[] all = rdb.bytes();
    return OldPayloads.withFooter(Arrays.copyOfRange(all, 9, all.length), version);
  }

  @Test
  void shouldRestoreDumpPayloadsFromValkeyAndNewerRedis() {
    Rdb valkey = new Rdb(80).octets(22, 2).string("a").string("1").int64(LATER);
    valkey.string("b").string("2").int64(-1);
    assertThat(runner.wire("RESTORE", "v", "0", payload(valkey, 80))).isEqualTo("+OK\r\n");
    assertFieldsAndExpiry("v");
    assertThat(runner.wire("RESTORE", "w", "0", payload(valkey, 12))).startsWith("-ERR Bad data");

    Rdb packed = new Rdb(15).octets(29, 0).listpack("a", "b").listpack(7, 1, 2);
    assertThat(runner.wire("RESTORE", "p", "0", payload(packed, 15))).isEqualTo("+OK\r\n");
    Rdb apart = new Rdb(15).octets(243, 1, 'm', 'e', 't', 'a', 0, 31, 1, 2).string("a").string("b");
    apart.string("1").string("2");
    assertThat(runner.wire("RESTORE", "q", "0", payload(apart, 15))).isEqualTo("+OK\r\n");
    assertThat(call("HMGET p a b")).isEqualTo("1 2");
    assertThat(call("HMGET q a b")).isEqualTo("1 2");
    assertThat(runner.wire("RESTORE", "r", "0", payload(apart, 17))).isEqualTo("+OK\r\n");
    assertThat(runner.wire("RESTORE", "s", "0", payload(valkey, 81))).isEqualTo("+OK\r\n");
    assertFieldsAndExpiry("s");
    assertThat(runner.wire("RESTORE", "t", "0", payload(packed, 81))).startsWith("-ERR Bad data");
  }
}
