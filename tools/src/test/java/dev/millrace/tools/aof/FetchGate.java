package dev.millrace.tools.aof;

import dev.millrace.aof.transfer.SegmentProtocol;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;

/** A proxy before a master, which lets a replica fetch only as many segments as a test allows. */
final class FetchGate implements AutoCloseable {
  private static final InetAddress LOOPBACK = InetAddress.ofLiteral("127.0.0.1");

  private final ServerSocket listener = new ServerSocket(0, 0, LOOPBACK);
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();
  private final Semaphore segments = new Semaphore(0);
  private final int masterPort;
  private boolean isCut;

  FetchGate(int masterPort) throws IOException {
    this.masterPort = masterPort;
    Thread.ofVirtual().start(this::acceptAll);
  }

  int port() {
    return listener.getLocalPort();
  }

  void allow(int count) {
    segments.release(count);
  }

  /** Closes all connections, and each new one until {@link #repair}. */
  synchronized void cut() throws IOException {
    isCut = true;
    for (Socket socket : sockets) {
      socket.close();
    }
  }

  synchronized void repair() {
    isCut = false;
  }

  private void acceptAll() {
    try {
      while (true) {
        connect(listener.accept());
      }
    } catch (IOException _) {
      // The test has ended.
    }
  }

  private synchronized void connect(Socket replica) throws IOException {
    if (isCut) {
      replica.close();
      return;
    }
    Socket master = new Socket(LOOPBACK, masterPort);
    sockets.addAll(List.of(replica, master));
    Thread.ofVirtual().start(() -> forward(replica, master));
    Thread.ofVirtual().start(() -> forward(master, replica));
  }

  private void forward(Socket from, Socket to) {
    byte[] bytes = new byte[1 << 16];
    try (from;
        to) {
      for (int count; (count = from.getInputStream().read(bytes)) > 0; ) {
        if (new String(bytes, 0, count, StandardCharsets.ISO_8859_1)
            .contains(SegmentProtocol.DESCRIBE)) {
          segments.acquireUninterruptibly();
        }
        to.getOutputStream().write(bytes, 0, count);
      }
    } catch (IOException _) {
      // One side has closed its connection.
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
    cut();
    allow(sockets.size());
  }
}
