package dev.millrace.aof.zstd;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.github.luben.zstd.ZstdOutputStreamNoFinalizer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests decoding of plain, compressed and corrupt input, split into reads at random points. */
class EnvelopeReaderTest {
  private static final byte[] STREAM = Envelope.STREAM.bytes();
  private static final byte[] RDB = Envelope.RDB.bytes();

  private final SplittableRandom random = new SplittableRandom(54);

  private record Result(byte[] plain, @Nullable UndecodableException failure) {}

  @ParameterizedTest
  @ValueSource(strings = {"", "V", "VC", "VALKEY080", "REDIS0010", "*1\r\n$4\r\nPING\r\n"})
  void plainInputPassesThrough(String text) throws IOException {
    Result result = read(Envelope.RDB, text.getBytes(US_ASCII), 3);

    assertThat(result.plain()).asString(US_ASCII).isEqualTo(text);
    assertThat(result.failure()).isNull();
  }

  @Test
  void theCompressionHeaderMatchesValkey() {
    assertThat(RDB).asHexString().isEqualTo("56435301020001");
    assertThat(STREAM).asHexString().isEqualTo("56435301020002");
  }

  @Test
  void lz4IsRejectedWithAnErrorNamingTheDirective() throws IOException {
    assertThat(read(Envelope.RDB, hex("5643530101000104224d18"), 99).failure())
        .hasMessageContainingAll("LZ4", "rdbcompression");
    assertThat(read(Envelope.STREAM, hex("5643530101000204224d18"), 99).failure())
        .hasMessageContainingAll("LZ4", "repl-compression");
    assertThat(read(Envelope.STREAM, RDB, 99).failure()).hasMessageContaining("unknown");
  }

  @Test
  void theZstdProgramDecodesOurFrames(@TempDir Path directory) throws Exception {
    byte[] text = text(700_000);
    byte[] noise = new byte[FrameEncoder.PLAIN_BYTES_MAX];
    random.nextBytes(noise);
    byte[] encoded =
        join(frame(noise), oneFrame(text), oneFrame(join(noise, noise)), frame(hex("2a")));

    assertThat(zstd(directory, encoded, "-d"))
        .isEqualTo(join(noise, text, noise, noise, hex("2a")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"-1", "-3", "--no-check", "--no-content-size", "--zstd=wlog=23"})
  @Tag("slow")
  void weDecodeTheFramesOfTheZstdProgram(String option, @TempDir Path directory) throws Exception {
    byte[] plain = join(text(FrameDecoder.HELD_BYTES + 300_000), new byte[400_000]);
    byte[] frame = zstd(directory, plain, option);

    Result result = read(Envelope.STREAM, join(STREAM, frame, frame), 70_000);

    assertThat(result.failure()).isNull();
    assertThat(Arrays.mismatch(result.plain(), join(plain, plain))).isEqualTo(-1);
  }

  @Test
  @Tag("slow")
  void noByteOfACorruptOrTruncatedFrameIsReturned() throws IOException {
    List<Integer> boundaries = new ArrayList<>(List.of(0));
    byte[] plain = {};
    byte[] encoded = STREAM;
    for (int bytes : new int[] {14, 300, 140_000, 1, 2000, 60}) {
      byte[] part = text(bytes);
      plain = join(plain, part);
      encoded = join(encoded, frame(part));
      boundaries.add(plain.length);
    }
    int refused = 0;
    for (int round = 0; round < 1500; round++) {
      byte[] changed = encoded.clone();
      // In every other round, corrupt the first 250 bytes. The frames there are small, so a frame
      // header is hit more often.
      int at = random.nextInt(STREAM.length, round % 2 == 0 ? 250 : encoded.length);
      switch (round % 3) {
        case 0 -> changed[at] ^= (byte) (1 << random.nextInt(8));
        case 1 -> changed[at] = (byte) random.nextInt();
        default -> changed = Arrays.copyOf(encoded, at);
      }

      Result result = read(Envelope.STREAM, changed, round % 5 == 0 ? 40 : 70_000);

      int returned = result.plain().length;
      assertThat(boundaries).as("round %d", round).contains(returned);
      assertThat(Arrays.mismatch(result.plain(), Arrays.copyOf(plain, returned))).isEqualTo(-1);
      UndecodableException failure = result.failure();
      if (failure != null) {
        refused++;
        assertThat(failure)
            .hasMessageContaining("the replication stream is corrupt (zstd frame at");
        assertThat(failure.taintsEarlierBytes()).isFalse();
      } else if (round % 3 != 2) {
        assertThat(returned).as("round %d", round).isEqualTo(plain.length);
      }
    }
    assertThat(refused).isGreaterThan(1400);
  }

  @Test
  void l7_randomFramesAreReportedAsCorrupt() throws IOException {
    for (int round = 0; round < 500; round++) {
      byte[] noise = new byte[random.nextInt(1, 200)];
      random.nextBytes(noise);

      assertThat(read(Envelope.STREAM, join(STREAM, hex("28b52ffd"), noise), 50).failure())
          .hasMessageContaining("is corrupt");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"0069", "00f8", "a001008000", "e0ffffffffffffffff"})
  void l7_aZstdWindowAboveEightMebibytesIsRefused(String header) throws IOException {
    assertThat(read(Envelope.STREAM, join(STREAM, hex("28b52ffd" + header)), 99).failure())
        .hasMessageContaining("window exceeds");
  }

  @Test
  void aChecksumMismatchInvalidatesBytesAlreadyReturned() throws IOException {
    ZstdLibrary.load();
    byte[] first = text(500);
    ByteArrayOutputStream encoded = new ByteArrayOutputStream();
    encoded.writeBytes(STREAM);
    int flushed;
    try (var frame = new ZstdOutputStreamNoFinalizer(encoded).setChecksum(true)) {
      frame.write(first);
      frame.flush();
      flushed = encoded.size();
      frame.write(text(500));
    }
    byte[] bytes = encoded.toByteArray();
    bytes[bytes.length - 1] ^= 1;

    Result paused = read(Envelope.STREAM, new Pieces(bytes, flushed));
    Result atOnce = read(Envelope.STREAM, new Pieces(bytes, bytes.length));

    assertThat(paused.plain()).isEqualTo(first);
    assertThat(paused.failure()).matches(UndecodableException::taintsEarlierBytes);
    assertThat(atOnce.plain()).isEmpty();
    assertThat(atOnce.failure()).matches(failure -> !failure.taintsEarlierBytes());
  }

  @ParameterizedTest
  @ValueSource(ints = {100, FrameDecoder.HELD_BYTES + (128 << 10), 3 * FrameDecoder.HELD_BYTES + 1})
  void theLastRdbBytesAreWithheldUntilVerified(int bytes) throws IOException {
    byte[] encoded = join(RDB, oneFrame(text(bytes)));
    encoded[encoded.length - 1] ^= 1;

    Result result = read(Envelope.RDB, encoded, 70_000);

    assertThat(result.plain().length).isLessThan(bytes);
    assertThat(result.failure()).hasMessageContainingAll("the RDB is corrupt", "checksum");
  }

  private Result read(Envelope content, byte[] bytes, int readBytesMax) throws IOException {
    return read(
        content,
        new Pieces(bytes, 0) {
          @Override
          int nextEnd(int position) {
            return position + random.nextInt(readBytesMax + 1);
          }
        });
  }

  private Result read(Envelope content, Pieces source) throws IOException {
    ByteArrayOutputStream plain = new ByteArrayOutputStream();
    ByteBuffer buffer = ByteBuffer.allocate(random.nextInt(1000, 100_000));
    try (EnvelopeReader reader = new EnvelopeReader(source, content)) {
      while (reader.read(buffer.clear()) >= 0) {
        plain.write(buffer.array(), 0, buffer.position());
      }
      return new Result(plain.toByteArray(), null);
    } catch (UndecodableException e) {
      return new Result(plain.toByteArray(), e);
    }
  }

  /** A channel that delivers its bytes in two reads. A subclass can choose other split points. */
  private static class Pieces implements ReadableByteChannel {
    private final byte[] bytes;
    private final int pause;
    private int position;

    Pieces(byte[] bytes, int pause) {
      this.bytes = bytes;
      this.pause = pause;
    }

    int nextEnd(int from) {
      return from < pause ? pause : bytes.length;
    }

    @Override
    public int read(ByteBuffer into) {
      if (position == bytes.length) {
        return -1;
      }
      int count = Math.min(into.remaining(), Math.min(bytes.length, nextEnd(position)) - position);
      into.put(bytes, position, count);
      position += count;
      return count;
    }

    @Override
    public boolean isOpen() {
      return true;
    }

    @Override
    public void close() {}
  }

  private static byte[] frame(byte[] plain) throws IOException {
    ByteBuffer into = ByteBuffer.allocateDirect(FrameEncoder.ENCODED_BYTES_MAX);
    try (FrameEncoder encoder = new FrameEncoder()) {
      encoder.frame(ByteBuffer.allocateDirect(plain.length).put(plain).flip(), into);
    }
    return written(into);
  }

  private static byte[] oneFrame(byte[] plain) throws IOException {
    ByteArrayOutputStream frame = new ByteArrayOutputStream();
    ByteBuffer piece = ByteBuffer.allocateDirect(FrameEncoder.PLAIN_BYTES_MAX);
    ByteBuffer into = ByteBuffer.allocateDirect(FrameEncoder.ENCODED_BYTES_MAX);
    try (FrameEncoder encoder = new FrameEncoder()) {
      for (int at = 0; at < plain.length; at += piece.capacity()) {
        piece.clear().put(plain, at, Math.min(piece.capacity(), plain.length - at));
        encoder.append(piece.flip(), into.clear());
        frame.writeBytes(written(into));
      }
      encoder.finish(into.clear());
    }
    return join(frame.toByteArray(), written(into));
  }

  private static byte[] written(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.position()];
    buffer.get(0, bytes);
    return bytes;
  }

  private static byte[] zstd(Path directory, byte[] input, String option) throws Exception {
    Path file = Files.write(directory.resolve("input"), input);
    Process zstd = new ProcessBuilder("zstd", option, "-c", file.toString()).start();
    byte[] output = zstd.getInputStream().readAllBytes();
    assertThat(zstd.waitFor()).isZero();
    return output;
  }

  private byte[] text(int bytes) {
    StringBuilder text = new StringBuilder();
    while (text.length() < bytes) {
      text.append("*2\r\n$4\r\nINCR\r\n$9\r\nvisits:")
          .append(random.nextInt(10, 100))
          .append("\r\n");
    }
    return Arrays.copyOf(text.toString().getBytes(US_ASCII), bytes);
  }

  private static byte[] hex(String digits) {
    return HexFormat.of().parseHex(digits);
  }

  private static byte[] join(byte[]... parts) {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    Arrays.stream(parts).forEach(all::writeBytes);
    return all.toByteArray();
  }
}
