package dev.millrace.engine.command;

import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.memory.Longs;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.ShortRealText;
import dev.millrace.engine.protocol.Request;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * Collects the commands to propagate for one command or transaction. These are called its effects,
 * and are appended to the replication stream when the command or transaction ends.
 *
 * <p>If a command is propagated unchanged, only the address of its request is stored, which saves a
 * copy. Other effects are encoded into a buffer, apart from long arguments of the request.
 *
 * <p>Multiple effects are wrapped in MULTI/EXEC, so that a replica applies them atomically. The
 * exception is the DELs for expired keys that SCAN or RANDOMKEY finds, which need not be atomic.
 *
 * <p>Owned by: executor thread.
 */
public final class Effects implements AutoCloseable {
  private static final short CRLF = '\r' | '\n' << 8;
  private static final int CRLF_BYTES = 2;
  private static final int HEADER_BYTES_MAX = 1 + Decimal.MAX_LENGTH + CRLF_BYTES;
  private static final int SCORE_TEXT_AT = 64;
  private static final int ELEMENT_BYTES_PER_COMMAND = 4 << 20;
  private static final int SCRATCH_BYTES = 64 * 1024;
  private static final int SCRATCH_BYTES_KEPT = 1024 * 1024;

  /** Shorter arguments are copied, because that is faster than appending a command in pieces. */
  static final int INSERT_BYTES_MIN = 8 * 1024;

  /** Receives the commands to propagate when a command or transaction ends. */
  public interface Sink {
    /** Propagates nothing. */
    Sink NONE =
        new Sink() {
          @Override
          public void append(int database, long address, long bytes) {}

          @Override
          public void append(int database, Longs pieces) {}
        };

    /** Appends one command's bytes, which act on database {@code database}. */
    void append(int database, long address, long bytes);

    /** The same for a command in pieces, given as pairs of an address and a length. */
    void append(int database, Longs pieces);
  }

  private static final byte[] MULTI = "*1\r\n$5\r\nMULTI\r\n".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] EXEC = "*1\r\n$4\r\nEXEC\r\n".getBytes(StandardCharsets.US_ASCII);

  private final Region constants = new Region(SCORE_TEXT_AT + ShortRealText.MAX_LENGTH);
  private Region scratch = new Region(SCRATCH_BYTES);
  private long scratchUsed;
  private boolean withoutMulti;
  private boolean renames;
  private boolean sealed;
  private boolean discards;
  private @Nullable LabeledUnits labeled;

  // The arrays database, location and length each have one element per propagated command. They are
  // off-heap, because a script or a transaction may propagate millions of commands.
  private final Longs database = new Longs();

  // The location of each command's bytes. A non-negative value is the address of an unchanged
  // request. A negative value is ~offset, where offset locates a rewritten command in the scratch
  // buffer.
  private final Longs location = new Longs();
  private final Longs length = new Longs();

  private final Inserts inserts = new Inserts();

  // The raw request that the last command is made from. Like an unchanged request, it stays where
  // it is until the commands are flushed.
  private long requestStart;
  private long requestEnd;

  public Effects() {
    Memory.put(constants.address(), MULTI, 0, MULTI.length);
    Memory.put(constants.address() + 32, EXEC, 0, EXEC.length);
  }

  /** The number of commands queued for propagation so far. */
  public int count() {
    return (int) location.size();
  }

  /** Keeps the first {@code mark} queued commands and discards the rest. */
  public void truncate(int mark) {
    assert mark <= count();
    if (mark == 0) {
      clear();
    } else {
      database.truncate(mark);
      location.truncate(mark);
      length.truncate(mark);
      inserts.truncate(mark);
    }
  }

  /** Sets whether new effects are discarded instead of being encoded and queued. */
  public void discard(boolean value) {
    discards = value;
  }

  /** Propagates the request itself, byte for byte if it arrived as a RESP array. */
  public void verbatim(int databaseIndex, Request request) {
    if (discards) {
      return;
    }
    if (renames && request.command() instanceof Command command) {
      withOriginalName(databaseIndex, request, command);
      return;
    }
    if (request.wireLength() > 0) {
      add(databaseIndex, request.wireAddress(), request.wireLength());
      return;
    }
    command(databaseIndex, request.argc());
    for (int i = 0; i < request.argc(); i++) {
      argument(request.address(i), request.length(i));
    }
  }

  /** Sets whether {@code rename-command} has renamed any command. */
  public void renames(boolean anyRenamed) {
    renames = anyRenamed;
  }

  /**
   * Propagates a request under the command's original name, so that AOF loading and replicas do not
   * depend on {@code rename-command}.
   */
  private void withOriginalName(int databaseIndex, Request request, Command command) {
    command(databaseIndex, request.argc());
    argument(command.nameBytes()).arguments(request, 1, request.argc());
  }

  /** How many stored elements to put into one command, since no reader takes more than 2 GB. */
  public static int elementsPerCommand(int longestBytes, int countMax) {
    return Math.clamp(ELEMENT_BYTES_PER_COMMAND / Math.max(1, longestBytes), 1, countMax);
  }

  /**
   * Starts a command to propagate, with {@code argc} arguments including the name. Exactly {@code
   * argc} arguments must follow.
   */
  public Effects command(int databaseIndex, int argc) {
    if (discards) {
      return this;
    }
    requestEnd = 0;
    add(databaseIndex, ~scratchUsed, 0);
    writtenUpTo(header(reserve(HEADER_BYTES_MAX), '*', argc));
    return this;
  }

  /** Like {@link #command(int, int)}, for a command that may repeat arguments of a request. */
  public Effects command(int databaseIndex, int argc, Request request) {
    command(databaseIndex, argc);
    requestStart = request.wireAddress();
    requestEnd = requestStart + request.wireLength();
    return this;
  }

  public Effects argument(long address, long bytes) {
    if (discards) {
      return this;
    }
    if (isLongPartOfRequest(address, bytes)) {
      long content = header(reserve(HEADER_BYTES_MAX + CRLF_BYTES), '$', bytes);
      writtenUpTo(content);
      insert(address, bytes);
      Memory.putShort(content, CRLF);
      writtenUpTo(content + CRLF_BYTES);
    } else {
      Memory.copy(address, openArgument(bytes), bytes);
    }
    return this;
  }

  private boolean isLongPartOfRequest(long address, long bytes) {
    return bytes >= INSERT_BYTES_MIN && address >= requestStart && address + bytes <= requestEnd;
  }

  private void insert(long address, long bytes) {
    int last = count() - 1;
    inserts.add(last, length.get(last), address, bytes);
  }

  /** Adds the request's arguments {@code [from, end)}, which must not include its name. */
  public Effects arguments(Request request, int from, int end) {
    if (discards || request.wireLength() == 0) {
      for (int i = from; i < end; i++) {
        argument(request.address(i), request.length(i));
      }
      return this;
    }
    long start = request.address(from - 1) + request.length(from - 1);
    long bytes = request.address(end - 1) + request.length(end - 1) - start;
    // The arguments are encoded already. Shifting by a CRLF drops the one before and takes the
    // last.
    if (isLongPartOfRequest(start + CRLF_BYTES, bytes)) {
      insert(start + CRLF_BYTES, bytes);
    } else {
      long to = reserve(bytes);
      Memory.copy(start + CRLF_BYTES, to, bytes);
      writtenUpTo(to + bytes);
    }
    return this;
  }

  public Effects argument(byte[] value) {
    if (!discards) {
      Memory.put(openArgument(value.length), value, 0, value.length);
    }
    return this;
  }

  public Effects argument(String value) {
    return discards ? this : argument(value.getBytes(StandardCharsets.UTF_8));
  }

  public Effects argument(long value) {
    if (!discards) {
      Decimal.write(openArgument(Decimal.length(value)), value);
    }
    return this;
  }

  /** Adds a double, as text that round-trips exactly. */
  public Effects argumentScore(double value) {
    if (discards) {
      return this;
    }
    long text = constants.address() + SCORE_TEXT_AT;
    return argument(text, ShortRealText.write(value, text));
  }

  /** Adds a stream entry ID as two unsigned numbers separated by a hyphen. */
  public Effects argumentId(long millis, long sequence) {
    if (discards) {
      return this;
    }
    long at = openArgument(Decimal.unsignedLength(millis) + 1L + Decimal.unsignedLength(sequence));
    long hyphen = Decimal.writeUnsigned(at, millis);
    Memory.putByte(hyphen, (byte) '-');
    Decimal.writeUnsigned(hyphen + 1, sequence);
    return this;
  }

  /**
   * Propagates the queued commands without wrapping them in MULTI/EXEC. At least one command must
   * be queued.
   */
  public void withoutMulti() {
    assert count() > 0;
    withoutMulti = true;
  }

  /**
   * Stops all propagation permanently. Call this when the running command or transaction will never
   * complete, such as an abandoned script. The dataset then holds only some of its writes, so
   * nothing may be propagated, saved or acknowledged afterwards.
   */
  public void seal() {
    sealed = true;
  }

  /** Whether {@link #seal} was called. */
  public boolean isSealed() {
    return sealed;
  }

  /** Writes the queued commands to {@code sink} in order, and clears the queue. */
  public void flushTo(Sink sink) {
    if (count() == 0) {
      return;
    }
    boolean wrapped = count() > 1 && !withoutMulti && !sealed;
    if (labeled != null && !sealed) {
      flushLabeled(labeled, wrapped, sink);
      return;
    }
    if (wrapped) {
      sink.append((int) database.get(0), constants.address(), MULTI.length);
    }
    int last = (int) database.get(count() - 1);
    flushEachTo(sink);
    if (wrapped) {
      sink.append(last, constants.address() + 32, EXEC.length);
    }
  }

  private void flushLabeled(LabeledUnits units, boolean isTransaction, Sink sink) {
    units.beginUnit(isTransaction);
    flushEachTo(sink);
    units.endUnit(isTransaction);
  }

  /** Whether the running command belongs to a slot migration. */
  public boolean isMigration() {
    return labeled != null;
  }

  /** Runs {@code work}, and labels the commands that it propagates as part of a slot migration. */
  public void withLabel(MigrationLabel label, Sink sink, Runnable work) {
    // If this runs inside a client's transaction, earlier writes may still be queued. Flush them
    // first, so that they do not get the migration label.
    flushTo(sink);
    try (LabeledUnits units = new LabeledUnits(label, sink)) {
      labeled = units;
      work.run();
    } finally {
      labeled = null;
    }
  }

  /**
   * Writes the queued commands to {@code sink} without MULTI/EXEC. Use it for independent commands,
   * such as key expirations.
   */
  public void flushEachTo(Sink sink) {
    if (count() == 0) {
      return;
    }
    for (long i = 0; i < location.size() && !sealed; i++) {
      long at = location.get(i);
      long from = at >= 0 ? at : scratch.address() + ~at;
      if (inserts.isNextIn(i)) {
        sink.append((int) database.get(i), inserts.takePieces(i, from, length.get(i)));
      } else {
        sink.append((int) database.get(i), from, length.get(i));
      }
    }
    clear();
  }

  private void clear() {
    database.clear();
    location.clear();
    length.clear();
    inserts.clear();
    withoutMulti = false;
    scratchUsed = 0;
    if (scratch.bytes() > SCRATCH_BYTES_KEPT) {
      scratch = scratch.exchange(SCRATCH_BYTES);
    }
  }

  private void add(int databaseIndex, long where, long bytes) {
    // Reserve space in all three arrays first, so that a failed allocation cannot leave them
    // misaligned.
    database.ensureCapacity();
    location.ensureCapacity();
    length.ensureCapacity();
    database.add(databaseIndex);
    location.add(where);
    length.add(bytes);
  }

  /** Writes an argument's length and line ends, and returns the address for its content. */
  private long openArgument(long bytes) {
    long content = header(reserve(HEADER_BYTES_MAX + bytes + CRLF_BYTES), '$', bytes);
    Memory.putShort(content + bytes, CRLF);
    writtenUpTo(content + bytes + CRLF_BYTES);
    return content;
  }

  private static long header(long at, char kind, long value) {
    Memory.putByte(at, (byte) kind);
    long end = Decimal.write(at + 1, value);
    Memory.putShort(end, CRLF);
    return end + CRLF_BYTES;
  }

  /** Extends the last command to this address in the scratch buffer. */
  private void writtenUpTo(long end) {
    scratchUsed = end - scratch.address();
    long last = location.size() - 1;
    length.set(last, scratchUsed - ~location.get(last));
  }

  /** Returns the end of the scratch buffer's content, with room for this many bytes after it. */
  private long reserve(long bytes) {
    if (scratchUsed + bytes > scratch.bytes()) {
      Region larger = new Region(Math.max(scratchUsed + bytes, scratch.bytes() * 2));
      Memory.copy(scratch.address(), larger.address(), scratchUsed);
      scratch.close();
      scratch = larger;
    }
    return scratch.address() + scratchUsed;
  }

  @Override
  public void close() {
    constants.close();
    scratch.close();
    database.close();
    location.close();
    length.close();
    inserts.close();
  }
}
