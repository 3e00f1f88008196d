package dev.millrace.engine.net;

import dev.millrace.engine.net.transport.Endpoint;
import dev.millrace.engine.net.transport.Link;
import dev.millrace.engine.net.transport.Spans;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/**
 * Rejects a client: sends an error, which always fits in a new socket's buffer, and closes the
 * connection.
 *
 * <p>Owned by: the connection's event loop.
 */
final class Refusal implements Endpoint {
  /** The reason for a rejection and its error reply. */
  @SuppressWarnings("ImmutableEnumChecker") // the reply's memory is never modified
  enum Reason {
    TOO_MANY("-ERR max number of clients reached\r\n"),
    PROTECTED(
        "-DENIED protected mode: the default user has no password, so only local clients"
            + " are accepted. Set requirepass (or set a password with ACL SETUSER default), or"
            + " run CONFIG SET protected-mode no if the network is trusted.\r\n"),
    /**
     * The TLS handshake could not be started. No error is sent, because the client could not read
     * it.
     */
    NO_HANDSHAKE("");

    private final MemorySegment reply;

    Reason(String reply) {
      this.reply = Arena.ofAuto().allocateFrom(reply).asSlice(0, reply.length());
    }
  }

  private final MemorySegment reply;
  private long sentBytes;

  private Refusal(Reason reason) {
    this.reply = reason.reply;
  }

  static void refuse(Link link, Reason reason) {
    link.begin(new Refusal(reason));
    link.send();
    link.close();
  }

  @Override
  public void unsent(Spans into) {
    into.add(reply.address() + sentBytes, (int) (reply.byteSize() - sentBytes));
  }

  @Override
  public void sent(long bytes) {
    sentBytes += bytes;
  }

  @Override
  public void received(long address, int bytes) {}

  @Override
  public void hungUp() {}

  @Override
  public void inputEnded() {}

  @Override
  public void closed() {}
}
