package dev.millrace.engine.net;

import dev.millrace.engine.net.transport.AcceptedSocket;

/** Makes connections that belong to no event loop, for tests that send no bytes over them. */
public final class DetachedConnection {

  private DetachedConnection() {}

  /** Creates a connection without an event loop. Any call that needs the event loop fails. */
  @SuppressWarnings("NullAway") // Some arguments are null, because there is no event loop.
  public static Connection create() {
    return new Connection(
        0, new AcceptedSocket.Native(-1, null, null), "detached", null, null, false);
  }
}
