package dev.millrace.engine.cluster;

import dev.millrace.engine.client.DuplexSocket;
import dev.millrace.engine.client.Endpoint;
import dev.millrace.engine.client.Transport;
import dev.millrace.engine.cluster.state.Connection;
import dev.millrace.engine.cluster.wire.Packet;
import dev.millrace.engine.cluster.wire.PacketCodec;
import dev.millrace.engine.memory.HeapShare;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.net.SocketLayer;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A cluster bus connection. Splits the input into packets, and stops reading while too many are
 * queued for the executor.
 *
 * <p>Threads: any thread may call the methods of {@link Connection}.
 */
final class BusConnection implements Connection, DuplexSocket.Receiver {
  /** Receives the connection's events, on the connection's thread. */
  interface Listener {
    /** The connection is established. */
    void opened();

    /**
     * Called for each received packet.
     *
     * @param onHandled a callback that the listener must run once it has handled the packet. The
     *     connection stops reading while too many packets are unhandled.
     */
    void received(Packet packet, Runnable onHandled);

    /** The connection has closed. */
    void lost(String why);
  }

  private static final Logger LOG = LoggerFactory.getLogger(BusConnection.class);
  private static final int BUFFER_BYTES = 16 << 10;
  private static final int WAITING_MAX = 64;

  /**
   * Each queued packet takes one permit from {@link #queuePermits}, plus another for every block of
   * this many bytes. The semaphore thus limits both the number and the total size of queued
   * packets.
   */
  private static final int BYTES_PER_PERMIT = 64 << 10;

  private final DuplexSocket socket;
  private final Listener listener;
  private final Semaphore queuePermits = new Semaphore(WAITING_MAX);

  private BusConnection(DuplexSocket socket, Listener listener) {
    this.socket = socket;
    this.listener = listener;
  }

  /** Creates an outgoing connection, which connects on {@link #start}. */
  static BusConnection to(Machine machine, Endpoint node, SocketLayer layer, Listener listener) {
    String name = "bus to " + node.address();
    return new BusConnection(DuplexSocket.to(node, transport(layer).on(machine), name), listener);
  }

  /** Wraps an incoming connection; not started yet. */
  static BusConnection accepted(
      Machine machine, Socket socket, SocketLayer layer, Listener listener) {
    String name = "bus from " + socket.getInetAddress();
    return new BusConnection(
        DuplexSocket.accepted(socket, transport(layer).on(machine), name), listener);
  }

  private static Transport transport(SocketLayer layer) {
    return Transport.over(layer, BUFFER_BYTES).withKeepAlive();
  }

  void start() {
    socket.start(this);
  }

  @Override
  public String receive(InputStream in) throws IOException, InterruptedException {
    listener.opened();
    read(new DataInputStream(in));
    return "received bytes that are not a cluster bus packet";
  }

  @Override
  public void lost(String why) {
    listener.lost(why);
  }

  /** Reads until something arrives that is not a packet. */
  private void read(DataInputStream in) throws IOException, InterruptedException {
    while (true) {
      int signature = in.readInt();
      int lengthInt = in.readInt();
      long length = PacketCodec.length(signature, lengthInt);
      if (length == 0) {
        return;
      }
      long rest = length - 2 * Integer.BYTES;
      if (!HeapShare.fits(length)) {
        LOG.warn("Dropping a cluster bus packet of {} bytes from {}: too long", length, peerIp());
        in.skipNBytes(rest);
        continue;
      }
      byte[] bytes = new byte[(int) length];
      ByteBuffer.wrap(bytes).putInt(signature).putInt(lengthInt);
      in.readFully(bytes, bytes.length - (int) rest, (int) rest);
      Packet packet = PacketCodec.decode(bytes);
      if (packet == null) {
        LOG.debug("Dropping an invalid cluster bus packet from {}", peerIp());
        continue;
      }
      int permits = Math.min(WAITING_MAX, 1 + bytes.length / BYTES_PER_PERMIT);
      queuePermits.acquire(permits);
      listener.received(packet, () -> queuePermits.release(permits));
    }
  }

  @Override
  public void send(byte[] packet) {
    socket.send(packet);
  }

  @Override
  public long unsentBytes() {
    return socket.unsentBytes();
  }

  @Override
  public String peerIp() {
    return socket.peerIp();
  }

  @Override
  public String ownIp() {
    return socket.localIp();
  }

  @Override
  public void close() {
    socket.close();
  }
}
