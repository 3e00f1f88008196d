package dev.millrace.aof;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.TreeSet;
import java.util.zip.CRC32C;

/**
 * Generates random commands from a seed. Records all bytes, and the offset at which each command or
 * transaction ends.
 */
public final class TestStream {
  private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
  private final TreeSet<Long> boundaries = new TreeSet<>();
  private final java.util.random.RandomGenerator random;
  private int number;

  public TestStream(long seed) {
    this.random = new java.util.SplittableRandom(seed);
    boundaries.add(0L);
  }

  public static byte[] command(String... arguments) {
    StringBuilder text = new StringBuilder("*" + arguments.length + "\r\n");
    for (String argument : arguments) {
      text.append('$').append(argument.length()).append("\r\n").append(argument).append("\r\n");
    }
    return text.toString().getBytes(StandardCharsets.ISO_8859_1);
  }

  public static byte[] select(int db) {
    return command("SELECT", Integer.toString(db));
  }

  public static byte[] checksum(byte[] command) {
    CRC32C crc = new CRC32C();
    crc.update(command);
    return command("PING", "crc32c:%08x".formatted(crc.getValue()));
  }

  /**
   * Appends a SET larger than a disk page, preceded by its checksum. In half of the calls, the
   * value is all zero bytes.
   */
  byte[] nextLong() {
    String value = (random.nextBoolean() ? "v" : "\0").repeat(random.nextInt(4100, 6000));
    byte[] set = command("SET", "long", value);
    ByteArrayOutputStream both = new ByteArrayOutputStream();
    both.writeBytes(add(checksum(set)));
    both.writeBytes(add(set));
    return both.toByteArray();
  }

  public byte[] add(byte[] unit) {
    bytes.writeBytes(unit);
    boundaries.add((long) bytes.size());
    return unit;
  }

  /** Appends and returns a SET or, occasionally, a transaction of two commands. */
  public byte[] next() {
    number++;
    String value = "v".repeat(random.nextInt(0, 120)) + number;
    byte[] set = command("SET", "key" + random.nextInt(50), value);
    if (random.nextInt(8) != 0) {
      return add(set);
    }
    ByteArrayOutputStream unit = new ByteArrayOutputStream();
    unit.writeBytes(command("MULTI"));
    unit.writeBytes(set);
    unit.writeBytes(command("INCR", "counter"));
    unit.writeBytes(command("EXEC"));
    return add(unit.toByteArray());
  }

  public long end() {
    return bytes.size();
  }

  public byte[] bytes() {
    return bytes.toByteArray();
  }

  public byte[] bytes(long from, long to) {
    return Arrays.copyOfRange(bytes.toByteArray(), (int) from, (int) to);
  }

  /** Returns the last command or transaction boundary at or before {@code offset}. */
  long boundaryBefore(long offset) {
    return boundaries.floor(offset);
  }

  boolean isBoundary(long offset) {
    return boundaries.contains(offset);
  }
}
