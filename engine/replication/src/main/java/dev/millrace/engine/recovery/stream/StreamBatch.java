package dev.millrace.engine.recovery.stream;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.Trait;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.SpareRegions;
import dev.millrace.engine.protocol.RequestBuffer;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive commands of a replication stream, decoded by one thread for a {@link StreamApplier}
 * on another. A <em>unit</em> is a single command or a whole transaction. The first unit may begin
 * in a {@link TransactionHead}.
 *
 * <p>Owned by: one thread at a time; the hand-over provides safe publication.
 */
public final class StreamBatch extends RequestBuffer {
  private static final int BYTES = 256 << 10;
  private static final int ARGUMENTS = 16 << 10;

  /** Receives consecutive bytes of the stream, which end with a whole command. */
  @FunctionalInterface
  public interface ByteSink {
    void take(long address, long bytes);
  }

  private @Nullable TransactionHead head;
  private int next;
  private int end;
  private long bytes;
  private long start;
  private @Nullable IOException failure;

  public StreamBatch() {
    this(null);
  }

  /** Creates a batch that grows by the given regions. */
  public StreamBatch(@Nullable SpareRegions spares) {
    super(BYTES, ARGUMENTS, spares);
  }

  /**
   * Ends the batch. Anything that was decoded after it belongs to the next batch.
   *
   * @param streamBytes how much of the stream the batch covers
   * @param cause why the stream cannot continue after this batch, or null
   */
  public void seal(int commands, long streamBytes, @Nullable IOException cause) {
    end = commands;
    bytes = streamBytes;
    failure = cause;
  }

  /** The index of the first command that has not been applied. */
  public int next() {
    return next;
  }

  /** Takes ownership of the commands that precede this batch's first. */
  public void continues(TransactionHead beginning) {
    head = beginning;
  }

  /** The unapplied commands before index 0, or null. */
  public @Nullable TransactionHead head() {
    return head;
  }

  /** Marks the units before {@code index} as applied, and passes their bytes to {@code sink}. */
  public void advanceTo(int index, ByteSink sink) {
    if (head != null) {
      for (Region piece : head.pieces()) {
        sink.take(piece.address(), piece.bytes());
      }
      closeHead();
    }
    sink.take(base() + positionAfter(next), positionAfter(index) - positionAfter(next));
    next = index;
  }

  /** The index after the last command. */
  public int end() {
    return end;
  }

  /** How much of the stream the batch covers. */
  public long bytes() {
    return bytes;
  }

  /** The length of the commands from {@link #next} up to {@code index}. */
  public long bytesUpTo(int index) {
    return (head == null || index == 0 ? 0 : head.bytes())
        + positionAfter(index)
        - positionAfter(next);
  }

  /** Whether every command has been applied. */
  public boolean isApplied() {
    return next == end;
  }

  /** Throws if the stream cannot continue after this batch. */
  public void throwIfFailed() throws IOException {
    if (failure != null) {
      throw failure;
    }
  }

  /** Whether the command at {@code index} is known and has a trait. */
  public boolean has(int index, Trait trait) {
    return command(index) instanceof Command command && command.has(trait);
  }

  /** The index after the unit that begins at {@code first}. The batch must hold that whole unit. */
  public int endOfUnit(int first) {
    int last = first;
    if (has(first, Trait.BEGINS_TRANSACTION) || (first == 0 && head != null)) {
      while (!has(last, Trait.ENDS_TRANSACTION)) {
        last++;
      }
    }
    return last + 1;
  }

  /** The index after the last unit that ends within {@code bytesMax} of {@link #next}. */
  public int endWithin(long bytesMax) {
    if (bytesUpTo(end) <= bytesMax) {
      return end;
    }
    int index = next;
    while (index < end && bytesUpTo(endOfUnit(index)) <= bytesMax) {
      index = endOfUnit(index);
    }
    return index;
  }

  /** Records how many bytes of its source precede this batch. */
  public void startsAt(long position) {
    start = position;
  }

  /** How many bytes of its source precede the next command. */
  public long nextPosition() {
    return start + bytes - bytesUpTo(end);
  }

  @Override
  public void clear() {
    super.clear();
    next = 0;
    closeHead();
    seal(0, 0, null);
  }

  @Override
  public void close() {
    super.close();
    closeHead();
  }

  private void closeHead() {
    if (head != null) {
      head.close();
      head = null;
    }
  }
}
