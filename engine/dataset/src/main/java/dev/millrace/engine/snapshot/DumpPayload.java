package dev.millrace.engine.snapshot;

import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.value.StoredType;
import dev.millrace.engine.value.ValueSink;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;
import java.util.function.Consumer;

/**
 * The payload of DUMP and RESTORE: an RDB-encoded value, the RDB version and a checksum.
 *
 * <pre>
 * type (1 byte)  value  annotations  version (2 bytes, little-endian)  crc64 (8 bytes, little-endian)
 * </pre>
 *
 * <p>Annotations are Millrace-specific metadata. Redis and Valkey stop reading after the value, so
 * they accept a payload with annotations.
 *
 * <p>An instance encodes or decodes one payload at a time; the result is valid until the next call.
 * A caller that may be the last for a long time ends with {@link #done}.
 *
 * <p>Owned by: executor thread.
 */
public final class DumpPayload implements AutoCloseable {
  /** The result of decoding a payload. */
  public enum Verdict {
    /** The payload is accepted and its value can be read. */
    SOUND,
    /** Reply with {@code ERR DUMP payload version or checksum are wrong}. */
    WRONG_VERSION_OR_CHECKSUM,
    /** Reply with {@code ERR Bad data format}. */
    BAD_FORMAT
  }

  private static final int BUFFER_BYTES = 16 << 10;
  private static final int LISTPACK_FRAMING_BYTES = 64;

  private final RdbOutput out = new RdbOutput(null, BUFFER_BYTES, true);
  private final StringEncoder strings = new StringEncoder(out, false);
  private final RdbInput in = new RdbInput();
  private final GrowingBuffer value = GrowingBuffer.staged(BUFFER_BYTES);

  private final RdbValueSource source = new RdbValueSource(in, value, true);
  private final PayloadSink sink = new PayloadSink(out, strings);

  private long stringBytesMax = Long.MAX_VALUE;
  private int type;
  private boolean newerVersion;
  private boolean hasChecksum;
  private boolean isInteger;
  private boolean ignoresChecksum;

  /**
   * Encodes a string value.
   *
   * @param compress the setting {@code rdbcompression}
   */
  public void encodeString(long address, long bytes, boolean compress) {
    restart();
    try {
      out.putByte(RdbFormat.TYPE_STRING);
      strings.compress(compress);
      strings.put(address, bytes);
      PayloadFooter.write(out);
    } catch (IOException e) {
      throw new IllegalArgumentException("a value of " + bytes + " bytes is too large for DUMP", e);
    }
  }

  /** Encodes a string value that is the decimal form of a number. */
  public void encodeInteger(long number) {
    restart();
    try {
      out.putByte(RdbFormat.TYPE_STRING);
      strings.integer(number);
      PayloadFooter.write(out);
    } catch (IOException e) {
      throw new IllegalStateException("a number always fits", e);
    }
  }

  /**
   * Encodes a value of any type.
   *
   * @param types the serializers for non-string values
   * @param compress the setting {@code rdbcompression}
   * @return false if the payload would exceed 2 GiB
   */
  public boolean encode(long entry, StoredTypes types, boolean compress) {
    return encodeAs(entry, types, compress, StoredType::save);
  }

  /** Like {@link #encode}, but leaves out the value's references to other keys. */
  public boolean encodeUnlinked(long entry, StoredTypes types, boolean compress) {
    return encodeAs(entry, types, compress, StoredType::saveUnlinked);
  }

  private interface Form {
    void save(StoredType type, long entry, ValueSink to);
  }

  private boolean encodeAs(long entry, StoredTypes types, boolean compress, Form form) {
    if (Entry.isInt(entry)) {
      encodeInteger(Entry.longValue(entry));
      return true;
    }
    if (Entry.type(entry) == Entry.STRING) {
      encodeString(Entry.valueAddress(entry), Entry.valueLength(entry), compress);
      return true;
    }
    begin(compress);
    form.save(types.of(entry), entry, sink);
    return finish();
  }

  /** Like {@link #encode(long, StoredTypes, boolean)}, for a value that the caller serializes. */
  public boolean encode(Consumer<ValueSink> value, boolean compress) {
    begin(compress);
    value.accept(sink);
    return finish();
  }

  private void begin(boolean compress) {
    restart();
    strings.compress(compress);
  }

  private boolean finish() {
    try {
      sink.rethrow();
      PayloadFooter.write(out);
      return true;
    } catch (IOException e) {
      restart();
      return false;
    }
  }

  /** The address of the encoded payload. */
  public long address() {
    return out.address();
  }

  /** Number of bytes of the encoded payload. */
  public int length() {
    return (int) out.bytes();
  }

  /** Disables checksum validation, for testing with corrupt payloads. */
  public void ignoresChecksum(boolean ignores) {
    ignoresChecksum = ignores;
  }

  /** Decodes a payload, whose memory must stay valid while the value is in use. */
  public Verdict decode(long address, long bytes) {
    return decode(address, bytes, true);
  }

  /** Like {@link #decode(long, long)}, but can insist on a checksum, as Redis 7.0 does. */
  public Verdict decode(long address, long bytes, boolean mayLackChecksum) {
    value.clear();
    type = -1;
    newerVersion = false;
    isInteger = false;
    boolean _ = source.takeWidened();
    if (bytes < PayloadFooter.BYTES
        || !(ignoresChecksum || PayloadFooter.isValid(address, bytes, mayLackChecksum))) {
      return Verdict.WRONG_VERSION_OR_CHECKSUM;
    }
    in.wrap(address, bytes - PayloadFooter.BYTES);
    try {
      int version = PayloadFooter.version(address, bytes);
      int octet = in.readByte("a value type");
      if (octet == RdbFormat.OPCODE_KEY_METADATA && !RdbFormat.isValkey(version)) {
        ModuleData.skipKeyMetadata(in);
        octet = in.readByte("a value type");
      }
      type = RdbFormat.type(octet, version);
      newerVersion = version > RdbFormat.VERSION_WRITTEN;
      hasChecksum = PayloadFooter.checksum(address, bytes) != 0;
      in.limitExpansion(expansionLimit());
      if (type != RdbFormat.TYPE_STRING) {
        return RdbFormat.typeName(type).equals("unknown") ? Verdict.BAD_FORMAT : Verdict.SOUND;
      }
      isInteger = in.readString(value, "a string value");
      return Verdict.SOUND;
    } catch (IOException e) {
      return Verdict.BAD_FORMAT;
    }
  }

  /** Limits how long a decompressed string, or element of a collection, may be from now on. */
  public void limitStrings(long bytesMax) {
    stringBytesMax = bytesMax;
    in.limitExpansion(bytesMax);
  }

  private long expansionLimit() {
    if (type == RdbFormat.TYPE_STRING || stringBytesMax > Integer.MAX_VALUE) {
      return stringBytesMax;
    }
    // Ordinary commands can make a stream's entry or a module's value longer than any argument.
    String name = RdbFormat.typeName(type);
    return name.startsWith("stream") || name.startsWith("module")
        ? Long.MAX_VALUE
        : stringBytesMax + LISTPACK_FRAMING_BYTES;
  }

  /** Whether the value could not be read because of {@link #limitStrings}. */
  public boolean isTooLong() {
    return in.hasExceededLimit();
  }

  /** The type byte of the decoded payload, -1 when it has none. */
  public int type() {
    return type;
  }

  /** Whether the decoded payload's RDB version is too new for Redis 7.0. */
  public boolean isNewerVersion() {
    return newerVersion;
  }

  /**
   * Whether a replica might refuse or misread the payload whose value was just loaded, but not its
   * {@link #encode}d form.
   */
  public boolean needsReencoding() {
    return source.takeWidened() || !hasChecksum || newerVersion;
  }

  /** Whether the decoded value is a string. Other types must be read from {@link #source}. */
  public boolean isString() {
    return type == RdbFormat.TYPE_STRING;
  }

  /**
   * Returns the source from which a non-string value can be read once. The value has not been
   * validated yet.
   */
  public ValueSource source() {
    return source;
  }

  /** True when the decoded value is stored as a number. */
  public boolean isInteger() {
    return isInteger;
  }

  /** The number, when {@link #isInteger}. */
  public long integer() {
    return in.integer();
  }

  /** The address of the decoded string, when not {@link #isInteger}. */
  public long valueAddress() {
    return in.stringAddress();
  }

  /** Number of bytes of the decoded string, when not {@link #isInteger}. */
  public long valueLength() {
    return in.stringLength();
  }

  /** Signals that the result is no longer in use, and frees the buffers if they have grown. */
  public void done() {
    restart();
    value.clear();
  }

  private void restart() {
    out.restart();
    strings.reset();
  }

  /** Frees the buffers. */
  @Override
  public void close() {
    strings.close();
    out.close();
    in.close();
    value.close();
  }
}
