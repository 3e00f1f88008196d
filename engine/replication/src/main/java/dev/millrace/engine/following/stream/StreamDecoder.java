package dev.millrace.engine.following.stream;

import dev.millrace.engine.keyspace.UserData;
import dev.millrace.engine.pipeline.Unsupported;
import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.protocol.RequestBuffer;
import dev.millrace.engine.protocol.RequestDecoder;
import dev.millrace.engine.protocol.RequestLimits;
import dev.millrace.engine.recovery.UnsupportedCommandException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Decodes a replication stream for a reader that inspects its commands without applying them. The
 * input may arrive in chunks of any size.
 *
 * <p>Owned by: a single thread.
 */
public final class StreamDecoder implements AutoCloseable {
  private static final int BUFFER_BYTES = 256 << 10;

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
    decoder = new RequestDecoder(lookup, RequestLimits.ofStream());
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
    decoder.decode(buffer, Integer.MAX_VALUE);
    long consumed = 0;
    for (int i = 0; i < buffer.count(); i++) {
      buffer.select(i, request);
      requireCanonical(request);
      target.command(request);
      consumed += request.wireLength();
    }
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

  @Override
  public void close() {
    buffer.close();
    spare.close();
  }
}
