package dev.millrace.engine.following.stream;

import dev.millrace.engine.keyspace.UserData;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.pipeline.Unsupported;
import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.RecentCommands;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.protocol.RequestBuffer;
import dev.millrace.engine.protocol.RequestDecoder;
import dev.millrace.engine.protocol.RequestLimits;
import dev.millrace.engine.recovery.stream.UnsupportedCommandException;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/**
 * Decodes a replication stream for a reader that inspects its commands without applying them. The
 * input may arrive in chunks of any size.
 *
 * <p>Owned by: a single thread.
 */
public final class StreamDecoder implements AutoCloseable {
  private static final int BUFFER_BYTES = 256 << 10;

  /** Few enough that they are still in the CPU's cache when the target reads them. */
  private static final int COMMANDS_AT_ONCE = 128;

  private final RequestDecoder decoder;
  private final Request request = new Request();

  private RequestBuffer buffer = new RequestBuffer(BUFFER_BYTES);
  private RequestBuffer spare = new RequestBuffer(BUFFER_BYTES);

  /** Receives the decoded commands in order. */
  @FunctionalInterface
  public interface Target {
    /** Receives one command in canonical encoding. The request is valid only during the call. */
    void command(Request request) throws IOException;
  }

  /** Creates a decoder that resolves command names with {@code lookup}. */
  public StreamDecoder(CommandLookup lookup) {
    decoder = new RequestDecoder(new RecentCommands(lookup), RequestLimits.ofStream());
    // An inline command would be unquoted in place, and mapped input is read-only.
    decoder.readsLog(true);
  }

  /**
   * Rejects a replicated command that this server does not know, such as one from a newer release.
   * Skipping it would silently lose a write here and on our replicas.
   *
   * @throws UnsupportedCommandException if the command is unknown or its arity does not match
   */
  public static void requireKnown(Request request) throws UnsupportedCommandException {
    refuse(Unsupported.byDeclaration(request, false));
  }

  static void requireCanonical(Request request) throws IOException {
    if (request.wireLength() == 0) {
      throw new IOException(
          "the master sent '" + UserData.forLog(request.text(0)) + "' in a non-canonical encoding");
    }
  }

  /** Throws after a protocol error, or if the decoder has skipped bytes such as an empty line. */
  static void requireOnlyCommands(RequestBuffer decoded, long skippedBytes) throws IOException {
    if (decoded.error() != null || skippedBytes != 0) {
      throw new IOException("the master sent data that is not a command: " + decoded.error());
    }
  }

  static void refuse(@Nullable String unsupported) throws UnsupportedCommandException {
    if (unsupported != null) {
      throw UnsupportedCommandException.ofMaster(unsupported, false);
    }
  }

  /** Discards any partially received command. */
  public void restart() {
    buffer.clear();
    decoder.reset();
  }

  /**
   * Decodes the next bytes.
   *
   * @throws IOException if they are not commands in canonical encoding
   */
  public void decode(byte[] bytes, int from, int length, Target target) throws IOException {
    buffer.append(bytes, from, length);
    decodeAppended(target);
  }

  /** The same for bytes outside the heap. */
  public void decode(long address, int length, Target target) throws IOException {
    buffer.append(address, length);
    decodeAppended(target);
  }

  private void decodeAppended(Target target) throws IOException {
    decoder.decode(buffer, Integer.MAX_VALUE);
    long consumed = deliver(target);
    requireOnlyCommands(buffer, decoder.consumed() - consumed);
    if (consumed == 0) {
      // Leave an incomplete command in place: moving it for every chunk would take quadratic time.
      return;
    }
    decoder.carry(buffer, spare);
    RequestBuffer used = buffer;
    buffer = spare;
    spare = used;
    spare.clear();
  }

  /**
   * Decodes the complete commands in off-heap memory without copying them, and returns their
   * length. It ignores earlier input, so {@code bytes} must begin with a command.
   *
   * @throws IOException if they are not commands in canonical encoding
   */
  public long decodeInPlace(MemorySegment bytes, Target target) throws IOException {
    long at = 0;
    Memory.adopt(bytes.address(), bytes.byteSize());
    try {
      for (long consumed = -1; consumed != 0 && at < bytes.byteSize(); at += consumed) {
        restart();
        int length = (int) Math.min(bytes.byteSize() - at, RequestLimits.COMMAND_BYTES_MAX);
        buffer.borrow(bytes.address() + at, length);
        decoder.decode(buffer, COMMANDS_AT_ONCE);
        consumed = deliver(target);
        // A command that does not fit behind the others begins the next round.
        if (consumed == 0 || consumed != decoder.consumed()) {
          requireOnlyCommands(buffer, decoder.consumed() - consumed);
        }
      }
      return at;
    } finally {
      restart();
      Memory.disown(bytes.address());
    }
  }

  /** Passes on the decoded commands, and returns their length. */
  private long deliver(Target target) throws IOException {
    long bytes = 0;
    for (int i = 0; i < buffer.count(); i++) {
      buffer.select(i, request);
      requireCanonical(request);
      target.command(request);
      bytes += request.wireLength();
    }
    return bytes;
  }

  @Override
  public void close() {
    buffer.close();
    spare.close();
  }
}
