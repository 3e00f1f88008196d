package dev.millrace.engine.snapshot;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.snapshot.RdbHeader.ReplicationPoint;
import java.io.IOException;
import java.nio.channels.WritableByteChannel;
import java.nio.charset.StandardCharsets;
import java.util.Map;

/**
 * Writes a version 10 RDB file to a channel through a 256 KiB buffer. A string that is being
 * compressed waits in {@link PackedBlocks}.
 *
 * <p>Call order: {@link #header}; for each database, {@link #database} and its keys; for each key,
 * optionally {@link #expiry} and {@link #idle} or {@link #frequency}, then {@link #string} or
 * {@link #integer}; finally {@link #finish}. A database may be selected repeatedly.
 *
 * <p>The channel must be blocking and is not closed here. After an {@link IOException} the file is
 * invalid and only {@link #close} may be called.
 *
 * <p>Owned by: one thread.
 */
public final class RdbWriter implements AutoCloseable {
  private static final int BUFFER_BYTES = 256 << 10;

  private final RdbOutput out;
  private final StringEncoder strings;
  private final boolean checksum;

  /**
   * @param channel the destination
   * @param compress whether to compress strings of more than 20 bytes ({@code rdbcompression})
   * @param checksum whether to compute the checksum ({@code rdbchecksum}); otherwise it is written
   *     as 0
   */
  public RdbWriter(WritableByteChannel channel, boolean compress, boolean checksum) {
    this.out = new RdbOutput(channel, BUFFER_BYTES, checksum);
    this.strings = new StringEncoder(out, compress, new LzfAttempts());
    this.checksum = checksum;
  }

  /** Bounds the memory for a long string. */
  void overflowTo(PackedBlocks.Overflow overflow) {
    strings.overflowTo(overflow);
  }

  /** Number of bytes written so far, including those still in the buffer. */
  public long bytes() {
    return out.bytes();
  }

  /** Writes the magic, version and aux fields. */
  public void header(RdbHeader header) throws IOException {
    byte[] magic =
        "REDIS%04d".formatted(RdbFormat.VERSION_WRITTEN).getBytes(StandardCharsets.US_ASCII);
    out.putBytes(magic, 0, magic.length);
    aux("redis-ver", header.redisVersion());
    aux("redis-bits", "64");
    aux("ctime", Long.toString(header.createdSeconds()));
    aux(RdbHeader.USED_MEMORY, Long.toString(header.usedMemoryBytes()));
    ReplicationPoint replication = header.replication();
    if (replication != null) {
      aux("repl-stream-db", Integer.toString(replication.selectedDatabase()));
      aux("repl-id", replication.id());
      aux("repl-offset", Long.toString(replication.offset()));
      if (replication.hasLocalWrites()) {
        aux(ReplicationPoint.LOCAL_WRITES, "1");
      }
    }
    aux("aof-base", header.aofBase() ? "1" : "0");
    for (Map.Entry<String, String> field : header.extraFields().entrySet()) {
      aux(field.getKey(), field.getValue());
    }
  }

  /** Writes an aux field. Readers ignore field names that they do not know. */
  public void aux(String name, String value) throws IOException {
    out.putByte(RdbFormat.OPCODE_AUX);
    strings.put(name.getBytes(StandardCharsets.UTF_8));
    strings.put(value.getBytes(StandardCharsets.UTF_8));
  }

  /** Writes the source code of a function library. */
  public void functionLibrary(byte[] source) throws IOException {
    out.putByte(RdbFormat.OPCODE_FUNCTION);
    try (Region copy = new Region(Math.max(1, source.length))) {
      Memory.put(copy.address(), source, 0, source.length);
      strings.put(copy.address(), source.length);
    }
  }

  /** The keys that follow belong to database {@code index}. */
  public void database(int index) throws IOException {
    out.putByte(RdbFormat.OPCODE_SELECT_DATABASE);
    out.putLength(index);
  }

  /**
   * Writes a sizing hint: the selected database's total key count and its count of keys with an
   * expiry.
   */
  public void sizes(long keys, long expiring) throws IOException {
    out.putByte(RdbFormat.OPCODE_RESIZE_DATABASE);
    out.putLength(keys);
    out.putLength(expiring);
  }

  /** Writes the expiry time of the next key, in Unix milliseconds. */
  public void expiry(long atMillis) throws IOException {
    out.putByte(RdbFormat.OPCODE_EXPIRY_MILLIS);
    out.putLong(atMillis);
  }

  /** Writes the LRU idle time of the next key. */
  public void idle(long seconds) throws IOException {
    out.putByte(RdbFormat.OPCODE_IDLE);
    out.putLength(seconds);
  }

  /** Writes the LFU counter of the next key, 0 to 255. */
  public void frequency(int counter) throws IOException {
    out.putByte(RdbFormat.OPCODE_FREQUENCY);
    out.putByte(counter);
  }

  /** Writes a key with a string value. */
  public void string(long keyAddress, int keyLength, long valueAddress, long valueLength)
      throws IOException {
    stringKey(keyAddress, keyLength);
    strings.put(valueAddress, valueLength);
  }

  /** Writes a key with an integer-encoded string value. */
  public void integer(long keyAddress, int keyLength, long value) throws IOException {
    stringKey(keyAddress, keyLength);
    strings.integer(value);
  }

  /**
   * Writes the value type and starts the key. Pass the key's bytes to {@link #piece} afterwards.
   */
  void beginKey(int type, int keyLength) throws IOException {
    out.putByte(type);
    strings.begin(keyLength);
  }

  /** Begins a string of {@code bytes} bytes. */
  void beginString(long bytes) throws IOException {
    strings.begin(bytes);
  }

  void piece(long address, long bytes) throws IOException {
    strings.piece(address, bytes);
  }

  void endString() throws IOException {
    strings.end();
  }

  void integer(long value) throws IOException {
    strings.integer(value);
  }

  void length(long value) throws IOException {
    out.putLength(value);
  }

  void eightBytes(long bits) throws IOException {
    out.putLong(bits);
  }

  void raw(long address, long bytes) throws IOException {
    out.putBytes(address, bytes);
  }

  /** Writes the EOF marker and checksum, and flushes. */
  public void finish() throws IOException {
    out.putByte(RdbFormat.OPCODE_EOF);
    out.putLong(checksum ? out.crc() : 0);
    out.flush();
  }

  private void stringKey(long keyAddress, int keyLength) throws IOException {
    out.putByte(RdbFormat.TYPE_STRING);
    strings.put(keyAddress, keyLength);
  }

  /** Frees the buffers. */
  @Override
  public void close() {
    strings.close();
    out.close();
  }
}
