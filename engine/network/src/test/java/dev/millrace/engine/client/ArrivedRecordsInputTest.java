package dev.millrace.engine.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class ArrivedRecordsInputTest {
  private static final int RECORD = 16 << 10;

  private final byte[] arrived = new byte[3 * RECORD + RECORD / 2];
  private final InputStream socket = new ByteArrayInputStream(arrived);
  private final InputStream oneRecordPerRead =
      new FilterInputStream(socket) {
        @Override
        public int read(byte[] into, int offset, int length) throws IOException {
          return in.read(into, offset, Math.min(length, RECORD));
        }
      };

  @Test
  void aReadShouldReturnTheWholeRecordsAndNotWaitForAPartialOne() throws IOException {
    new SplittableRandom(1).nextBytes(arrived);
    byte[] into = new byte[8 * RECORD];

    int count = new ArrivedRecordsInput(oneRecordPerRead, socket).read(into, 1, into.length - 1);

    assertThat(Arrays.copyOfRange(into, 1, 1 + count))
        .isEqualTo(Arrays.copyOf(arrived, 3 * RECORD));
  }

  @Test
  void theEndOfTheSessionShouldFollowTheLastBytes() throws IOException {
    InputStream input = new ArrivedRecordsInput(new ByteArrayInputStream(new byte[5]), socket);

    assertThat(input.read(new byte[RECORD])).isEqualTo(5);
    assertThat(input.read(new byte[RECORD])).isEqualTo(-1);
  }
}
