package dev.millrace.engine.net.transport;

import java.util.Locale;

/** The value of {@code io-transport}. */
public enum TransportChoice {
  /** The first of io_uring, epoll and NIO that works here. */
  AUTO,
  IO_URING,
  EPOLL,
  NIO;

  /** As the configuration and INFO spell it. */
  public String text() {
    return name().toLowerCase(Locale.ROOT);
  }
}
