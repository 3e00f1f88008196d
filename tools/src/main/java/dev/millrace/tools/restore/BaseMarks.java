package dev.millrace.tools.restore;

import dev.millrace.backlog.SystemCall;
import dev.millrace.engine.command.CopyMarks;
import dev.millrace.engine.snapshot.RdbEntry;
import dev.millrace.engine.snapshot.RdbReader;
import dev.millrace.engine.snapshot.RdbVisitor;
import dev.millrace.engine.value.ValueSource;
import dev.millrace.tools.aof.TrialLoad;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the slot migration marker keys ({@link CopyMarks}) in a base snapshot, without loading the
 * dataset.
 */
final class BaseMarks implements RdbVisitor {
  /**
   * The assumed maximum number of databases, because an RDB does not record the configured number.
   */
  private static final int DATABASES = 1000;

  private static final long WINDOW_BYTES = 8 << 20;
  private static final byte[] PREFIX = CopyMarks.PREFIX.getBytes(StandardCharsets.US_ASCII);

  private static final SystemCall MEMMEM = SystemCall.returningLong("memmem");

  private final List<BitSet> ranges = new ArrayList<>();
  private final TrialLoad unskippable;

  private BaseMarks(TrialLoad unskippable) {
    this.unskippable = unskippable;
  }

  /**
   * Returns one set of slots for each migration marker key in the base. The RDB is parsed only if a
   * quick byte search finds the marker prefix.
   */
  static List<BitSet> of(@Nullable Path base) throws IOException {
    if (base == null) {
      return List.of();
    }
    try (FileChannel file = FileChannel.open(base)) {
      if (!containsPrefix(file)) {
        return List.of();
      }
      try (RdbReader reader = new RdbReader(file, DATABASES, false);
          TrialLoad values = new TrialLoad()) {
        BaseMarks marks = new BaseMarks(values);
        reader.read(marks);
        return marks.ranges;
      }
    }
  }

  /**
   * Searches the file for the marker key prefix. Maps overlapping chunks one at a time, to limit
   * memory use.
   */
  private static boolean containsPrefix(FileChannel file) throws IOException {
    for (long at = 0; at < file.size(); at += WINDOW_BYTES) {
      long length = Math.min(WINDOW_BYTES + PREFIX.length, file.size() - at);
      try (Arena arena = Arena.ofConfined()) {
        if (containsPrefix(file.map(FileChannel.MapMode.READ_ONLY, at, length, arena))) {
          return true;
        }
      }
    }
    return false;
  }

  /**
   * Whether these off-heap bytes contain the name prefix of slot migration marker keys. The prefix
   * is found even in an LZF-compressed key: it has no repeated sequence, so LZF leaves it
   * unchanged.
   */
  static boolean containsPrefix(MemorySegment bytes) {
    try (Arena arena = Arena.ofConfined()) {
      long prefix = arena.allocateFrom(ValueLayout.JAVA_BYTE, PREFIX).address();
      return MEMMEM.call(bytes.address(), bytes.byteSize(), prefix, PREFIX.length, 0, 0) != 0;
    }
  }

  @Override
  public boolean wants(RdbEntry entry) {
    return CopyMarks.isMarker(entry.keyAddress(), entry.keyLength());
  }

  @Override
  public void integer(RdbEntry entry, long value) {
    if (wants(entry)) {
      ranges.add(CopyMarks.slots(entry.keyAddress(), value));
    }
  }

  @Override
  public void string(RdbEntry entry, long valueAddress, long valueLength) {}

  @Override
  public void value(RdbEntry entry, int rdbType, ValueSource from) throws IOException {
    unskippable.value(entry, rdbType, from);
  }
}
