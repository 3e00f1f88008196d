package dev.millrace.bench.load;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.HdrHistogram.Histogram;

/**
 * A closed-loop load generator: each connection sends a batch, waits for all replies and sends the
 * next, as {@code redis-benchmark} does. Runs on the calling thread.
 */
public final class ClosedLoop {
  private static final int READ_BYTES = 1 << 18;
  private static final long REPLY_TIMEOUT_MILLIS = 30_000;

  private final int port;
  private final int connections;
  private final int pipeline;
  private final IntFunction<RequestBatch> batches;

  /** Does not connect until {@link #run} is called. */
  public ClosedLoop(
      int port, int connections, int pipeline, Form form, int valueBytes, KeyDraw keys) {
    this(port, connections, pipeline, form, "x".repeat(valueBytes), keys);
  }

  /** Creates a generator that writes the given ASCII string as every value. */
  public ClosedLoop(
      int port, int connections, int pipeline, Form form, String value, KeyDraw keys) {
    this.port = port;
    this.connections = connections;
    this.pipeline = pipeline;
    this.batches = connection -> new RequestBatch(form, connection, pipeline, value, keys);
  }

  /** A connection and its count of outstanding replies. */
  private static final class Client {
    final Connection connection;
    int outstanding;
    long sentAt;

    Client(Connection connection) {
      this.connection = connection;
    }
  }

  /**
   * Sends the given number of requests, rounded up to whole batches.
   *
   * @throws IOException if the server closes a connection or does not reply for 30 s
   */
  public Measured run(long requests) throws IOException {
    return run(requests, Long.MAX_VALUE);
  }

  /**
   * Sends the given number of requests, rounded up to whole batches. Stops sending after {@code
   * nanosMax}, but still waits for outstanding replies.
   *
   * @throws IOException if the server closes a connection or does not reply for 30 s
   */
  public Measured run(long requests, long nanosMax) throws IOException {
    long batchesLeft = (requests + pipeline - 1) / pipeline;
    Histogram latency = Measured.newHistogram();
    ByteBuffer buffer = ByteBuffer.allocateDirect(READ_BYTES);
    List<Client> clients = new ArrayList<>();
    try (Selector selector = Selector.open()) {
      for (int i = 0; i < connections; i++) {
        Connection connection = new Connection(port, batches.apply(i));
        Client client = new Client(connection);
        clients.add(client);
        connection.register(selector, client);
      }
      long start = System.nanoTime();
      int outstanding = 0;
      for (SelectionKey key : selector.keys()) {
        if (batchesLeft > 0) {
          batchesLeft--;
          outstanding++;
          send(key, System.nanoTime());
        }
      }
      long done = 0;
      long now = start;
      while (outstanding > 0) {
        if (selector.select(REPLY_TIMEOUT_MILLIS) == 0) {
          throw new IOException("no reply for " + REPLY_TIMEOUT_MILLIS / 1000 + " s");
        }
        for (SelectionKey key : selector.selectedKeys()) {
          Client client = (Client) key.attachment();
          if (key.isWritable() && client.connection.sendRest()) {
            key.interestOps(SelectionKey.OP_READ);
          }
          if (!key.isReadable()) {
            continue;
          }
          client.outstanding -= client.connection.receive(buffer);
          if (client.outstanding == 0) {
            now = System.nanoTime();
            latency.recordValueWithCount((now - client.sentAt) / 1000, pipeline);
            done += pipeline;
            outstanding--;
            if (batchesLeft > 0 && now - start < nanosMax) {
              batchesLeft--;
              outstanding++;
              send(key, now);
            }
          }
        }
        selector.selectedKeys().clear();
      }
      return new Measured(done, now - start, latency);
    } finally {
      for (Client client : clients) {
        client.connection.close();
      }
    }
  }

  private void send(SelectionKey key, long now) throws IOException {
    Client client = (Client) key.attachment();
    client.outstanding = pipeline;
    client.sentAt = now;
    if (!client.connection.send()) {
      key.interestOps(SelectionKey.OP_READ | SelectionKey.OP_WRITE);
    }
  }
}
