package dev.millrace.bench.replication;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;

/**
 * Asks a master for its whole replication stream by PSYNC, as a replica would.
 *
 * <p>Owned by: the benchmark's main thread.
 */
public final class PartialResync {
  private PartialResync() {}

  /**
   * Returns the link, at the first byte of the stream.
   *
   * @param capability for REPLCONF capa. The master ignores an unknown one, such as "plain"
   */
  public static SocketChannel open(int port, String replicationId, String capability)
      throws IOException {
    SocketChannel link =
        SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    try {
      exchange(link, "REPLCONF capa " + capability, "+OK");
      exchange(link, "PSYNC " + replicationId + " 1", "+CONTINUE");
      return link;
    } catch (IOException e) {
      link.close();
      throw e;
    }
  }

  private static void exchange(SocketChannel link, String request, String expected)
      throws IOException {
    link.write(StandardCharsets.US_ASCII.encode(request + "\r\n"));
    InputStream in = link.socket().getInputStream();
    StringBuilder reply = new StringBuilder();
    for (int next = in.read(); next >= 0 && next != '\n'; next = in.read()) {
      reply.append((char) next);
    }
    if (!reply.toString().startsWith(expected)) {
      throw new IOException("unexpected reply to " + request + ": " + reply);
    }
  }

  /** Reads and discards so many bytes. */
  public static void discard(SocketChannel link, long bytes, ByteBuffer buffer) throws IOException {
    for (long left = bytes; left > 0; left -= buffer.position()) {
      if (link.read(buffer.clear().limit((int) Math.min(buffer.capacity(), left))) < 0) {
        throw new EOFException(left + " bytes are missing");
      }
    }
  }
}
