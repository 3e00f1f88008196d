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
 * Cuts a master's stream, which comes in pieces of any size, into its commands.
 *
 * <p>Owned by: one thread, the executor's for the stream of the master that is followed.
 */
public final class StreamDecoder implements AutoCloseable {
  private static final int BUFFER_BYTES = 256 << 10;

  private final RequestDecoder decoder;
  private final Request request = new Request();

  private RequestBuffer buffer = new RequestBuffer(BUFFER_BYTES);
  private RequestBuffer spare = new RequestBuffer(BUFFER_BYTES);

  /** Is given the commands, in order. */
  @FunctionalInterface
  public interface Target {
    /** One command in its canonical form; valid during the call. */
    void command(Request request) throws IOException;
  }

  /** Cuts a stream of these commands, from its next byte on. */
  public StreamDecoder(CommandLookup lookup) {
    decoder = new RequestDecoder(lookup, new RequestLimits());
    decoder.unlimitedBulk(true);
  }

  /**
   * Makes sure that a command of a master can be applied here, before it is passed on: what a later
   * release does by a new command would be missing, here and with whoever follows us.
   *
   * @throws UnsupportedCommandException when there is no such command, or none with that number of
   *     arguments
   */
  public static void requireKnown(Request request) throws UnsupportedCommandException {
    refuse(Unsupported.byDeclaration(request, false));
  }

  /** The same, and its options are tried as well. */
  static void requireSupported(Request request, CommandTrial trial)
      throws UnsupportedCommandException {
    refuse(trial.unsupported(request));
  }

  private static void refuse(@Nullable String unsupported) throws UnsupportedCommandException {
    if (unsupported != null) {
      throw UnsupportedCommandException.ofMaster(unsupported, false);
    }
  }

  /** Forgets the half command that was received. */
  public void restart() {
    buffer.clear();
    decoder.reset();
  }

  /**
   * Takes the next bytes.
   *
   * @throws IOException when they are no commands in canonical form
   */
  public void take(byte[] bytes, int from, int length, Target target) throws IOException {
    buffer.append(bytes, from, length);
    decoder.decode(buffer, Integer.MAX_VALUE);
    long taken = 0;
    for (int i = 0; i < buffer.count(); i++) {
      buffer.select(i, request);
      if (request.wireLength() == 0) {
        throw new IOException(
            "the master sent '"
                + UserData.forLog(request.text(0))
                + "' in a non-canonical encoding");
      }
      target.command(request);
      taken += request.wireLength();
    }
    if (buffer.error() != null || taken != decoder.consumed()) {
      throw new IOException("the master sent data that is not a command: " + buffer.error());
    }
    if (taken == 0) {
      // A long command grows where it is: moved with every piece, it would cost its square.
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
