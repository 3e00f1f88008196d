package dev.millrace.aof.zstd;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SeekableFormatTest {
  private static final int FRAME = SeekTable.FRAME_BYTES;
  private static final byte[] METADATA = "an index".getBytes(US_ASCII);

  private final SplittableRandom random = new SplittableRandom(7);

  @ParameterizedTest
  @ValueSource(ints = {0, 1, FRAME - 1, FRAME, FRAME + 1, 3 * FRAME + 99})
  void anyRangeReadsBackUnchanged(int size) throws IOException {
    byte[] plain = text(size);
    byte[] stored = compress(plain, METADATA);
    ByteSource source = ByteSource.of(stored);
    SeekTable table = SeekTable.read("x", source, stored.length);

    assertThat(table.plainBytes()).isEqualTo(size);
    assertThat(table.readMetadata("x", source)).isEqualTo(METADATA);
    try (SeekableReader reader = new SeekableReader("x", source, table)) {
      for (int i = 0; i < 20; i++) {
        int from = random.nextInt(size + 1);
        ByteBuffer range = ByteBuffer.allocate(random.nextInt(size - from + 1));
        assertThat(reader.readFully(range, from)).isTrue();
        assertThat(range.flip()).isEqualTo(ByteBuffer.wrap(plain, from, range.limit()));
      }
      assertThat(reader.readFully(ByteBuffer.allocate(1), size)).isFalse();
    }
  }

  @Test
  void incompressibleDataBarelyGrows() throws IOException {
    byte[] plain = new byte[2 * FRAME];
    random.nextBytes(plain);
    byte[] stored = compress(plain, new byte[0]);

    assertThat(stored.length).isLessThan(plain.length + plain.length / 1000);
    assertThat(decompress(stored)).isEqualTo(plain);
  }

  @Test
  void theZstdProgramRestoresThePlainBytes(@TempDir Path directory) throws Exception {
    byte[] plain = text(2 * FRAME + 5);
    Path file = Files.write(directory.resolve("x.zst"), compress(plain, METADATA));

    Process zstd = new ProcessBuilder("zstd", "-d", "-c", file.toString()).start();

    assertThat(zstd.getInputStream().readAllBytes()).isEqualTo(plain);
    assertThat(zstd.waitFor()).isZero();
  }

  @Test
  void aFlippedBitNeverYieldsWrongData() throws IOException {
    byte[] plain = text(FRAME + 1000);
    byte[] stored = compress(plain, new byte[0]);
    int found = 0;
    // Flip every bit of the first frame's header and of the seek table. Elsewhere, flip only a
    // sample.
    for (int bit = 0; bit < stored.length * 8; ) {
      stored[bit / 8] ^= (byte) (1 << bit % 8);
      try {
        assertThat(Arrays.equals(decompress(stored), plain)).as("bit %d", bit).isTrue();
      } catch (CorruptFrameException e) {
        found++;
      }
      stored[bit / 8] ^= (byte) (1 << bit % 8);
      int tail = (stored.length - 40) * 8;
      bit = bit < 12 * 8 || bit >= tail ? bit + 1 : Math.min(tail, bit + 9973);
    }
    assertThat(found).isGreaterThan(400);
  }

  @Test
  void theErrorIdentifiesTheCorruptFrame() throws IOException {
    byte[] stored = compress(text(2 * FRAME), new byte[0]);
    long second = SeekTable.read("x", ByteSource.of(stored), stored.length).position(1);
    stored[(int) second + 500] ^= 1;

    assertThatThrownBy(() -> decompress(stored))
        .isInstanceOf(CorruptFrameException.class)
        .hasMessageStartingWith("x is corrupt (zstd frame 1 at byte " + second + ": ");
  }

  @Test
  void everyTruncationIsDetected() throws IOException {
    byte[] stored = compress(text(600), METADATA);
    for (int length = 0; length < stored.length; length++) {
      byte[] cut = Arrays.copyOf(stored, length);
      assertThatThrownBy(() -> decompress(cut)).isInstanceOf(CorruptFrameException.class);
    }
  }

  private byte[] text(int size) {
    byte[] bytes = new byte[size];
    for (int i = 0; i < size; i++) {
      bytes[i] = (byte) ('a' + random.nextInt(4));
    }
    return bytes;
  }

  private byte[] compress(byte[] plain, byte[] metadata) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (SeekableWriter writer =
        new SeekableWriter((bytes, position) -> {
          assertThat(position).isEqualTo(out.size());
          Channels.newChannel(out).write(bytes);
        })) {
      for (int at = 0; at < plain.length; ) {
        int length = Math.min(plain.length - at, 1 + random.nextInt(2 * FRAME));
        writer.write(ByteBuffer.wrap(plain, at, length));
        at += length;
      }
      assertThat(writer.finish(metadata).storedBytes()).isEqualTo(out.size());
    }
    return out.toByteArray();
  }

  private static byte[] decompress(byte[] stored) throws IOException {
    ByteSource source = ByteSource.of(stored);
    SeekTable table = SeekTable.read("x", source, stored.length);
    ByteBuffer plain = ByteBuffer.allocate((int) table.plainBytes());
    try (SeekableReader reader = new SeekableReader("x", source, table)) {
      assertThat(reader.readFully(plain, 0)).isTrue();
    }
    return plain.array();
  }
}
