package dev.millrace.engine.recovery.stream;

import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.protocol.CommandLookup;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * The beginning of a transaction that is too long for one {@link StreamBatch}. It holds only the
 * stream's bytes, off-heap and in pieces of whole commands, and decodes them again when it is read.
 *
 * <p>Owned by: one thread at a time; the hand-over provides safe publication.
 */
public final class TransactionHead implements AutoCloseable {
  /** Receives consecutive commands, which are valid only during the call. */
  @FunctionalInterface
  public interface Target {
    void take(StreamBatch commands) throws IOException;
  }

  private final CommandLookup lookup;
  private final List<Region> pieces = new ArrayList<>();
  private long bytes;

  public TransactionHead(CommandLookup lookup) {
    this.lookup = lookup;
  }

  /** Appends a copy of whole, valid commands. */
  public void add(long address, int length) {
    pieces.add(new Region(length));
    Memory.copy(address, pieces.getLast().address(), length);
    bytes += length;
  }

  long bytes() {
    return bytes;
  }

  List<Region> pieces() {
    return pieces;
  }

  /** Passes all commands to {@code target}, beginning with MULTI. */
  public void decode(Target target) throws IOException {
    try (StreamBatch commands = new StreamBatch()) {
      for (Region piece : pieces) {
        StreamDecoding decoding = new StreamDecoding(lookup, 0, piece.address(), piece.bytes());
        while (decoding.fill(commands)) {
          target.take(commands);
        }
      }
    }
  }

  @Override
  public void close() {
    pieces.forEach(Region::close);
  }
}
