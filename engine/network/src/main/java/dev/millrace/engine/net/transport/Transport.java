package dev.millrace.engine.net.transport;

import java.io.IOException;
import java.net.SocketAddress;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The selected I/O mechanism (io_uring, epoll or NIO), with one driver per event loop.
 *
 * @param kind never {@link TransportChoice#AUTO}
 * @param drivers each must be started and closed by its own event loop thread
 */
public record Transport(TransportChoice kind, List<Driver> drivers, Binder binder) {
  private static final Logger LOG = LoggerFactory.getLogger(Transport.class);

  /** Opens listening sockets whose connections the drivers can serve. */
  @FunctionalInterface
  public interface Binder {
    Listener bind(SocketAddress address, boolean ipv6Only, int backlog) throws IOException;
  }

  /**
   * Opens the transport.
   *
   * @throws IOException if an explicitly configured transport is not available
   */
  public static Transport open(TransportChoice choice, int loops) throws IOException {
    if (choice == TransportChoice.AUTO) {
      return firstAvailable(loops);
    }
    try {
      return openExactly(choice, loops);
    } catch (IOException e) {
      if (choice == TransportChoice.IO_URING
          && e instanceof Linux.CallFailedException call
          && call.errno() == Linux.EINVAL) {
        // Fall back instead of failing, because existing configurations may specify io_uring on
        // kernels that are too old.
        LOG.warn("io-transport io_uring needs Linux 6.1 or later; using epoll");
        return openExactly(TransportChoice.EPOLL, loops);
      }
      throw new IOException(
          "the configured io-transport is not available (" + e.getMessage() + "); set it to auto",
          e);
    }
  }

  private static Transport firstAvailable(int loops) throws IOException {
    for (TransportChoice kind : List.of(TransportChoice.IO_URING, TransportChoice.EPOLL)) {
      try {
        return openExactly(kind, loops);
      } catch (IOException e) {
        LOG.info("{} is not available: {}", kind.text(), e.getMessage());
      }
    }
    return openExactly(TransportChoice.NIO, loops);
  }

  private static Transport openExactly(TransportChoice kind, int loops) throws IOException {
    if (kind != TransportChoice.NIO && !Linux.isSupported()) {
      throw new IOException("it needs Linux on x86-64 or arm64");
    }
    if (kind != TransportChoice.NIO) {
      Probe.test(newDriver(kind));
    }
    List<Driver> drivers = new ArrayList<>();
    try {
      while (drivers.size() < loops) {
        drivers.add(newDriver(kind));
      }
    } catch (IOException e) {
      drivers.forEach(Driver::close);
      throw e;
    }
    return new Transport(
        kind,
        List.copyOf(drivers),
        kind == TransportChoice.NIO ? NioListener::new : NativeListener::new);
  }

  private static Driver newDriver(TransportChoice kind) throws IOException {
    return switch (kind) {
      case IO_URING -> new UringDriver(UringDriver.Receives.MULTISHOT);
      case EPOLL -> new EpollDriver();
      case NIO, AUTO -> new NioDriver();
    };
  }

  /** Binds a TCP or Unix address and listens on it. The IPv6 wildcard includes IPv4. */
  public Listener listen(SocketAddress address, int backlog) throws IOException {
    return listen(address, false, backlog);
  }

  /**
   * Binds an address and listens on it.
   *
   * @param ipv6Only whether a socket bound to {@code ::} accepts only IPv6 clients, instead of both
   *     IPv4 and IPv6 clients
   */
  public Listener listen(SocketAddress address, boolean ipv6Only, int backlog) throws IOException {
    return binder.bind(address, ipv6Only, backlog);
  }
}
