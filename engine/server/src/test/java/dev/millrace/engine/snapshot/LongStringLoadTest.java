package dev.millrace.engine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.CommandRunner;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Staging;
import dev.millrace.engine.value.ValueSource;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a load frees the buffer of a long string while it fills the final block. */
class LongStringLoadTest {
  private static final int BYTES = (int) (2 * Staging.STEP_BYTES + 12_345);

  private final byte[] text = Bytes.text(new SplittableRandom(1), BYTES);

  @ParameterizedTest
  @CsvSource({
    "SET k $, GET k",
    "RPUSH k a $ b, LRANGE k 0 -1",
    "HSET k a b f $ c d, HMGET k a f c",
    "HSET k a b $ v c d, HMGET k a $ c",
    "SADD k a $ b, SMISMEMBER k a $ b",
    "ZADD k 1 a 2 $ 3 b, ZMSCORE k a $ b",
    "XADD k 1-1 f $, XRANGE k - +"
  })
  void shouldStoreALongStringWithoutHoldingItTwice(String write, String read) throws IOException {
    try (CommandRunner source = new CommandRunner(1)) {
      source.wire(words(write));
      for (String compression : List.of("yes", "no")) {
        try (CommandRunner target = new CommandRunner(1)) {
          Watched loader = new Watched(new KeyspaceLoader(target.keyspace()));
          byte[] rdb = rdbOf(source, compression.equals("yes"));
          try (RdbReader reader =
              new RdbReader(Channels.newChannel(new ByteArrayInputStream(rdb)), 16, true)) {
            reader.read(loader);
          }

          assertThat(loader.freed).containsExactly(true);
          assertThat(target.wire(words(read)).equals(source.wire(words(read)))).isTrue();
        }
      }
    }
  }

  @Test
  void shouldFreeStagedCompressedBytesWhileItExpandsThem() {
    byte[] literals = new byte[BYTES / 32 * 33];
    Arrays.fill(literals, (byte) 31);
    try (Bytes source = Bytes.of(literals);
        Bytes target = Bytes.of(new byte[BYTES / 32 * 32])) {
      Staging.open(source.address(), source.length());
      boolean isSound =
          LzfDecoder.expand(source.address(), source.length(), target.address(), target.length());
      Staging.close(source.address(), source.length());

      assertThat(isSound).isTrue();
      assertThat(Arrays.mismatch(Memory.bytes(target.address(), target.length()), literals))
          .isEqualTo(target.length());
      assertThat(Memory.getLong(source.address() + BYTES / 2)).isZero();
    }
  }

  private Object[] words(String command) {
    return Arrays.stream(command.split(" ")).map(w -> w.equals("$") ? text : w).toArray();
  }

  /** An RDB without a checksum that holds the key "k". */
  private static byte[] rdbOf(CommandRunner runner, boolean compress) {
    try (DumpPayload payload = new DumpPayload();
        Bytes key = Bytes.of("k")) {
      long hash = runner.keyspace().hash(key.address(), 1);
      long entry = runner.keyspace().database(0).find(key.address(), 1, hash);
      payload.encode(entry, new StoredTypes(runner.keyspace()), compress);
      byte[] dump = Memory.bytes(payload.address(), payload.length());
      ByteArrayOutputStream rdb = new ByteArrayOutputStream();
      rdb.writeBytes("REDIS0010".getBytes(StandardCharsets.US_ASCII));
      rdb.writeBytes(new byte[] {dump[0], 1, 'k'});
      rdb.write(dump, 1, dump.length - 1 - PayloadFooter.BYTES);
      rdb.write(RdbFormat.OPCODE_EOF);
      rdb.writeBytes(new byte[Long.BYTES]);
      return rdb.toByteArray();
    }
  }

  /** Records for each long string whether its buffer was freed before the next read. */
  private static final class Watched implements RdbVisitor {
    final List<Boolean> freed = new ArrayList<>();
    private final KeyspaceLoader loader;
    private long longString;

    Watched(KeyspaceLoader loader) {
      this.loader = loader;
    }

    @Override
    public void string(RdbEntry entry, long address, long bytes) {
      longString = address;
      loader.string(entry, address, bytes);
      record();
    }

    @Override
    public void value(RdbEntry entry, int rdbType, ValueSource from) throws IOException {
      Object watched =
          Proxy.newProxyInstance(
              ValueSource.class.getClassLoader(),
              new Class<?>[] {ValueSource.class},
              (_, method, arguments) -> {
                if (!List.of("string", "listpack").contains(method.getName())) {
                  return method.invoke(from, arguments);
                }
                record();
                Object result = method.invoke(from, arguments);
                longString = from.bytes() >= BYTES ? from.address() : 0;
                return result;
              });
      loader.value(entry, rdbType, (ValueSource) watched);
      record();
    }

    @Override
    public void integer(RdbEntry entry, long value) {
      loader.integer(entry, value);
    }

    private void record() {
      if (longString != 0) {
        freed.add(Memory.getLong(longString + BYTES / 4) == 0);
        longString = 0;
      }
    }
  }
}
