package dev.millrace.engine.net.transport;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketAddress;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.function.Supplier;

/**
 * Connects servers and clients of one process by socket pairs. Its ports are only keys of a map, so
 * no other process can reach them, and they leave no file behind.
 *
 * <p>Threads: any.
 */
public final class PrivateNetwork {
  private final Map<Integer, Port> ports = new ConcurrentHashMap<>();

  /** Opens a transport that listens in this network. NIO cannot serve it, so epoll replaces it. */
  public Transport openTransport(TransportChoice choice, int loops) throws IOException {
    boolean isNative = choice == TransportChoice.IO_URING || choice == TransportChoice.EPOLL;
    Transport system = Transport.open(isNative ? choice : TransportChoice.EPOLL, loops);
    return new Transport(system.kind(), system.drivers(), (address, _, _) -> listen(address));
  }

  /** Returns an unconnected socket, which can reach only the ports of this network. */
  public Socket newSocket() {
    return new PairedSocket(this);
  }

  private Listener listen(SocketAddress address) {
    Port port = new Port((InetSocketAddress) address);
    ports.put(port.port(), port);
    return port;
  }

  /** Hands one end of a socket pair to the listener, unless this method throws. */
  synchronized void connect(int number, int descriptor) throws ConnectException {
    Port port = ports.get(number);
    if (port == null) {
      throw new ConnectException("Connection refused");
    }
    port.waiting.add(Optional.of(descriptor));
  }

  private synchronized void remove(Port port) {
    ports.remove(port.port());
  }

  private final class Port implements Listener {
    private final InetSocketAddress address;

    /** The descriptors that are not accepted yet. An empty element ends the listener. */
    private final BlockingQueue<Optional<Integer>> waiting = new LinkedBlockingQueue<>();

    Port(InetSocketAddress address) {
      this.address = address;
    }

    @Override
    public int port() {
      return address.getPort();
    }

    @Override
    public AcceptedSocket accept(Supplier<KeepAlive> keepAlive) throws IOException {
      try {
        int descriptor = waiting.take().orElseThrow(() -> new IOException("not listening"));
        return new AcceptedSocket.Native(descriptor, address, address);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IOException(e);
      }
    }

    @Override
    public void interrupt() {
      remove(this);
      waiting.add(Optional.empty());
    }

    @Override
    public void close() {
      waiting.forEach(each -> each.ifPresent(Linux.CLOSE::call));
    }
  }
}
