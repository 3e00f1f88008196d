package dev.millrace.engine.testing;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.TimeUnit;

/**
 * A minimal replica that records every byte it receives: the RDB and the replication stream after
 * it. It uses PSYNC or the legacy SYNC. After PSYNC, it replies to REPLCONF GETACK with its offset.
 *
 * <p>Threads: a background thread reads; the test's thread queries the results.
 */
public final class RawReplica implements AutoCloseable {
  private static final int CONNECT_SECONDS = 60;

  private final Socket socket;
  private final InputStream in;
  private final boolean acknowledges;
  private final byte[] rdb;
  private final long startOffset;
  private final ByteArrayOutputStream stream = new ByteArrayOutputStream();
  private final Thread reader;

  private RawReplica(int port, boolean legacy, int listeningPort) throws IOException {
    socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout((int) TimeUnit.SECONDS.toMillis(CONNECT_SECONDS));
    in = new BufferedInputStream(socket.getInputStream(), 1 << 16);
    acknowledges = !legacy;
    if (legacy) {
      send("SYNC\r\n");
      startOffset = -1;
    } else {
      send("REPLCONF listening-port " + listeningPort + " capa psync2\r\n");
      expect("+OK", line());
      send("PSYNC ? -1\r\n");
      String[] words = line().split(" ");
      expect("+FULLRESYNC", words[0]);
      startOffset = Long.parseLong(words[2]);
    }
    String length = line();
    expect("$", length.substring(0, 1));
    rdb = in.readNBytes(Integer.parseInt(length.substring(1)));
    reader = Thread.ofPlatform().daemon().name("raw-replica").unstarted(this::read);
  }

  /** Connects with PSYNC and performs a full sync. */
  public static RawReplica psync(int port) {
    return open(port, false, 0);
  }

  /** Like {@link #psync}, but announces a port, so that WAIT counts it. */
  public static RawReplica psyncAsServer(int port) {
    return open(port, false, 1);
  }

  /** Connects with SYNC and sends no ACKs, like a replica before Redis 2.8. */
  public static RawReplica sync(int port) {
    return open(port, true, 0);
  }

  private static RawReplica open(int port, boolean legacy, int listeningPort) {
    try {
      RawReplica replica = new RawReplica(port, legacy, listeningPort);
      replica.reader.start();
      return replica;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** The RDB received in the full sync. */
  public byte[] rdb() {
    return rdb.clone();
  }

  /**
   * The offset at which the received replication stream starts. Returns -1 after SYNC, which
   * reports no offset.
   */
  public long startOffset() {
    return startOffset;
  }

  /** The replication stream received so far. */
  public synchronized byte[] stream() {
    return stream.toByteArray();
  }

  /** Replication offset after the last byte received. */
  public synchronized long offset() {
    return startOffset + stream.size();
  }

  @Override
  public void close() {
    try {
      socket.close();
      reader.join();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void read() {
    byte[] buffer = new byte[1 << 16];
    try {
      while (true) {
        int n = in.read(buffer);
        if (n < 0) {
          return;
        }
        synchronized (this) {
          stream.write(buffer, 0, n);
        }
        if (acknowledges && endsWithGetAck(Arrays.copyOf(buffer, n))) {
          acknowledge();
        }
      }
    } catch (IOException e) {
      // The test or the server closed the connection. The test checks the bytes received so far.
    }
  }

  private static boolean endsWithGetAck(byte[] piece) {
    return new String(piece, StandardCharsets.ISO_8859_1).endsWith("GETACK\r\n$1\r\n*\r\n");
  }

  /** Sends REPLCONF ACK with the current offset. */
  public void acknowledge() throws IOException {
    String offset = Long.toString(offset());
    send("*3\r\n$8\r\nREPLCONF\r\n$3\r\nACK\r\n$" + offset.length() + "\r\n" + offset + "\r\n");
  }

  /** Sends an inline command that a well-behaved replica would not send. */
  public void sendInline(String command) throws IOException {
    send(command + "\r\n");
  }

  private void send(String text) throws IOException {
    socket.getOutputStream().write(text.getBytes(StandardCharsets.US_ASCII));
  }

  /** Reads the next line, skipping empty keepalive lines. */
  private String line() throws IOException {
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    while (true) {
      int next = in.read();
      if (next < 0) {
        throw new EOFException("the master closed the link");
      }
      if (next == '\n') {
        String text = line.toString(StandardCharsets.US_ASCII).strip();
        if (!text.isEmpty()) {
          return text;
        }
        line.reset();
      } else {
        line.write(next);
      }
    }
  }

  private static void expect(String wanted, String got) throws IOException {
    if (!wanted.equals(got)) {
      throw new IOException("expected " + wanted + ", got " + got);
    }
  }
}
