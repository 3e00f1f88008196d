package dev.millrace.engine.net;

import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;

/** Makes connections that belong to no event loop, for tests that send no bytes over them. */
public final class DetachedConnection {
  private static final Channel CHANNEL = new EmbeddedChannel();

  private DetachedConnection() {}

  /** A connection on which any attempt to reach the event loop fails. */
  @SuppressWarnings("NullAway") // The mailbox and the intake are the event loop's side.
  public static Connection create() {
    return new Connection(0, CHANNEL, "detached", null, null, false);
  }
}
