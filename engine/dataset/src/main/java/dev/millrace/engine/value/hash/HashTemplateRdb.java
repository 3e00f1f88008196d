package dev.millrace.engine.value.hash;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.Listpack;
import dev.millrace.engine.struct.ListpackValidation;
import dev.millrace.engine.value.ValueFormatException;
import dev.millrace.engine.value.ValueSource;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reads the templated hashes of Redis 8.10. A template holds the field names shared by many hashes,
 * and each hash stores only its values, in the same order.
 *
 * <pre>
 *                   RDB file: template by ID      DUMP payload: inline names
 * listpack values   30  (id value ...)            29  names (id value ...)
 * separate values   32  id value ...              31  names value ...
 *
 * names             0 (name ...)  or  1 count name ...
 * </pre>
 *
 * <p>Owned by: executor thread.
 */
final class HashTemplateRdb {
  private static final int PACKED = 29;
  private static final int PACKED_BY_ID = 30;
  private static final int APART = 31;
  private static final int APART_BY_ID = 32;

  private static final int NAMES_PACKED = 0;
  private static final int NAMES_APART = 1;

  private final Element element = new Element();

  static boolean reads(int rdbType) {
    return rdbType >= PACKED && rdbType <= APART_BY_ID;
  }

  void load(int rdbType, ValueSource from, HashLoading loading) throws IOException {
    switch (rdbType) {
      case PACKED -> packed(names(from), from, loading);
      case PACKED_BY_ID -> packed(null, from, loading);
      case APART -> apart(names(from), from, loading);
      default -> apart(from.template(from.length()), from, loading);
    }
  }

  private static void apart(byte[][] names, ValueSource from, HashLoading loading)
      throws IOException {
    for (byte[] name : names) {
      loading.field(name);
      from.string();
      loading.value(from.address(), from.bytes());
    }
  }

  private void packed(byte @Nullable [][] told, ValueSource from, HashLoading loading)
      throws IOException {
    from.string();
    long lp = from.address();
    requireSound(from);
    int pos = Listpack.first(lp);
    if (pos == 0) {
      throw HashRdb.damaged();
    }
    Listpack.read(lp, pos, element);
    if (!element.isInteger()) {
      throw HashRdb.damaged();
    }
    byte[][] names = told == null ? from.template(element.integer()) : told;
    if (Listpack.count(lp) != names.length + 1) {
      throw HashRdb.damaged();
    }
    for (byte[] name : names) {
      pos = Listpack.next(lp, pos);
      Listpack.read(lp, pos, element);
      loading.field(name);
      loading.value(element);
    }
  }

  private byte[][] names(ValueSource from) throws IOException {
    List<byte[]> names = new ArrayList<>();
    long form = from.length();
    if (form == NAMES_PACKED) {
      from.string();
      requireSound(from);
      long lp = from.address();
      for (int pos = Listpack.first(lp); pos != 0; pos = Listpack.next(lp, pos)) {
        Listpack.read(lp, pos, element);
        names.add(element.bytes());
      }
    } else if (form == NAMES_APART) {
      for (long left = from.length(); left > 0; left--) {
        from.string();
        names.add(Memory.bytes(from.address(), (int) from.bytes()));
      }
    } else {
      throw HashRdb.damaged();
    }
    return names.toArray(byte[][]::new);
  }

  private static void requireSound(ValueSource from) throws ValueFormatException {
    if (!ListpackValidation.isSound(from.address(), from.bytes())) {
      throw HashRdb.damaged();
    }
  }
}
