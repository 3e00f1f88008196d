package dev.millrace.engine.client;

import dev.millrace.engine.handoff.CoreAffinity;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * A socket that never blocks its owner (law L6). One virtual thread connects and reads, and another
 * writes.
 *
 * <p>{@link #send} never rejects data, so the owner must limit the send queue (law L7). It can use
 * {@link #unsentBytes} or count its outstanding requests.
 *
 * <p>Thread-safe.
 */
public final class DuplexSocket {
  /** Handles the input, on the reading thread. */
  public interface Receiver {
    /**
     * Called once connected; reads until the connection should be closed.
     *
     * @return the reason for closing
     */
    String receive(InputStream in) throws IOException, InterruptedException;

    /** Called exactly once after the socket is closed, even if it never connected. */
    void lost(String reason);
  }

  private final Socket socket;
  private final @Nullable Endpoint endpoint;
  private final Transport transport;
  private final String threadName;
  private final BlockingQueue<byte[]> toSend = new LinkedBlockingQueue<>();
  private final AtomicLong unsentBytes = new AtomicLong();
  private volatile String peerIp = "";
  private volatile String localIp = "";

  private DuplexSocket(
      Socket socket, @Nullable Endpoint endpoint, Transport transport, String threadName) {
    this.socket = socket;
    this.endpoint = endpoint;
    this.transport = transport;
    this.threadName = threadName;
  }

  /** A socket that connects when it is started. */
  public static DuplexSocket to(Endpoint endpoint, Transport transport, String threadName) {
    return new DuplexSocket(transport.newSocket(), endpoint, transport, threadName);
  }

  /** A socket that is connected already. */
  public static DuplexSocket accepted(Socket socket, Transport transport, String threadName) {
    return new DuplexSocket(socket, null, transport, threadName);
  }

  /** Starts the threads. Called once. */
  public void start(Receiver receiver) {
    startThread(threadName, () -> run(receiver));
  }

  /**
   * Queues bytes for sending, even before the socket connects. The caller must not modify the array
   * afterwards.
   */
  public void send(byte[] bytes) {
    CoreAffinity.releaseCurrentThread();
    unsentBytes.addAndGet(bytes.length);
    toSend.add(bytes);
  }

  /** Bytes that are queued and not yet written. */
  public long unsentBytes() {
    return unsentBytes.get();
  }

  /** The peer's IP address; empty until connected. */
  public String peerIp() {
    return peerIp;
  }

  /** The local IP address; empty until connected. */
  public String localIp() {
    return localIp;
  }

  /** Closes the socket asynchronously and discards queued data. */
  public void close() {
    // Close on another thread, because closing a TLS socket may block until the peer responds.
    startThread(threadName + " closer", this::closeSocket);
  }

  private Thread startThread(String name, Runnable task) {
    Thread thread = transport.environment().newVirtualThread(name, task);
    thread.start();
    return thread;
  }

  private void run(Receiver receiver) {
    Thread writer = null;
    String reason;
    try {
      if (endpoint != null) {
        endpoint.connect(socket);
      }
      Transport.Streams streams = transport.open(socket);
      peerIp = NetUtil.toAddressString(socket.getInetAddress());
      localIp = NetUtil.toAddressString(socket.getLocalAddress());
      writer = startThread(threadName + " writer", () -> write(streams.out()));
      reason = receiver.receive(streams.in());
    } catch (IOException | RuntimeException e) {
      reason = String.valueOf(e.getMessage());
    } catch (InterruptedException e) {
      reason = "interrupted";
    }
    if (writer != null) {
      writer.interrupt();
    }
    closeSocket();
    receiver.lost(reason);
  }

  private void write(OutputStream out) {
    try {
      while (true) {
        byte[] bytes = toSend.take();
        out.write(bytes);
        if (toSend.isEmpty()) {
          out.flush();
        }
        unsentBytes.addAndGet(-bytes.length);
      }
    } catch (IOException | InterruptedException e) {
      // The writing thread does not report failures. Closing the socket makes the reading thread
      // fail, and that thread reports the lost connection.
      closeSocket();
    }
  }

  private void closeSocket() {
    try {
      socket.close();
    } catch (IOException e) {
      // Ignore the failure, because the socket is never used again.
    }
  }
}
