package dev.millrace.engine.protocol;

import dev.millrace.engine.memory.KeyHashing;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Pages;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.SpareRegions;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A client's input bytes and an index of the commands decoded from them. Commands are decoded in
 * place, and the index stores relative positions so that the buffer can grow.
 *
 * <pre>
 *   bytes   [ command 0 | command 1 | ... | beginning of the next command | free ]
 *                                                                          ^ filled
 *   arguments, one 8-byte word each:  length (low 32 bits) | position (high 32 bits)
 *   command i owns the words [firstArgument[i], firstArgument[i + 1])
 * </pre>
 *
 * It is also used to store commands for later (a MULTI queue): see {@link #add(Request)}.
 *
 * <p>Owned by: one thread at a time; the hand-over provides safe publication.
 */
public class RequestBuffer implements AutoCloseable {
  /** The initial capacity. Its pages are touched only as bytes arrive. */
  public static final int INITIAL_BYTES = 128 * 1024;

  private static final int EARLY_GROWTH_BYTES_MAX = 4 * INITIAL_BYTES;
  private static final int DOUBLING_BYTES_MAX = 1 << 30;
  private static final int INITIAL_ARGUMENTS = 2048;
  private static final int INITIAL_COMMANDS = 64;

  /** The initial memory region. {@link #clear} switches back to it after the buffer has grown. */
  private Region initial;

  /**
   * The pool that supplies memory when this buffer grows. If null, the buffer maps and unmaps that
   * memory itself.
   */
  private final @Nullable SpareRegions spares;

  private Region region;
  private long base;
  private int capacity;
  private int filled;
  private int expected;
  private boolean borrowed;

  /** High-water marks of bytes and arguments, updated by {@link #clear}. */
  private int filledPeak;

  private int argumentsPeak;

  private final int initialArguments;
  private final Region initialArgumentRegion;
  private Region argumentRegion;
  private long arguments;
  private int argumentCapacity;
  private int argumentCount;

  private int count;
  private int[] firstArgument = new int[INITIAL_COMMANDS + 1];
  private int[] wireStart = new int[INITIAL_COMMANDS];
  private int[] wireLength = new int[INITIAL_COMMANDS];
  private @Nullable KnownCommand[] commands = new @Nullable KnownCommand[INITIAL_COMMANDS];
  private long[] keyHashes = new long[INITIAL_COMMANDS];
  private @Nullable ProtocolError error;

  /** Creates a buffer with the default capacity. */
  public RequestBuffer() {
    this(INITIAL_BYTES);
  }

  /** Creates a buffer with the given initial capacity. */
  public RequestBuffer(int initialBytes) {
    this(initialBytes, INITIAL_ARGUMENTS, null);
  }

  /** Creates a default-sized buffer that grows using its thread's pool of spare regions. */
  protected RequestBuffer(SpareRegions spares) {
    this(INITIAL_BYTES, INITIAL_ARGUMENTS, spares);
  }

  /** Creates a buffer whose index holds {@code initialArguments} before it has to grow. */
  protected RequestBuffer(int initialBytes, int initialArguments, @Nullable SpareRegions spares) {
    this.initialArguments = initialArguments;
    initialArgumentRegion = Region.staggered(8L * initialArguments);
    argumentRegion = initialArgumentRegion;
    arguments = argumentRegion.address();
    argumentCapacity = initialArguments;
    this.spares = spares;
    initial = Region.staggered(initialBytes);
    region = initial;
    base = region.address();
    capacity = initialBytes;
  }

  /** The number of complete commands. */
  public final int count() {
    return count;
  }

  /** Points the cursor at command i. */
  public final void select(int i, Request into) {
    assert i >= 0 && i < count : "command " + i + " of " + count;
    int first = firstArgument[i];
    into.point(
        base,
        arguments + 8L * first,
        firstArgument[i + 1] - first,
        wireStart[i],
        wireLength[i],
        commands[i],
        keyHashes[i]);
  }

  /** {@link Request#command} of command i, without moving a cursor there. */
  public final @Nullable KnownCommand command(int i) {
    return commands[i];
  }

  /** The position after the first {@code commands} commands, if their encoding is canonical. */
  public final int positionAfter(int commands) {
    return commands == 0 ? 0 : wireStart[commands - 1] + wireLength[commands - 1];
  }

  /** The address of the first byte. It changes when the buffer grows. */
  public final long base() {
    return base;
  }

  /** {@link Request#keyHash} of command i, without moving a cursor there. */
  public final long keyHash(int i) {
    assert i >= 0 && i < count : "command " + i + " of " + count;
    return keyHashes[i];
  }

  /**
   * Returns the hash code of the collection member that command i accesses, such as the field of an
   * HGET. Returns 0 if there is no such argument. See {@link KnownCommand#member}.
   */
  public final long memberHash(int i) {
    KnownCommand command = commands[i];
    long word = command == null ? 0 : optionalArgument(i, command.member());
    return word == 0 ? 0 : Memory.hash(base + (word >>> 32), word & 0xffffffffL);
  }

  /**
   * Like {@link #keyHash}, but also guesses the first key of a script. Good only for prefetching.
   */
  public final long likelyKeyHash(int i, KeyHashing hashing) {
    KnownCommand command = commands[i];
    if (keyHashes[i] != 0 || command == null) {
      return keyHashes[i];
    }
    long word = optionalArgument(i, command.firstCountedKey());
    return word == 0 ? 0 : hashing.hash(base + (word >>> 32), word & 0xffffffffL);
  }

  /** The word of an argument of command i; 0 for the name, or if the command is too short. */
  private long optionalArgument(int i, int argument) {
    int at = firstArgument[i] + argument;
    return argument == 0 || at >= firstArgument[i + 1] ? 0 : argumentWord(at);
  }

  /** The protocol error after the last command; null if there is none. */
  public final @Nullable ProtocolError error() {
    return error;
  }

  /** The number of bytes held, including any incomplete command. */
  public final int filled() {
    return filled;
  }

  /** The current capacity in bytes. */
  public final int capacity() {
    return capacity;
  }

  /** Off-heap bytes of buffer and index together. */
  public final long memoryBytes() {
    return capacity + 8L * argumentCapacity;
  }

  /**
   * Returns the off-heap bytes that count toward the client's memory usage. A buffer that has grown
   * counts with its full capacity. Otherwise only the used bytes count, because the buffer comes
   * from a pool that all clients share.
   */
  public final long heldBytes() {
    long index = argumentCapacity > initialArguments ? argumentCapacity : argumentCount;
    return (capacity > INITIAL_BYTES ? capacity : filled) + 8L * index;
  }

  /**
   * Returns how much memory stays resident after {@link #clear}. A page counts if the buffer keeps
   * it and has ever written to it.
   */
  public final long retainedBytes() {
    return Pages.roundUp(Math.min(filledPeak, initial.bytes()))
        + Pages.roundUp(8L * Math.min(argumentsPeak, argumentCapacity));
  }

  /** The off-heap bytes used by the argument index. */
  public final long indexBytes() {
    return 8L * argumentCount;
  }

  /** Appends bytes that have arrived from a client. */
  public final void receive(long address, int bytes) {
    growEarly();
    append(address, bytes);
  }

  private void growEarly() {
    if (expected > capacity && expected <= EARLY_GROWTH_BYTES_MAX && filled >= INITIAL_BYTES / 4) {
      // The rest of the incoming command will not fit. Growing the buffer copies its contents, so
      // grow now, before more bytes arrive.
      ensureRoom(expected - filled);
    }
  }

  /**
   * Makes room for all of a partly received argument, and for {@code bytesAfter} more. Only for a
   * sender whose lengths are trusted.
   */
  public final void reserveExpected(int bytesAfter) {
    long end = Math.min((long) expected + bytesAfter, Integer.MAX_VALUE);
    if (expected > filled && end > capacity) {
      ensureRoom((int) (end - filled));
    }
  }

  /** Appends bytes from memory. */
  public final void append(long address, int bytes) {
    ensureRoom(bytes);
    Memory.copy(address, base + filled, bytes);
    filled += bytes;
  }

  /** Appends bytes from an array. */
  public final void append(byte[] from, int offset, int bytes) {
    ensureRoom(bytes);
    Memory.put(base + filled, from, offset, bytes);
    filled += bytes;
  }

  /**
   * Points this buffer at the caller's read-only memory, without copying it. Nothing may be
   * appended until {@link #clear} switches back to the buffer's own memory.
   */
  public final void borrow(long address, int bytes) {
    assert filled == 0 && count == 0 : "the buffer holds bytes of its own";
    borrowed = true;
    base = address;
    capacity = bytes;
    filled = bytes;
  }

  /**
   * Whether {@link #add(Request)} can store the command without overflowing the buffer's int
   * positions.
   */
  public final boolean hasRoomFor(Request request) {
    long needed = filled + request.storedBytes();
    // Growing doubles the capacity. The doubled capacity fits in an int as long as no more than
    // DOUBLING_BYTES_MAX bytes are needed.
    return needed <= capacity || needed <= DOUBLING_BYTES_MAX || fitsByOneStep(request, needed);
  }

  private boolean fitsByOneStep(Request request, long needed) {
    return request.wireLength() > 0 && capacity < DOUBLING_BYTES_MAX && needed <= Integer.MAX_VALUE;
  }

  /** Appends a copy of a command from another buffer. */
  public final void add(Request request) {
    int start = filled;
    int wire = request.wireLength();
    int argc = request.argc();
    if (wire > 0) {
      append(request.wireAddress(), wire);
      for (int i = 0; i < argc; i++) {
        addArgument(start + (int) (request.address(i) - request.wireAddress()), request.length(i));
      }
    } else {
      for (int i = 0; i < argc; i++) {
        int position = filled;
        append(request.address(i), request.length(i));
        addArgument(position, request.length(i));
      }
    }
    endCommand(start, wire, request.command(), request.keyHash());
  }

  /** Appends a server-generated command. Only its arguments are stored, without RESP framing. */
  public final void add(CommandLookup lookup, byte[]... command) {
    int start = filled;
    for (byte[] argument : command) {
      int position = filled;
      append(argument, 0, argument.length);
      addArgument(position, argument.length);
    }
    endCommand(start, 0, lookup, lookup.hashing());
  }

  /** Appends one argument of a server-generated command; finish with {@link #endGenerated}. */
  public final void argument(long address, int bytes) {
    int position = filled;
    append(address, bytes);
    addArgument(position, bytes);
  }

  /** Appends an argument, as {@link #argument(long, int)}. */
  public final void argument(byte[] bytes) {
    int position = filled;
    append(bytes, 0, bytes.length);
    addArgument(position, bytes.length);
  }

  /**
   * Completes a server-generated command after its arguments were appended. No RESP framing is
   * stored.
   */
  public final void endGenerated(CommandLookup lookup) {
    endCommand(filled, 0, lookup, lookup.hashing());
  }

  /** Empties the buffer and releases any memory beyond the initial capacity. */
  public void clear() {
    filledPeak = Math.max(filledPeak, filled);
    argumentsPeak = Math.max(argumentsPeak, argumentCount);
    borrowed = false;
    if (region != initial) {
      releaseRegion(region);
      region = initial;
    }
    base = initial.address();
    capacity = (int) initial.bytes();
    useArgumentRegion(initialArgumentRegion, initialArguments);
    Arrays.fill(commands, 0, count, null);
    filled = 0;
    expected = 0;
    argumentCount = 0;
    count = 0;
    error = null;
  }

  /** Unmaps the memory; the buffer must not be used any more. */
  @Override
  public void close() {
    initial.close();
    region.close();
    initialArgumentRegion.close();
    argumentRegion.close();
  }

  // Methods for the decoder.

  final int argumentCount() {
    return argumentCount;
  }

  final int completedArguments() {
    return firstArgument[count];
  }

  final long argumentWord(int i) {
    return Memory.getLong(arguments + 8L * i);
  }

  final void error(ProtocolError error) {
    this.error = error;
  }

  /**
   * Hints that the incoming command extends to position {@code end}, so that the buffer grows no
   * more than needed.
   */
  final void expect(long end) {
    expected = (int) Math.min(end, RequestLimits.COMMAND_BYTES_MAX);
  }

  /**
   * Drops the bytes after the last complete command. The caller has already copied them to another
   * buffer.
   */
  final void truncate(int filledBytes) {
    filled = filledBytes;
    argumentCount = firstArgument[count];
  }

  final void addArgument(int position, int length) {
    if (argumentCount == argumentCapacity) {
      growArguments();
    }
    Memory.putLong(arguments + 8L * argumentCount, (long) position << 32 | length);
    argumentCount++;
  }

  /** Completes the current command: looks it up and hashes its first key. */
  final void endCommand(int start, int wire, CommandLookup lookup, KeyHashing hashing) {
    int first = firstArgument[count];
    long name = argumentWord(first);
    int nameLength = (int) name;
    KnownCommand command = lookup.find(base + (name >>> 32), nameLength);
    long hash = 0;
    if (command != null) {
      int key = command.firstKey();
      if (key > 0 && first + key < argumentCount) {
        long word = argumentWord(first + key);
        hash = hashing.hash(base + (word >>> 32), word & 0xffffffffL);
      }
    }
    endCommand(start, wire, command, hash);
  }

  private void endCommand(int start, int wire, @Nullable KnownCommand command, long keyHash) {
    if (count == wireStart.length) {
      int n = count * 2;
      firstArgument = Arrays.copyOf(firstArgument, n + 1);
      wireStart = Arrays.copyOf(wireStart, n);
      wireLength = Arrays.copyOf(wireLength, n);
      commands = Arrays.copyOf(commands, n);
      keyHashes = Arrays.copyOf(keyHashes, n);
    }
    wireStart[count] = start;
    wireLength[count] = wire;
    commands[count] = command;
    keyHashes[count] = keyHash;
    count++;
    firstArgument[count] = argumentCount;
  }

  /**
   * Makes room for {@code bytes} more bytes, normally by doubling the capacity. The buffer grows
   * straight to the size passed to {@link #expect} only when it is already near that size. A client
   * thus cannot force a large allocation just by declaring a large length.
   */
  final void ensureRoom(int bytes) {
    if (bytes <= capacity - filled) {
      return;
    }
    if (borrowed) {
      throw new IllegalStateException("nothing can be appended to borrowed bytes");
    }
    long needed = (long) filled + bytes;
    long target = Math.max(needed, Math.min(2L * capacity, Integer.MAX_VALUE));
    if (expected > needed && expected <= 2 * target) {
      target = expected;
    }
    if (target > Integer.MAX_VALUE) {
      throw new IllegalStateException("a request buffer of " + target + " bytes");
    }
    Region larger = takeRegion(target);
    Memory.copy(base, larger.address(), filled);
    if (region != initial) {
      releaseRegion(region);
    }
    region = larger;
    base = larger.address();
    capacity = (int) target;
    if (capacity <= INITIAL_BYTES) {
      initial.close();
      initial = region;
    }
  }

  private Region takeRegion(long bytes) {
    return spares == null ? new Region(bytes) : spares.take(bytes);
  }

  private void releaseRegion(Region grown) {
    if (spares == null) {
      grown.close();
    } else {
      spares.release(grown);
    }
  }

  private void growArguments() {
    int larger = argumentCapacity * 2;
    Region grown = takeRegion(8L * larger);
    Memory.copy(arguments, grown.address(), 8L * argumentCount);
    useArgumentRegion(grown, larger);
  }

  private void useArgumentRegion(Region next, int nextCapacity) {
    if (argumentRegion != initialArgumentRegion) {
      releaseRegion(argumentRegion);
    }
    argumentRegion = next;
    arguments = next.address();
    argumentCapacity = nextCapacity;
  }
}
