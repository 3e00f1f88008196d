package dev.millrace.engine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.memory.KeyHashing;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.value.ValueSource;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Checks that reading an RDB gives the same data and errors with and without the read-ahead thread.
 */
@Tag("server")
class RdbReadAheadTest {
  /**
   * Filler that makes a test RDB longer. The read-ahead scanner skips the last few bytes of an RDB,
   * so the keys that it must find cannot be at the very end.
   */
  private static final String PADDING = "p".repeat(20);

  @Test
  void shouldMatchThePlainReaderOnCorruptInput() throws Exception {
    SplittableRandom random = new SplittableRandom(1);
    byte[] file = sample(random, 12, 300);
    int refused = 0;
    for (int cycle = 0; cycle < 1000; cycle++) {
      byte[] bytes = Damage.corrupt(random, file);
      if (cycle % 2 == 0 && bytes.length > 8) {
        Arrays.fill(bytes, bytes.length - 8, bytes.length, (byte) 0);
      }
      Object withoutReadAhead = outcome(() -> RdbImage.read(new ByteArrayInputStream(bytes), 4096));
      Pieces pieces = new Pieces(bytes, 20 + random.nextInt(1000), null);
      assertThat(outcome(() -> RdbImage.readAhead(pieces)))
          .as("cycle %d", cycle)
          .isEqualTo(withoutReadAhead);
      refused += withoutReadAhead instanceof String ? 1 : 0;
    }
    assertThat(refused).isBetween(500, 999);
  }

  @Test
  void shouldReadValuesLargerThanAChunk() throws IOException {
    Map<String, byte[]> keys = new LinkedHashMap<>();
    SplittableRandom random = new SplittableRandom(2);
    for (int i = 0; i < 40; i++) {
      keys.put("expands a lot " + i, new byte[100_000 + i]);
    }
    keys.put("longer than a chunk", Bytes.text(random, 2 << 20));
    for (int i = 0; i < 50_000; i++) {
      keys.put("k" + i, new byte[0]);
    }
    keys.put("last", Bytes.text(random, 1000));
    byte[] file = RdbImage.write(keys, true);
    assertThat(RdbImage.readAhead(new Pieces(file, file.length, null)).databases)
        .isEqualTo(RdbImage.read(new ByteArrayInputStream(file), 4096).databases);
  }

  @Test
  void shouldReportAnIoErrorOrCorruptionWhicheverComesFirst() {
    byte[] half = Arrays.copyOf(sample(new SplittableRandom(3), 50, 300), 1000);
    IOException broken = new IOException("connection reset");
    assertThatThrownBy(() -> RdbImage.readAhead(new Pieces(half, 400, broken))).isSameAs(broken);
    byte[] corrupt = new Rdb(10).octets(99).string("k").bytes();
    assertThatThrownBy(() -> RdbImage.readAhead(new Pieces(corrupt, 400, broken)))
        .isInstanceOf(RdbFormatException.class);
  }

  @ParameterizedTest
  @CsvSource({"1", "7", "33", "100000"})
  void shouldFindEveryKeyForAnyChunkSize(int piece) throws IOException {
    Rdb rdb = new Rdb(13).octets(250).string("aux").octets(0xc1, 1, 2).octets(254, 0, 251, 7, 1);
    rdb.octets(252).int64(1).octets(249, 5, 0).string("expires").octets(0xc2).int32(1);
    rdb.octets(0, 0xc3, 5, 6, 1, 'a', 'b', 0x40, 1).string("of a compressed key");
    rdb.octets(4).string("empty").octets(0);
    rdb.octets(5).string("sorted").octets(2).string("a").int64(1).string("b").int64(2);
    rdb.octets(7).string("module").octets(0x81).int64(-1).octets(2, 9, 5).string("text");
    rdb.octets(3).int32(0).octets(4).int64(0).octets(0);
    rdb.octets(19).string("stream").octets(0, 0, 0, 0, 0, 0, 0, 0, 0, 2);
    rdb.string("empty group").octets(0, 0, 0, 0, 0).string("group").octets(0, 0, 0, 1).id(1, 1);
    rdb.int64(5).octets(1, 1).string("consumer").int64(5).octets(1).id(1, 1);
    rdb.octets(0).string("last").string(PADDING);
    Keys expected = new Keys();
    expected.prefetch(0, hash("expires"), true);
    for (String key : List.of("ababab", "empty", "sorted", "module", "stream", "last")) {
      expected.prefetch(0, hash(key), false);
    }
    Keys found = scanned(rdb.end(true), piece);
    assertThat(found.hashes).isEqualTo(expected.hashes);
    assertThat(found.expiring).isEqualTo(expected.expiring);
  }

  @Test
  void shouldDecompressAStringThatSpansTwoChunks() throws IOException {
    Rdb rdb = new Rdb(10).octets(0).string(PADDING);
    int offset = rdb.bytes().length;
    // Build an LZF-compressed string by hand. It starts with a literal run of 31 bytes: 30 x's and
    // a 'y'. The LZF control byte for that run is 30, which string() writes as its length prefix.
    byte[] file = rdb.octets(0xc3, 34, 35).string("x".repeat(30)).octets('y', 0x40, 0).end(true);
    try (RdbChunkSource source =
            new RdbChunkSource(new Pieces(file, offset + 25, null), true, KeyHashing.PLAIN);
        RdbChunk chunk = new RdbChunk()) {
      assertThat(source.fill(chunk)).isTrue();
      assertThat(source.fill(chunk)).isTrue();
      long expanded = chunk.hints.takeExpanded(offset);
      assertThat(expanded).isNotZero();
      assertThat(RdbImage.latin(Memory.bytes(expanded, 35))).isEqualTo("x".repeat(30) + "yyyyy");
    }
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({"REDIS_7", "REDIS_8", "VALKEY_9"})
  void shouldFindEveryKeyThatAStockServerSaves(String peer) throws IOException {
    try (RealRedis redis =
        peer.equals("REDIS_7") ? RealRedis.start() : LaterPeers.valueOf(peer).start()) {
      // Not every server supports the newer commands. The script calls them with pcall, so that it
      // ignores the error and still creates every key.
      String script =
          """
          for _, size in ipairs({3, 600}) do
            local function key(name) return name .. size end
            for i = 1, size do
              local text = string.rep('ab', 15) .. i
              redis.call('SET', key('string'), text, 'EX', 1000)
              redis.call('RPUSH', key('list'), text)
              redis.call('SADD', key('set'), text)
              redis.call('SADD', key('numbers'), i)
              redis.call('ZADD', key('sorted'), i, text)
              redis.call('HSET', key('hash'), text, i)
              redis.call('HSET', key('expiring'), text, i)
              redis.pcall('HEXPIRE', key('expiring'), 1000, 'FIELDS', 1, text)
              redis.call('XADD', key('stream'), i, 'field', text)
            end
            redis.call('XGROUP', 'CREATE', key('stream'), 'group', 0)
            redis.call('XREADGROUP', 'GROUP', 'group', 'consumer', 'STREAMS', key('stream'), '>')
            redis.pcall('XNACK', key('stream'), 'group', 'FAIL', 'IDS', 1, '1-0')
            redis.pcall('XADD', key('stream'), 'IDMP', 'producer', 'id', '*', 'field', 'value')
          end
          redis.call('SELECT', 1)
          return redis.call('SET', 'last', 'a value that does not compress')
          """;
      assertThat(redis.client().text("EVAL", script, "0")).isEqualTo("OK");
      redis.client().text("SAVE");
      Keys found = scanned(Files.readAllBytes(redis.directory().resolve("dump.rdb")), 1000);
      assertThat(found.hashes).hasSize(17).endsWith(hash("last"));
    }
  }

  /** Runs the read-ahead scan on the calling thread, and returns the keys that it finds. */
  private static Keys scanned(byte[] file, int piece) throws IOException {
    Keys keys = new Keys();
    try (RdbChunkSource source =
            new RdbChunkSource(new Pieces(file, piece, null), true, KeyHashing.PLAIN);
        RdbChunk chunk = new RdbChunk()) {
      while (source.fill(chunk)) {
        for (int before = -1; before < keys.hashes.size(); ) {
          before = keys.hashes.size();
          chunk.hints.prefetchKeys(file.length, 0, keys);
        }
      }
    }
    return keys;
  }

  private static long hash(String key) {
    try (Bytes bytes = Bytes.of(key)) {
      return KeyHashing.PLAIN.hash(bytes.address(), bytes.length());
    }
  }

  private static Object outcome(Callable<RdbImage> read) throws Exception {
    try {
      RdbImage image = read.call();
      return List.of(image.aux, image.databases);
    } catch (RdbFormatException e) {
      return e.offset() + ": " + e.getMessage();
    }
  }

  private static byte[] sample(SplittableRandom random, int count, int lengthMax) {
    Map<String, byte[]> keys = new LinkedHashMap<>();
    for (int i = 0; i < count; i++) {
      keys.put("key ".repeat(i % 10) + i, Bytes.randomValue(random, lengthMax));
    }
    return RdbImage.write(keys, true);
  }

  private static final class Keys implements RdbVisitor {
    final List<Long> hashes = new ArrayList<>();
    final List<Long> expiring = new ArrayList<>();

    @Override
    public void prefetch(int database, long hash, boolean expires) {
      hashes.add(hash);
      if (expires) {
        expiring.add(hash);
      }
    }

    @Override
    public void value(RdbEntry entry, int rdbType, ValueSource from) {}

    @Override
    public void string(RdbEntry entry, long valueAddress, long valueLength) {}

    @Override
    public void integer(RdbEntry entry, long value) {}
  }

  /** A channel that returns a few bytes per read, followed by EOF or a failure. */
  private static final class Pieces implements ReadableByteChannel {
    private final ByteBuffer bytes;
    private final int piece;
    private final @Nullable IOException failure;

    Pieces(byte[] bytes, int piece, @Nullable IOException failure) {
      this.bytes = ByteBuffer.wrap(bytes);
      this.piece = piece;
      this.failure = failure;
    }

    @Override
    public int read(ByteBuffer to) throws IOException {
      if (!bytes.hasRemaining() && failure != null) {
        throw failure;
      }
      int n = Math.min(piece, Math.min(to.remaining(), bytes.remaining()));
      to.put(bytes.slice(bytes.position(), n));
      bytes.position(bytes.position() + n);
      return n == 0 ? -1 : n;
    }

    @Override
    public boolean isOpen() {
      return true;
    }

    @Override
    public void close() {}
  }
}
