package dev.millrace.engine.following;

import dev.millrace.engine.keyspace.UserData;
import dev.millrace.engine.pipeline.Unsupported;
import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.protocol.RequestBuffer;
import dev.millrace.engine.protocol.RequestDecoder;
import dev.millrace.engine.protocol.RequestLimits;
import dev.millrace.engine.recovery.CommandTrial;
import dev.millrace.engine.recovery.UnsupportedCommandException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Decodes a master's replication stream into commands. The input may arrive in chunks of any size.
 *
 * <p>Owned by: a single thread, which is the executor when decoding the current master's stream.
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
    decoder = new RequestDecoder(lookup, new RequestLimits());
    decoder.unlimitedBulk(true);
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

  /** Like {@link #requireKnown}, but also checks the command's options with a trial run. */
  static void requireSupported(Request request, CommandTrial trial)
      throws UnsupportedCommandException {
    refuse(trial.unsupported(request));
  }

  private static void refuse(@Nullable String unsupported) throws UnsupportedCommandException {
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
      if (request.wireLength() == 0) {
        throw new IOException(
            "the master sent '"
                + UserData.forLog(request.text(0))
                + "' in a non-canonical encoding");
      }
      target.command(request);
      consumed += request.wireLength();
    }
    if (buffer.error() != null || consumed != decoder.consumed()) {
      throw new IOException("the master sent data that is not a command: " + buffer.error());
    }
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
