package dev.millrace.engine.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.Channels;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests inserting an aux field into an RDB while the RDB is streamed, with random read sizes. */
class RdbWithAuxTest {

  private final SplittableRandom random = new SplittableRandom(1);

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 9, 200_000})
  void insertingAnAuxFieldShouldNotChangeWhetherTheChecksumIsValid(int bodyBytes)
      throws IOException {
    byte[] body = new byte[bodyBytes];
    random.nextBytes(body);
    byte[] original = rdb("REDIS0011", body);
    byte[] expected = rdb("REDIS0011\372\1n\2vv", body);
    assertThat(withAux(original)).isEqualTo(expected);

    original[original.length - 1] ^= 1;
    expected[expected.length - 1] ^= 1;
    assertThat(withAux(original)).isEqualTo(expected);

    ByteBuffer.wrap(original).putLong(original.length - Long.BYTES, 0);
    ByteBuffer.wrap(expected).putLong(expected.length - Long.BYTES, 0);
    assertThat(withAux(original)).isEqualTo(expected);
  }

  private static byte[] rdb(String head, byte[] body) {
    ByteBuffer all =
        ByteBuffer.allocate(head.length() + body.length + 1 + Long.BYTES)
            .order(ByteOrder.LITTLE_ENDIAN);
    all.put(head.getBytes(StandardCharsets.ISO_8859_1)).put(body).put((byte) RdbFormat.OPCODE_EOF);
    return all.putLong(Crc64.update(Crc64.EMPTY, all.array(), 0, all.position())).array();
  }

  private byte[] withAux(byte[] rdb) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteBuffer part = ByteBuffer.allocate(20);
    try (RdbWithAux in =
        new RdbWithAux(Channels.newChannel(new ByteArrayInputStream(rdb)), Map.of("n", "vv"))) {
      while (in.read(part.clear().limit(random.nextInt(1, part.capacity()))) >= 0) {
        out.write(part.array(), 0, part.position());
      }
    }
    return out.toByteArray();
  }
}
