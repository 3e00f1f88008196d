package dev.millrace.engine.value.list;

import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.struct.Element;
import dev.millrace.engine.struct.Listpack;
import dev.millrace.engine.struct.Quicklist;
import dev.millrace.engine.struct.QuicklistCursor;
import dev.millrace.engine.struct.QuicklistWalks;
import dev.millrace.engine.struct.Walk;
import dev.millrace.engine.value.SliceSink;
import dev.millrace.engine.value.ValueFormatException;
import dev.millrace.engine.value.ValueSink;
import dev.millrace.engine.value.ValueSource;
import dev.millrace.engine.value.ZiplistReader;
import java.io.IOException;

/**
 * The RDB encodings of lists. Writes Redis 7.0's quicklist of listpacks. Also reads a quicklist of
 * ziplists, a single ziplist, and a plain sequence of elements.
 *
 * <p>Owned by: executor thread.
 */
final class ListLoader {
  private static final int TYPE_LIST = 1;
  private static final int TYPE_ZIPLIST = 10;
  private static final int TYPE_QUICKLIST = 14;
  private static final int TYPE_QUICKLIST_2 = 18;

  private static final int PLAIN = 1;
  private static final int PACKED = 2;

  private final Quicklist list;
  private final ZiplistReader ziplist = new ZiplistReader();
  private final QuicklistCursor cursor = new QuicklistCursor();
  private final Element element = new Element();

  ListLoader(SlabAllocator memory) {
    list = new Quicklist(memory);
  }

  /** Writes a list; {@code inline} points to its listpack or its quicklist state. */
  static void save(boolean isListpack, long inline, ValueSink to) {
    to.type(TYPE_QUICKLIST_2);
    if (isListpack) {
      to.length(1);
      to.length(PACKED);
      to.string(inline, Listpack.bytes(inline));
      return;
    }
    to.length(Quicklist.nodes(inline));
    for (long node = Quicklist.head(inline); node != 0; node = Quicklist.nextNode(node)) {
      saveNode(node, to);
    }
  }

  /** Writes a quicklist as {@link #save} does, node by node. */
  static Walk startSaving(long state, QuicklistWalks walks, SliceSink to) {
    to.type(TYPE_QUICKLIST_2);
    to.length(Quicklist.nodes(state));
    int gap = to.leaveGap();
    return walks.start(
        state,
        (ordinal, node) -> {
          to.atRange(gap, ordinal, ordinal + 1);
          saveNode(node, to);
        });
  }

  private static void saveNode(long node, ValueSink to) {
    to.length(Quicklist.isPlain(node) ? PLAIN : PACKED);
    to.string(Quicklist.content(node), Quicklist.contentBytes(node));
  }

  static boolean reads(int rdbType) {
    return rdbType == TYPE_LIST
        || rdbType == TYPE_ZIPLIST
        || rdbType == TYPE_QUICKLIST
        || rdbType == TYPE_QUICKLIST_2;
  }

  /** Reads a list. The returned object is reused by the next call; the caller owns its nodes. */
  Quicklist load(int rdbType, ValueSource from, long maxListpackSize) throws IOException {
    list.create();
    list.limits(maxListpackSize);
    boolean done = false;
    try {
      switch (rdbType) {
        case TYPE_LIST -> elements(from);
        case TYPE_ZIPLIST -> {
          from.string();
          ziplist(from.address(), from.bytes());
        }
        case TYPE_QUICKLIST -> ziplists(from);
        case TYPE_QUICKLIST_2 -> nodes(from);
        default -> throw new ValueFormatException("not a list encoding: " + rdbType);
      }
      done = true;
      return list;
    } finally {
      if (!done) {
        while (list.freeSome(Integer.MAX_VALUE)) {
          // The load failed, so free all nodes synchronously.
        }
      }
    }
  }

  private void elements(ValueSource from) throws IOException {
    for (long left = from.length(); left > 0; left--) {
      from.string();
      list.push(false, from.address(), length(from));
    }
  }

  private static int length(ValueSource from) throws ValueFormatException {
    if (from.bytes() > Integer.MAX_VALUE) {
      throw new ValueFormatException("a list element is too long");
    }
    return (int) from.bytes();
  }

  private void ziplists(ValueSource from) throws IOException {
    for (long left = from.length(); left > 0; left--) {
      from.string();
      ziplist(from.address(), from.bytes());
    }
  }

  private void ziplist(long address, long bytes) throws ValueFormatException {
    ziplist.open(address, bytes);
    while (ziplist.next()) {
      if (ziplist.isInteger()) {
        list.push(false, ziplist.integer());
      } else {
        list.push(false, ziplist.address(), ziplist.length());
      }
    }
  }

  private void nodes(ValueSource from) throws IOException {
    for (long left = from.length(); left > 0; left--) {
      long container = from.length();
      if (container == PLAIN) {
        from.string();
        if (from.bytes() == 0) {
          throw new ValueFormatException("a list node is empty");
        }
        list.push(false, from.address(), length(from));
      } else if (container == PACKED) {
        from.listpack();
        listpack(from.address(), from.bytes());
      } else {
        throw new ValueFormatException("unknown list node container: " + container);
      }
    }
  }

  /** Appends a listpack as one node if it is within the limits, otherwise element by element. */
  private void listpack(long listpack, long bytes) {
    int count = Listpack.count(listpack);
    if (count == 0) {
      return;
    }
    if (list.allows(bytes, count)) {
      list.appendListpack(listpack);
      return;
    }
    for (cursor.open(listpack, 0); cursor.isOnElement(); cursor.next()) {
      cursor.read(element);
      if (element.isInteger()) {
        list.push(false, element.integer());
      } else {
        list.push(false, element.address(), element.length());
      }
    }
  }
}
