package dev.millrace.engine.snapshot;

import dev.millrace.engine.value.ModuleRdb;
import dev.millrace.engine.value.ValueFormatException;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;

/**
 * Reports the type and size of each key in an RDB file, even for types that this server does not
 * support. Holds at most one value in memory.
 *
 * <p>Owned by: the reader's thread.
 */
public final class RdbSizes implements RdbVisitor {
  /** A key's type, whatever its encoding. */
  public enum Type {
    STRING,
    LIST,
    SET,
    ZSET,
    HASH,
    STREAM,
    ARRAY,
    BITMAP,
    PATHHASH,
    JSON,
    BLOOM,
    CUCKOO,
    CMS,
    TOPK,
    TDIGEST,
    TIMESERIES,
    MODULE
  }

  /** Receives the keys. */
  @FunctionalInterface
  public interface Target {
    /**
     * Receives one key. The size is the length of the key name plus the uncompressed RDB encoding
     * of the value.
     */
    void key(RdbEntry entry, Type type, long bytes);
  }

  private final RdbInput in;
  private final RdbVisitor loader;
  private final Target target;

  /**
   * Creates a visitor that measures each value by skipping it and counting the bytes.
   *
   * @param loader parses the values whose RDB encoding this class cannot skip
   */
  public RdbSizes(RdbReader reader, RdbVisitor loader, Target target) {
    this.in = reader.input();
    this.loader = loader;
    this.target = target;
  }

  @Override
  public void string(RdbEntry entry, long valueAddress, long valueLength) {
    target.key(entry, Type.STRING, entry.keyLength() + valueLength);
  }

  @Override
  public void integer(RdbEntry entry, long value) {
    string(entry, 0, Long.toString(value).length());
  }

  @Override
  public void value(RdbEntry entry, int rdbType, ValueSource from) throws IOException {
    long start = in.plainOffset();
    Type type = rdbType == ModuleRdb.TYPE ? ofModule(ModuleRdb.name(from.number())) : of(rdbType);
    if (rdbType == ModuleRdb.TYPE || AbsentType.of(rdbType) != null) {
      AbsentValue.skip(rdbType, from);
    } else if (!SkippedValue.skip(rdbType, in)) {
      loader.value(entry, rdbType, from);
    }
    target.key(entry, type, entry.keyLength() + in.plainOffset() - start);
  }

  private static Type ofModule(String name) {
    return switch (name) {
      case "ReJSON-RL" -> Type.JSON;
      case "MBbloom--", "bloomfltr" -> Type.BLOOM;
      case "MBbloomCF" -> Type.CUCKOO;
      case "CMSk-TYPE" -> Type.CMS;
      case "TopK-TYPE" -> Type.TOPK;
      case "TDIS-TYPE" -> Type.TDIGEST;
      case "TSDB-TYPE" -> Type.TIMESERIES;
      default -> Type.MODULE;
    };
  }

  /** Maps an RDB type code to a key type. {@link RdbFormat#typeName} explains the codes. */
  private static Type of(int rdbType) throws ValueFormatException {
    return switch (rdbType) {
      case 1, 10, 14, 18 -> Type.LIST;
      case 2, 11, 20, RdbFormat.TYPE_EXPIRING_SET_PACKED, RdbFormat.TYPE_EXPIRING_SET -> Type.SET;
      case 3, 5, 12, 17 -> Type.ZSET;
      case 4, 9, 13, 16, 22, 23, 24, 25, 29, 30, 31, 32, RdbFormat.VALKEY_TYPE_OFFSET + 22 ->
          Type.HASH;
      case 15, 19, 21, 26, 27 -> Type.STREAM;
      case RdbFormat.TYPE_ARRAY -> Type.ARRAY;
      case RdbFormat.TYPE_BITMAP -> Type.BITMAP;
      case RdbFormat.TYPE_PATH_HASH -> Type.PATHHASH;
      default -> throw new ValueFormatException("unsupported value type");
    };
  }
}
