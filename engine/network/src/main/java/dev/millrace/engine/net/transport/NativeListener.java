package dev.millrace.engine.net.transport;

import dev.millrace.backlog.SystemCall;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A listening socket for the io_uring and epoll transports.
 *
 * <p>Threads: see {@link Listener}.
 */
final class NativeListener implements Listener {
  private static final SystemCall SOCKET = SystemCall.returningInt("socket");
  private static final SystemCall BIND = SystemCall.returningInt("bind");
  private static final SystemCall LISTEN = SystemCall.returningInt("listen");
  private static final SystemCall ACCEPT = SystemCall.returningInt("accept4");
  private static final SystemCall GETSOCKNAME = SystemCall.returningInt("getsockname");
  private static final SystemCall SETSOCKOPT = SystemCall.returningInt("setsockopt");

  private static final int SOCK_STREAM = 1;
  private static final int EAFNOSUPPORT = 97;
  private static final int ECONNABORTED = 103;

  /**
   * The default of {@code tcp-keepalive}. Only another value costs system calls for each client.
   */
  private static final KeepAlive INHERITED = new KeepAlive(300);

  private enum Option {
    REUSEADDR(1, 2),
    KEEPALIVE(1, 9),
    NODELAY(6, 1),
    KEEPIDLE(6, 4),
    KEEPINTVL(6, 5),
    KEEPCNT(6, 6),
    V6ONLY(41, 26);

    final int level;
    final int number;

    Option(int level, int number) {
      this.level = level;
      this.number = number;
    }
  }

  private final int descriptor;
  private final NativeAddress name = new NativeAddress();
  private final MemorySegment value = Arena.ofAuto().allocate(ValueLayout.JAVA_INT);
  private final int port;

  NativeListener(SocketAddress address, boolean ipv6Only, int backlog) throws IOException {
    name.set(address);
    long socket = SOCKET.call(name.family(), SOCK_STREAM | Linux.CLOEXEC, 0);
    if (socket == -EAFNOSUPPORT && !ipv6Only && name.narrowWildcardToIpv4()) {
      socket = SOCKET.call(name.family(), SOCK_STREAM | Linux.CLOEXEC, 0);
    }
    descriptor = (int) Linux.require("socket", socket);
    try {
      set(descriptor, Option.REUSEADDR, 1);
      if (address instanceof InetSocketAddress) {
        // Accepted sockets inherit these options.
        set(descriptor, Option.NODELAY, 1);
        configure(descriptor, INHERITED);
      }
      if (name.family() == NativeAddress.AF_INET6) {
        set(descriptor, Option.V6ONLY, ipv6Only ? 1 : 0);
      }
      Linux.require("bind", BIND.call(descriptor, name.address(), name.bytes()));
      Linux.require("listen", LISTEN.call(descriptor, backlog));
      InetSocketAddress bound = localAddress(descriptor);
      port = bound == null ? 0 : bound.getPort();
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  /** Sets {@code IPV6_V6ONLY} on a socket that is not bound yet. */
  static void restrictToIpv6(int socket) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      long on = arena.allocateFrom(ValueLayout.JAVA_INT, 1).address();
      Option option = Option.V6ONLY;
      Linux.require(
          "setsockopt", SETSOCKOPT.call(socket, option.level, option.number, on, Integer.BYTES, 0));
    }
  }

  /** Sets a socket option. As in Redis, a failure is ignored. */
  private void set(int socket, Option option, int to) {
    value.set(ValueLayout.JAVA_INT, 0, to);
    SETSOCKOPT.call(socket, option.level, option.number, value.address(), Integer.BYTES, 0);
  }

  private @Nullable InetSocketAddress localAddress(int socket) throws IOException {
    Linux.require("getsockname", GETSOCKNAME.call(socket, name.address(), name.capacity()));
    return name.get();
  }

  @Override
  public int port() {
    return port;
  }

  @Override
  public AcceptedSocket accept(Supplier<KeepAlive> keepAlive) throws IOException {
    long result;
    do {
      int flags = Linux.NONBLOCK | Linux.CLOEXEC;
      result = ACCEPT.call(descriptor, name.address(), name.capacity(), flags, 0, 0);
    } while (result == -SystemCall.EINTR || result == -ECONNABORTED);
    int socket = (int) Linux.require("accept", result);
    try {
      InetSocketAddress remote = name.get();
      KeepAlive wanted = keepAlive.get();
      if (remote != null && wanted.idleSeconds() != INHERITED.idleSeconds()) {
        configure(socket, wanted);
      }
      return new AcceptedSocket.Native(socket, remote, localAddress(socket));
    } catch (IOException e) {
      Linux.CLOSE.call(socket);
      throw e;
    }
  }

  private void configure(int socket, KeepAlive keepAlive) {
    set(socket, Option.KEEPALIVE, keepAlive.isOn() ? 1 : 0);
    if (keepAlive.isOn()) {
      set(socket, Option.KEEPIDLE, keepAlive.idleSeconds());
      set(socket, Option.KEEPINTVL, keepAlive.intervalSeconds());
      set(socket, Option.KEEPCNT, KeepAlive.PROBES);
    }
  }

  @Override
  public void interrupt() {
    Linux.SHUTDOWN.call(descriptor, Linux.SHUT_RDWR);
  }

  @Override
  public void close() {
    Linux.CLOSE.call(descriptor);
  }
}
