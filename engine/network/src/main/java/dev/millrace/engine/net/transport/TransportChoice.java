package dev.millrace.engine.net.transport;

import java.util.Locale;

/** The value of {@code io-transport}. */
public enum TransportChoice {
  /** The first of io_uring, epoll and NIO that works here. */
  AUTO,
  IO_URING,
  EPOLL,
  NIO;

  /** The name used in the configuration and INFO. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
