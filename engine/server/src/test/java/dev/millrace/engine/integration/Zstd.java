package dev.millrace.engine.integration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.aof.zstd.Envelope;
import dev.millrace.engine.testing.Program;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * Runs the {@code zstd} command-line tool, to compress and decompress data as another server would.
 */
public final class Zstd {
  private Zstd() {}

  /** Compresses the data into one zstd frame with a checksum. */
  public static byte[] frame(Path directory, byte[] plain) throws IOException {
    return run(directory, plain, "-3");
  }

  /**
   * Compresses the data in Valkey 9.2's file format: the {@link Envelope} header, followed by one
   * zstd frame.
   */
  public static byte[] wrap(Path directory, Envelope envelope, byte[] plain) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    bytes.writeBytes(envelope.bytes());
    bytes.writeBytes(frame(directory, plain));
    return bytes.toByteArray();
  }

  /**
   * Checks that the data starts with the {@link Envelope} header, and decompresses the remaining
   * bytes.
   */
  public static byte[] unwrap(Path directory, Envelope envelope, byte[] bytes) throws IOException {
    assertThat(bytes).startsWith(envelope.bytes());
    return run(directory, Arrays.copyOfRange(bytes, envelope.bytes().length, bytes.length), "-d");
  }

  private static byte[] run(Path directory, byte[] input, String option) throws IOException {
    Files.write(directory.resolve("zstd-in"), input);
    String _ =
        Program.run(directory, "zstd", option, "-f", "zstd-in", "-o", "zstd-out").outputOfSuccess();
    return Files.readAllBytes(directory.resolve("zstd-out"));
  }
}
