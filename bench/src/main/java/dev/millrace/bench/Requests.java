package dev.millrace.bench;

import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.function.LongFunction;

/**
 * Commands as {@code redis-benchmark} sends them: 16-byte keys {@code key:000000000042}, 64-byte
 * values.
 */
final class Requests {
  static final int KEY_BYTES = 16;

  static final int VALUE_BYTES = 64;

  private static final String VALUE = "x".repeat(VALUE_BYTES);

  private Requests() {}

  static String key(long number) {
    return String.format(Locale.ROOT, "key:%012d", number);
  }

  static byte[] set(long number) {
    return encode("SET", key(number), VALUE);
  }

  static byte[] get(long number) {
    return encode("GET", key(number));
  }

  /** Copies the bytes into an off-heap region of the same length. */
  static Region offHeap(byte[] bytes) {
    Region region = new Region(bytes.length);
    Memory.put(region.address(), bytes, 0, bytes.length);
    return region;
  }

  private static byte[] encode(String... arguments) {
    return RequestWriter.encode(StandardCharsets.US_ASCII, List.of(arguments));
  }

  /** A pipeline of {@code count} requests for distinct keys. */
  static byte[] pipeline(LongFunction<byte[]> request, int count) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (int i = 0; i < count; i++) {
      all.writeBytes(request.apply(i * 7919L));
    }
    return all.toByteArray();
  }
}
