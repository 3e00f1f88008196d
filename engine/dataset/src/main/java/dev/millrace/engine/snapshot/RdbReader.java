package dev.millrace.engine.snapshot;

import dev.millrace.engine.keyspace.SkippedData;
import dev.millrace.engine.keyspace.UserData;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.value.ValueFormatException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.StringJoiner;

/**
 * A streaming parser for Redis and Valkey RDB data. Supports all versions up to Redis 8.12 and
 * Valkey 9.2, and newer ones that contain only known value types.
 *
 * <p>The source is a blocking channel: a file, a socket, or {@code Channels.newChannel(stream)}.
 * Memory use is one buffer plus the current string until it is stored, and grows only with bytes
 * received, so a corrupt length cannot exhaust memory. Corruption raises an {@link
 * RdbFormatException} with the offset; exceptions from the source propagate unchanged.
 *
 * <p>The reader may buffer bytes past the end of the RDB, as in an AOF with an RDB preamble or a
 * replication stream. {@link #trailingBytes} returns them.
 *
 * <p>Owned by: one thread.
 */
public final class RdbReader implements AutoCloseable {
  /**
   * A Valkey RDB can record unfinished imports of hash slots. The reader reports each import as an
   * aux field named {@code slot-import:NAME}. The field's value lists the slot ranges, such as
   * {@code 0-99 200-299}.
   */
  public static final String SLOT_IMPORT_FIELD = "slot-import:";

  private static final int SLOT_RANGES_MAX = 16_384;
  private static final int BUFFER_BYTES = 256 << 10;
  private static final int KEY_SHOWN_BYTES = 64;

  private final RdbInput in;
  private final int databases;
  private final boolean checksum;
  private final RdbEntry entry = new RdbEntry();
  private final GrowingBuffer key = new GrowingBuffer(4 << 10);
  private final GrowingBuffer value = GrowingBuffer.staged(64 << 10);
  private final RdbValueSource values;
  private int version;
  private boolean isBlessed;

  /**
   * @param source a blocking channel; not closed here
   * @param databases the number of databases; a higher database index is rejected
   * @param checksum whether to verify the checksum at the end ({@code rdbchecksum})
   */
  public RdbReader(ReadableByteChannel source, int databases, boolean checksum) {
    this(source, databases, checksum, BUFFER_BYTES);
  }

  /**
   * Reads from a read-ahead thread, which also computes the checksum.
   *
   * @param ahead not closed here
   */
  public RdbReader(RdbReadAhead ahead, int databases, boolean checksum) {
    this(new RdbInput(ahead, checksum), databases, checksum);
  }

  RdbReader(ReadableByteChannel source, int databases, boolean checksum, int bufferBytes) {
    this(new RdbInput(source, bufferBytes, checksum), databases, checksum);
  }

  private RdbReader(RdbInput in, int databases, boolean checksum) {
    this.in = in;
    this.values = new RdbValueSource(in, value, false);
    this.databases = databases;
    this.checksum = checksum;
  }

  /**
   * Reads the whole RDB, including the checksum.
   *
   * @throws RdbFormatException if it is truncated, corrupt or unsupported
   * @throws IOException if the source fails
   */
  public void read(RdbVisitor visitor) throws IOException {
    readVersion();
    while (true) {
      long at = in.offset();
      int opcode = in.readByte("an opcode");
      switch (opcode) {
        case RdbFormat.OPCODE_EOF -> {
          verifyChecksum();
          return;
        }
        case RdbFormat.OPCODE_AUX -> readAux(visitor);
        case RdbFormat.OPCODE_SELECT_DATABASE -> selectDatabase(at);
        case RdbFormat.OPCODE_RESIZE_DATABASE ->
            visitor.sizes(
                entry.database(), in.readLength("a table size"), in.readLength("a table size"));
        case RdbFormat.OPCODE_EXPIRY_MILLIS -> entry.expireAtMillis(in.readLong("an expiry"));
        case RdbFormat.OPCODE_EXPIRY_SECONDS ->
            entry.expireAtMillis(in.readInt("an expiry") * 1000L);
        case RdbFormat.OPCODE_IDLE -> entry.idleSeconds(in.readLength("an idle time"));
        case RdbFormat.OPCODE_FREQUENCY -> entry.frequency(in.readByte("an LFU counter"));
        case RdbFormat.OPCODE_FUNCTION -> {
          in.readText(value, "a function library");
          visitor.functionLibrary(in.stringAddress(), in.stringLength());
          value.clear();
        }
        case RdbFormat.OPCODE_FUNCTION_PRE_RELEASE -> readPreReleaseFunction(visitor);
        case RdbFormat.OPCODE_MODULE_AUX -> skipModuleData(opcode, visitor, at);
        case RdbFormat.OPCODE_SLOT_INFO -> {
          in.readLength("a slot");
          in.readLength("a slot's size");
          in.readLength("a slot's size");
        }
        case RdbFormat.OPCODE_KEY_METADATA -> {
          if (RdbFormat.isValkey(version)) {
            readSlotImport(visitor, at);
          } else {
            skipModuleData(opcode, visitor, at);
          }
        }
        default -> {
          if (opcode == RdbFormat.OPCODE_HASH_TEMPLATE && !RdbFormat.isValkey(version)) {
            values.readTemplate();
          } else if (opcode == RdbFormat.OPCODE_BLESSED && !RdbFormat.isValkey(version)) {
            isBlessed = true;
          } else {
            readKey(RdbFormat.type(opcode, version), opcode, at, visitor);
          }
        }
      }
    }
  }

  /**
   * Reads only the leading aux fields.
   *
   * @throws RdbFormatException if the input does not start with an RDB header
   */
  public Map<String, String> readHeader() throws IOException {
    Map<String, String> fields = new HashMap<>();
    readHeaderInto(fields);
    return fields;
  }

  /** Reads only the leading aux fields, and returns whether the RDB ends there. */
  public boolean endsAfterHeader() throws IOException {
    return endsAfterHeader(new HashMap<>());
  }

  /** As {@link #endsAfterHeader()}, and adds the aux fields to {@code fields}. */
  public boolean endsAfterHeader(Map<String, String> fields) throws IOException {
    return readHeaderInto(fields) == RdbFormat.OPCODE_EOF;
  }

  /** Returns the opcode that follows the fields. */
  private int readHeaderInto(Map<String, String> fields) throws IOException {
    readVersion();
    int opcode;
    while ((opcode = in.readByte("an opcode")) == RdbFormat.OPCODE_AUX) {
      String name = readAuxField();
      fields.put(name, text(in.stringAddress(), in.stringLength()));
    }
    return opcode;
  }

  /** Returns the RDB version, or 0 if {@link #read} has not parsed the header yet. */
  public int version() {
    return version;
  }

  /** Bytes consumed so far: after {@link #read} the length of the RDB, checksum included. */
  public long offset() {
    return in.offset();
  }

  /**
   * Returns the bytes that were read past the end of the RDB. They are valid until {@link #close}.
   */
  public ByteBuffer trailingBytes() {
    return Memory.view(in.bufferedAddress(), (int) in.buffered());
  }

  RdbInput input() {
    return in;
  }

  private void readVersion() throws IOException {
    int first = in.readByte("the header");
    for (Archive archive : Archive.values()) {
      if (first == archive.magic >> 8 && in.readByte("the header") == (archive.magic & 0xff)) {
        throw new RdbFormatException("not an RDB file: " + archive.advice(), 0);
      }
    }
    String magic =
        first == RdbFormat.VALKEY_MAGIC.charAt(0) ? RdbFormat.VALKEY_MAGIC : RdbFormat.MAGIC;
    for (int i = 0; i < magic.length(); i++) {
      if ((i == 0 ? first : in.readByte("the header")) != magic.charAt(i)) {
        throw new RdbFormatException("not an RDB file: it does not start with REDIS or VALKEY", i);
      }
    }
    int number = 0;
    for (int i = magic.length(); i < RdbFormat.HEADER_BYTES; i++) {
      int digit = in.readByte("the header") - '0';
      if (digit < 0 || digit > 9) {
        throw new RdbFormatException("the RDB version is not a number", i);
      }
      number = number * 10 + digit;
    }
    if (number < 1 || RdbFormat.isValkey(number) != magic.equals(RdbFormat.VALKEY_MAGIC)) {
      throw new RdbFormatException(
          "unsupported RDB version %d with signature %s".formatted(number, magic), magic.length());
    }
    version = number;
  }

  /** Reads a library in the pre-release Redis 7.0 format, and builds its shebang line. */
  private void readPreReleaseFunction(RdbVisitor visitor) throws IOException {
    in.readText(value, "a function library");
    String name = text(in.stringAddress(), in.stringLength());
    value.clear();
    in.readText(value, "a function library");
    String engine = text(in.stringAddress(), in.stringLength());
    if (in.readLength("a function library") != 0) {
      in.skipString("a function library's description");
    }
    value.clear();
    byte[] line = "#!%s name=%s\n".formatted(engine, name).getBytes(StandardCharsets.UTF_8);
    value.append(line, 0, line.length);
    in.readText(key, "a function library");
    value.append(in.stringAddress(), in.stringLength());
    visitor.functionLibrary(value.address(), value.size());
    value.clear();
  }

  /**
   * Reads the slot ranges of an unfinished Valkey slot import. The imported keys are stored in the
   * RDB as ordinary keys.
   */
  private void readSlotImport(RdbVisitor visitor, long at) throws IOException {
    in.readText(value, "a slot import");
    String name = text(in.stringAddress(), in.stringLength());
    value.clear();
    long count = in.readLength("a slot import");
    if (count > SLOT_RANGES_MAX) {
      throw new RdbFormatException("a slot import has " + count + " slot ranges", at);
    }
    StringJoiner ranges = new StringJoiner(" ");
    for (long left = count; left > 0; left--) {
      ranges.add(in.readLength("a slot") + "-" + in.readLength("a slot"));
    }
    visitor.aux(SLOT_IMPORT_FIELD + name, ranges.toString());
  }

  private void skipModuleData(int opcode, RdbVisitor visitor, long at) throws IOException {
    try {
      if (opcode == RdbFormat.OPCODE_MODULE_AUX) {
        ModuleData.skipAux(in, visitor);
      } else {
        ModuleData.skipKeyMetadata(in);
        visitor.moduleData("key-metadata");
      }
    } catch (ValueFormatException e) {
      RdbFormatException located =
          new RdbFormatException(e.getMessage() + " (" + SkippedData.HINT + ")", at);
      located.initCause(e);
      throw located;
    }
  }

  private void readAux(RdbVisitor visitor) throws IOException {
    String name = readAuxField();
    // An AUX_ANNOTATION field holds Millrace's metadata for the preceding value, and is normally
    // read with that value. If the field shows up here, the value was skipped, so skip the field
    // too.
    if (!name.equals(RdbFormat.AUX_ANNOTATION)) {
      visitor.aux(name, text(in.stringAddress(), in.stringLength()));
    }
    value.clear();
  }

  /**
   * Reads an aux field and returns its name. The value is left at {@link RdbInput#stringAddress}.
   */
  private String readAuxField() throws IOException {
    in.readText(key, "the name of an aux field");
    String name = text(in.stringAddress(), in.stringLength());
    in.readText(value, "an aux field");
    return name;
  }

  private void selectDatabase(long at) throws IOException {
    long index = in.readLength("a database number");
    if (index >= databases) {
      throw new RdbFormatException(
          "database %d is out of range: %d databases are configured".formatted(index, databases),
          at);
    }
    entry.database((int) index);
  }

  private void readKey(int type, int octet, long at, RdbVisitor visitor) throws IOException {
    if (RdbFormat.typeName(type).equals("unknown")) {
      throw new RdbFormatException(
          "unknown value type or opcode %d in RDB version %d%s"
              .formatted(octet, version, keyOfUnknownType()),
          at);
    }
    in.readText(key, "a key");
    entry.key(in.stringAddress(), (int) in.stringLength());
    in.prefetchKeys(entry.database(), visitor);
    if (isBlessed) {
      isBlessed = false;
      try {
        visitor.blessed(entry);
      } catch (ValueFormatException e) {
        throw inKey(e, type, octet, at);
      }
    }
    if (!visitor.wants(entry) && SkippedValue.skip(type, in)) {
      entry.clearAttributes();
      return;
    }
    if (type != RdbFormat.TYPE_STRING) {
      readValue(type, octet, at, visitor);
    } else if (in.readString(value, "a string value")) {
      visitor.integer(entry, in.integer());
    } else {
      visitor.string(entry, in.stringAddress(), in.stringLength());
      value.clear();
    }
    entry.clearAttributes();
  }

  /**
   * Tries to read the key name for the error message. After an unknown opcode or a corrupt byte,
   * there may be no key.
   */
  private String keyOfUnknownType() throws IOException {
    try {
      in.readText(key, "a key");
    } catch (RdbFormatException noKey) {
      return "";
    }
    entry.key(in.stringAddress(), (int) in.stringLength());
    return ", in key \"" + printableKey() + "\"";
  }

  private void readValue(int type, int octet, long at, RdbVisitor visitor) throws IOException {
    try {
      visitor.value(entry, type, values);
      value.clear();
    } catch (ValueFormatException e) {
      throw inKey(e, type, octet, at);
    }
  }

  private RdbFormatException inKey(ValueFormatException e, int type, int octet, long at) {
    String hint = e.skippableTypeName() == null ? "" : " (" + SkippedData.HINT + ")";
    RdbFormatException located =
        new RdbFormatException(
            "%s, in key \"%s\" (%s, type %d) of RDB version %d%s"
                .formatted(
                    e.getMessage(), printableKey(), RdbFormat.typeName(type), octet, version, hint),
            at);
    located.initCause(e);
    return located;
  }

  private void verifyChecksum() throws IOException {
    if (version < RdbFormat.VERSION_WITH_CHECKSUM) {
      return;
    }
    long computed = in.crc();
    long at = in.offset();
    long stored = in.readLong("the checksum");
    if (checksum && stored != 0 && stored != computed) {
      throw new RdbFormatException(
          "RDB CRC error: expected checksum %016x, got %016x".formatted(stored, computed), at);
    }
  }

  private String printableKey() {
    int shown = Math.min(entry.keyLength(), KEY_SHOWN_BYTES);
    StringBuilder text = new StringBuilder();
    for (byte octet : Memory.bytes(entry.keyAddress(), shown)) {
      text.append(octet >= ' ' && octet < 0x7f ? (char) octet : '.');
    }
    return UserData.forLog(shown < entry.keyLength() ? text + "..." : text.toString());
  }

  private static String text(long address, long bytes) {
    return new String(Memory.bytes(address, (int) bytes), StandardCharsets.UTF_8);
  }

  /** Frees the buffers; the source stays open. */
  @Override
  public void close() {
    in.close();
    key.close();
    value.close();
  }
}
