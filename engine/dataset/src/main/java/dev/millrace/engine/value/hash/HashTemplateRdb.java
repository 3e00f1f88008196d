package dev.millrace.engine.value.hash;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.Listpack;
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
  private static final int SEPARATE = 31;
  private static final int SEPARATE_BY_ID = 32;

  private static final int NAMES_PACKED = 0;
  private static final int NAMES_SEPARATE = 1;

  private final Element element = new Element();

  static boolean reads(int rdbType) {
    return rdbType >= PACKED && rdbType <= SEPARATE_BY_ID;
  }

  void load(int rdbType, ValueSource from, HashLoading loading) throws IOException {
    switch (rdbType) {
      case PACKED -> packed(names(from), from, loading);
      case PACKED_BY_ID -> packed(null, from, loading);
      case SEPARATE -> separate(names(from), from, loading);
      default -> separate(from.template(from.length()), from, loading);
    }
  }

  private static void separate(byte[][] names, ValueSource from, HashLoading loading)
      throws IOException {
    for (byte[] name : names) {
      loading.field(name);
      from.string();
      loading.value(from.address(), from.bytes());
    }
  }

  private void packed(byte @Nullable [][] inlineNames, ValueSource from, HashLoading loading)
      throws IOException {
    from.listpack();
    long lp = from.address();
    int pos = Listpack.first(lp);
    if (pos == 0) {
      throw HashRdb.corrupt();
    }
    Listpack.read(lp, pos, element);
    if (!element.isInteger()) {
      throw HashRdb.corrupt();
    }
    byte[][] names = inlineNames == null ? from.template(element.integer()) : inlineNames;
    if (Listpack.count(lp) != names.length + 1) {
      throw HashRdb.corrupt();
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
      from.listpack();
      long lp = from.address();
      for (int pos = Listpack.first(lp); pos != 0; pos = Listpack.next(lp, pos)) {
        Listpack.read(lp, pos, element);
        names.add(element.bytes());
      }
    } else if (form == NAMES_SEPARATE) {
      for (long left = from.length(); left > 0; left--) {
        from.string();
        names.add(Memory.bytes(from.address(), (int) from.bytes()));
      }
    } else {
      throw HashRdb.corrupt();
    }
    return names.toArray(byte[][]::new);
  }
}
