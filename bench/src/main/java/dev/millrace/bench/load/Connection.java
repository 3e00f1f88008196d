package dev.millrace.bench.load;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;

/** A load generator connection, which sends request batches and counts replies. */
final class Connection implements AutoCloseable {
  private final SocketChannel channel;
  private final RequestBatch batch;
  private final ReplyCounter counter = new ReplyCounter();

  /** Connects to the port on the loopback address. */
  Connection(int port, RequestBatch batch) throws IOException {
    this.batch = batch;
    this.channel =
        SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
    channel.configureBlocking(false);
  }

  /** Registers with the selector for read events. */
  void register(Selector selector, Object attachment) throws IOException {
    channel.register(selector, SelectionKey.OP_READ, attachment);
  }

  /**
   * Sends the next batch.
   *
   * @return false after a partial write; call {@link #sendRest} until it returns true
   */
  boolean send() throws IOException {
    channel.write(batch.withNewKeys());
    return !batch.rest().hasRemaining();
  }

  /** Continues a partial {@link #send}. Returns true once the whole batch is written. */
  boolean sendRest() throws IOException {
    channel.write(batch.rest());
    return !batch.rest().hasRemaining();
  }

  /** Reads from the socket once and returns the number of replies completed. */
  int receive(ByteBuffer buffer) throws IOException {
    buffer.clear();
    if (channel.read(buffer) < 0) {
      throw new EOFException("the server closed the connection");
    }
    return counter.count(buffer.flip());
  }

  @Override
  public void close() throws IOException {
    channel.close();
  }
}
