package dev.millrace.engine.protocol;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Copies of decoded commands, to be read in order. Unlike a {@link RequestBuffer}, it holds any
 * number of commands and bytes: it keeps nothing per command on the Java heap, and never moves one.
 *
 * <pre>
 *   key hash (8) | argc (4) | wire length (4) | kind (4) | argument words (8 each) | bytes
 * </pre>
 *
 * A record lies within one chunk. An argc of 0 ends the chunk.
 *
 * <p>Owned by: one thread.
 */
public final class RequestSpool implements AutoCloseable {
  private static final int CHUNK_BYTES = 1 << 20;
  private static final int ARGC_AT = 8;
  private static final int WIRE_LENGTH_AT = 12;
  private static final int KIND_AT = 16;
  private static final int HEADER_BYTES = 20;

  private final List<Region> chunks = new ArrayList<>();
  private final List<@Nullable KnownCommand> kinds = new ArrayList<>();
  private long writePosition;
  private int count;
  private long commandBytes;
  private long memoryBytes;

  private int readIndex;
  private int readChunk;
  private long readPosition;

  public int count() {
    return count;
  }

  /** The size of the commands themselves. */
  public long commandBytes() {
    return commandBytes;
  }

  /** The off-heap bytes in use. */
  public long memoryBytes() {
    return memoryBytes;
  }

  /** Appends a copy of a command. */
  public void add(Request request) {
    long recordBytes = recordBytes(request);
    long needed = recordBytes + HEADER_BYTES;
    if (chunks.isEmpty() || writePosition + needed > chunks.getLast().bytes()) {
      chunks.add(new Region(Math.max(CHUNK_BYTES, needed)));
      writePosition = 0;
    }
    long at = chunks.getLast().address() + writePosition;
    Memory.putLong(at, request.keyHash());
    Memory.putInt(at + ARGC_AT, request.argc());
    Memory.putInt(at + WIRE_LENGTH_AT, request.wireLength());
    Memory.putInt(at + KIND_AT, kindOf(request.command()));
    copyArguments(request, at + HEADER_BYTES);
    Memory.putInt(at + recordBytes + ARGC_AT, 0);
    writePosition += recordBytes;
    memoryBytes += recordBytes;
    commandBytes += request.storedBytes();
    count++;
  }

  private static long recordBytes(Request request) {
    return HEADER_BYTES + 8L * request.argc() + request.storedBytes();
  }

  private int kindOf(@Nullable KnownCommand command) {
    int kind = kinds.indexOf(command);
    if (kind >= 0) {
      return kind;
    }
    kinds.add(command);
    return kinds.size() - 1;
  }

  private static void copyArguments(Request request, long words) {
    long base = words + 8L * request.argc();
    boolean isFramed = request.wireLength() > 0;
    if (isFramed) {
      Memory.copy(request.wireAddress(), base, request.wireLength());
    }
    long position = 0;
    for (int i = 0; i < request.argc(); i++) {
      if (isFramed) {
        position = request.address(i) - request.wireAddress();
      } else {
        Memory.copy(request.address(i), base + position, request.length(i));
      }
      Memory.putLong(words + 8L * i, position << 32 | request.length(i));
      position += request.length(i);
    }
  }

  /** Points the cursor at command {@code index}: the first, or the one after the last selected. */
  public void select(int index, Request into) {
    assert index < count && (index == 0 || index == readIndex + 1);
    readIndex = index;
    if (index == 0) {
      readChunk = 0;
      readPosition = 0;
    }
    long at = chunks.get(readChunk).address() + readPosition;
    if (Memory.getInt(at + ARGC_AT) == 0) {
      readChunk++;
      readPosition = 0;
      at = chunks.get(readChunk).address();
    }
    int argc = Memory.getInt(at + ARGC_AT);
    long words = at + HEADER_BYTES;
    into.point(
        words + 8L * argc,
        words,
        argc,
        0,
        Memory.getInt(at + WIRE_LENGTH_AT),
        kinds.get(Memory.getInt(at + KIND_AT)),
        Memory.getLong(at));
    readPosition += recordBytes(into);
  }

  /** Removes all commands, and keeps the memory if it is little. */
  public void clear() {
    if (chunks.size() > 1 || memoryBytes > CHUNK_BYTES) {
      close();
    } else if (!chunks.isEmpty()) {
      Memory.putInt(chunks.getFirst().address() + ARGC_AT, 0);
    }
    writePosition = 0;
    count = 0;
    commandBytes = 0;
    memoryBytes = 0;
  }

  @Override
  public void close() {
    chunks.forEach(Region::close);
    chunks.clear();
  }
}
