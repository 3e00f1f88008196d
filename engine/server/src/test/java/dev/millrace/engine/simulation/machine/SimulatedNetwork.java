package dev.millrace.engine.simulation.machine;

import dev.millrace.engine.net.BindName;
import dev.millrace.engine.net.Network;
import dev.millrace.engine.net.transport.AcceptedSocket;
import dev.millrace.engine.net.transport.Driver;
import dev.millrace.engine.net.transport.Listener;
import dev.millrace.engine.net.transport.SimulatedDriver;
import dev.millrace.engine.net.transport.Transport;
import dev.millrace.engine.net.transport.TransportChoice;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The {@link Network} of one simulated process. It holds that process's sockets and listening
 * ports.
 */
final class SimulatedNetwork implements Network {
  private static final int DESCRIPTORS = 1 << 16;

  private final World world;
  private final Host host;

  /** The process's sockets, indexed by file descriptor. */
  private final List<SimulatedSocket> sockets = new ArrayList<>();

  private final Map<Integer, Port> ports = new HashMap<>();
  private boolean isUnplugged;
  private long longestVainReadMillis;

  SimulatedNetwork(World world, Host host) {
    this.world = world;
    this.host = host;
  }

  @Override
  public Transport openTransport(TransportChoice choice, int loops) {
    List<Driver> drivers =
        Stream.<Driver>generate(
                () -> new SimulatedDriver(new Signal(world.scheduler), sockets::get))
            .limit(loops)
            .toList();
    return new Transport(TransportChoice.NIO, drivers, (address, _, _) -> bind(address));
  }

  @Override
  public BlockingSocket newSocket() {
    try {
      return new BlockingSocket(this);
    } catch (SocketException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public ServerSocket listen(BindName address, int number) throws IOException {
    Port port = bind(new InetSocketAddress(number));
    return new ServerSocket() {
      @Override
      public Socket accept() throws IOException {
        return newSocket().over(sockets.get(port.next().descriptor()));
      }

      @Override
      public void close() throws IOException {
        super.close();
        port.close();
      }
    };
  }

  @Override
  public InetAddress resolve(String name) throws UnknownHostException {
    return world.dns().resolve(name);
  }

  @Override
  public long spareDescriptors() {
    return DESCRIPTORS;
  }

  /** Closes all sockets, as the kernel does when a process ends. */
  void close() {
    ports.clear();
    sockets.forEach(SimulatedSocket::close);
  }

  /** Resets all connections, and refuses new ones in both directions. */
  void unplug() {
    isUnplugged = true;
    sockets.forEach(SimulatedSocket::resetBothEnds);
  }

  List<SimulatedSocket> openSockets() {
    return sockets.stream().filter(socket -> !socket.isClosed()).toList();
  }

  /** The latest connection from this {@code ip:port}. */
  SimulatedSocket acceptedFrom(String peer) {
    return sockets.reversed().stream()
        .filter(socket -> peer.equals(NetUtil.toSocketAddressString(socket.remote())))
        .findFirst()
        .orElseThrow();
  }

  /** Notes that a blocking read has timed out. */
  void readInVain(SimulatedSocket socket) {
    longestVainReadMillis = Math.max(longestVainReadMillis, socket.input.millis());
  }

  /** The longest silence at which a blocking read has timed out since the previous call. */
  long takeLongestVainReadMillis() {
    long longest = longestVainReadMillis;
    longestVainReadMillis = 0;
    return longest;
  }

  SimulatedSocket connect(InetSocketAddress address, long timeoutNanos) throws IOException {
    Host to = address.getAddress().isLoopbackAddress() ? host : world.hostAt(address.getAddress());
    String addressBefore = to.address();
    Route route = world.route(host, to);
    world.scheduler.sleep(2 * route.delayNanos());
    if (route.isRemoved()) {
      throw new NoRouteToHostException("No route to host");
    }
    if (!route.resumed.await(() -> !route.isStalled(), timeoutNanos)) {
      throw new SocketTimeoutException("Connect timed out");
    }
    SimulatedNetwork other = to.network();
    Port port = other == null ? null : other.ports.get(address.getPort());
    if (other == null || port == null || !to.address().equals(addressBefore)) {
      throw new ConnectException("Connection refused");
    }
    if (isUnplugged || other.isUnplugged) {
      throw new NoRouteToHostException("No route to host");
    }
    SimulatedSocket near = new SimulatedSocket(world.scheduler, route, host, host.ephemeralPort());
    SimulatedSocket far = new SimulatedSocket(world.scheduler, route, to, address);
    near.join(far);
    far.tap(to.tapFor(far));
    near.tap(host.tapForOpened(near));
    sockets.add(near);
    port.pending.add(new AcceptedSocket.Native(other.sockets.size(), near.local(), address));
    other.sockets.add(far);
    port.signal.raise();
    return near;
  }

  private Port bind(SocketAddress address) throws BindException {
    Port port = new Port(((InetSocketAddress) address).getPort());
    if (ports.putIfAbsent(port.number, port) != null) {
      throw new BindException("Address already in use");
    }
    return port;
  }

  private final class Port implements Listener {
    private final int number;
    private final ArrayDeque<AcceptedSocket> pending = new ArrayDeque<>();
    private final Signal signal = new Signal(world.scheduler);

    Port(int number) {
      this.number = number;
    }

    @Override
    public int port() {
      return number;
    }

    @Override
    public AcceptedSocket accept(Supplier<KeepAlive> keepAlive) throws IOException {
      return next();
    }

    AcceptedSocket next() throws IOException {
      signal.await(() -> !pending.isEmpty() || ports.get(number) != this, Signal.FOREVER);
      if (pending.isEmpty()) {
        throw new SocketException("Socket closed");
      }
      return pending.remove();
    }

    @Override
    public void interrupt() {
      close();
    }

    @Override
    public void close() {
      ports.remove(number, this);
      pending.forEach(socket -> sockets.get(socket.descriptor()).close());
      pending.clear();
      signal.raise();
    }
  }
}
