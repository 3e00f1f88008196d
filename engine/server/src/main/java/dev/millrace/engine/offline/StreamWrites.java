package dev.millrace.engine.offline;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.KeyFinder;
import dev.millrace.engine.following.stream.StreamDecoder;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.protocol.Request;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.util.Set;
import java.util.function.ObjIntConsumer;

/**
 * Finds the write commands in a range of the replication stream, and attributes each command's
 * bytes to the keys that it changes. Nothing is allocated per command, because this also runs
 * inside the server. Memory use depends on the longest command.
 *
 * <p>Owned by: one thread.
 */
public final class StreamWrites implements SegmentDecoder, AutoCloseable {
  public static final int UNKNOWN_DATABASE = -1;

  /**
   * Commands that do not count as writes. They delimit transactions, or carry checksums and state
   * for replicas.
   */
  private static final Set<String> FRAMING = Set.of("multi", "exec", "ping", "replconf");

  private final StreamDecoder decoder;
  private final Visitor visitor;
  private final long from;
  private final ObjIntConsumer<Request> onKey = this::nextKey;
  private long offset;
  private int database = UNKNOWN_DATABASE;

  // The argument index of the key that has not been passed to the visitor yet. A key's byte count
  // includes the arguments after it: in MSET a 1 b 2, the "1" counts toward "a". So the count is
  // known only at the next key, or at the end of the command.
  private int pendingKey;
  private long pendingAddress;

  /** Receives each write, and then its keys. */
  @FunctionalInterface
  public interface Visitor {
    /**
     * Receives a write command that ends at offset {@code end}. The database is unknown before the
     * first SELECT.
     */
    default void write(String command, int database, long end, int bytes) throws IOException {}

    /**
     * Receives one key of the current write command, with its share of the command's bytes. The
     * key's memory is valid only during the call.
     */
    void key(long address, int length, long bytes);
  }

  /**
   * Creates a decoder.
   *
   * @param start the offset of the first input byte, which must begin a command
   * @param from commands that start before this offset are decoded, but not passed to the visitor
   */
  public StreamWrites(CommandTable commands, long start, long from, Visitor visitor) {
    this.decoder = new StreamDecoder(commands);
    this.offset = start;
    this.from = from;
    this.visitor = visitor;
  }

  /** Decodes the next chunk, which may end in the middle of a command. */
  public void decode(byte[] bytes, int length) throws IOException {
    decoder.decode(bytes, 0, length, this::command);
  }

  @Override
  public void decodeInPlace(MemorySegment bytes) throws IOException {
    long _ = decoder.decodeInPlace(bytes, this::command);
  }

  @Override
  public long offset() {
    return offset;
  }

  /** The database of the last SELECT. */
  public int database() {
    return database;
  }

  private void command(Request request) throws IOException {
    Command command = (Command) request.command();
    String name = StreamKeys.nameOf(request);
    if (name.equals("select") && request.argc() == 2) {
      database = (int) Decimal.parse(request.address(1), request.length(1));
    } else if (offset >= from && !FRAMING.contains(name)) {
      visitor.write(name, database, offset + request.wireLength(), request.wireLength());
      pendingKey = 0;
      pendingAddress = request.wireAddress();
      if (command != null) {
        KeyFinder.forEachWritten(command.resolveSubcommand(request), request, onKey);
      } else if (request.argc() > 1) {
        // An unknown command, from a newer release or a module. Assume that its first argument is a
        // key.
        pendingKey = 1;
      }
      reportKey(request, request.wireAddress() + request.wireLength());
    }
    offset += request.wireLength();
  }

  private void nextKey(Request request, int key) {
    reportKey(request, Math.max(pendingAddress, request.address(key)));
    pendingKey = key;
  }

  private void reportKey(Request request, long endAddress) {
    if (pendingKey != 0) {
      visitor.key(
          request.address(pendingKey), request.length(pendingKey), endAddress - pendingAddress);
      pendingAddress = endAddress;
    }
  }

  @Override
  public void close() {
    decoder.close();
  }
}
