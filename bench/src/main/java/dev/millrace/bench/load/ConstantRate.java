package dev.millrace.bench.load;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;

/**
 * An open-loop load generator with a fixed request rate. Latency is measured from each request's
 * scheduled time, so a stall counts against every request due during it. This avoids coordinated
 * omission (Gil Tene).
 *
 * <p>A background thread sends, and the calling thread receives.
 */
public final class ConstantRate {
  private static final int READ_BYTES = 1 << 18;

  /** Maximum number of outstanding requests per connection. */
  private static final int OUTSTANDING_MAX = 1 << 13;

  private static final long POLL_MILLIS = 1000;
  private static final long REPLY_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(30);
  private static final long SETTLE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  private final int port;
  private final int connections;
  private final IntFunction<RequestBatch> requests;

  /** Does not connect until {@link #run} is called. */
  public ConstantRate(int port, int connections, Form form, int valueBytes, KeyDraw keys) {
    this(port, connections, form, "x".repeat(valueBytes), keys);
  }

  /** Creates a generator that writes the given ASCII string as every value. */
  public ConstantRate(int port, int connections, Form form, String value, KeyDraw keys) {
    this.port = port;
    this.connections = connections;
    this.requests = connection -> new RequestBatch(form, connection, 1, value, keys);
  }

  /** A connection and the scheduled times of its outstanding requests, in nanoseconds. */
  private static final class Client {
    final Connection connection;
    final long[] due = new long[OUTSTANDING_MAX];

    /**
     * The number of requests sent. The sender thread increments it after recording the request's
     * scheduled time, and the receiver thread reads it.
     */
    final AtomicLong sent = new AtomicLong();

    /**
     * The number of replies received. The receiver thread updates it. The sender thread reads it to
     * check whether too many requests are outstanding.
     */
    final AtomicLong answered = new AtomicLong();

    Client(Connection connection) {
      this.connection = connection;
    }
  }

  /**
   * Sends up to {@code requestsMax} requests, round-robin over the connections, and returns their
   * number.
   *
   * @param ended the stop condition, checked by the sender thread before each request
   * @param micros receives the latencies on the calling thread
   * @throws IOException if the server closes a connection or does not reply for 30 s
   */
  public long run(long requestsMax, double perSecond, BooleanSupplier ended, LongConsumer micros)
      throws IOException, InterruptedException {
    List<Client> clients = new ArrayList<>();
    try (Selector selector = Selector.open();
        ExecutorService sending =
            Executors.newSingleThreadExecutor(Thread.ofPlatform().daemon().factory())) {
      try {
        for (int i = 0; i < connections; i++) {
          Client client = new Client(new Connection(port, requests.apply(i)));
          clients.add(client);
          client.connection.register(selector, client);
        }
        // Move long-lived objects to the old generation now. During the run, a young collection
        // would take 100 ms to copy them, which would look like a server stall.
        System.gc();
        long start = System.nanoTime() + SETTLE_NANOS;
        Future<?> sender =
            sending.submit(() -> {
              try {
                send(clients, requestsMax, start, 1e9 / perSecond, ended);
                return null;
              } finally {
                selector.wakeup(); // let the receiver see that sending has finished
              }
            });
        long total = receive(selector, clients, micros, sender);

        sender.get();
        return total;
      } catch (ExecutionException e) {
        throw new IOException("sending failed", e.getCause());
      } finally {
        for (Client client : clients) {
          client.connection.close();
        }
        sending.shutdownNow();
      }
    }
  }

  /**
   * Receives until the sender has finished and no replies are outstanding. Returns the reply count.
   */
  private static long receive(
      Selector selector, List<Client> clients, LongConsumer micros, Future<?> sender)
      throws IOException, ExecutionException, InterruptedException {
    ByteBuffer buffer = ByteBuffer.allocateDirect(READ_BYTES);
    long done = 0;
    long lastReplyNanos = System.nanoTime();
    while (!sender.isDone() || done < sent(clients)) {
      if (selector.select(POLL_MILLIS) == 0) {
        if (sender.isDone()) {
          sender.get();
        }
        if (System.nanoTime() - lastReplyNanos > REPLY_TIMEOUT_NANOS) {
          throw new IOException("no reply for " + REPLY_TIMEOUT_NANOS / 1_000_000_000 + " s");
        }
        continue;
      }
      lastReplyNanos = System.nanoTime();
      for (SelectionKey key : selector.selectedKeys()) {
        Client client = (Client) key.attachment();
        int replies = client.connection.receive(buffer);
        long now = System.nanoTime();
        long first = client.answered.get();
        for (long i = first; i < first + replies; i++) {
          micros.accept(Math.max(0, now - client.due[(int) (i % OUTSTANDING_MAX)]) / 1000);
        }
        client.answered.set(first + replies);
        done += replies;
      }
      selector.selectedKeys().clear();
    }
    return done;
  }

  private static long sent(List<Client> clients) {
    long sum = 0;
    for (Client client : clients) {
      sum += client.sent.get();
    }
    return sum;
  }

  private static void send(
      List<Client> clients,
      long requestsMax,
      long start,
      double nanosBetween,
      BooleanSupplier ended)
      throws IOException {
    for (long i = 0; i < requestsMax && !ended.getAsBoolean(); i++) {
      long due = start + (long) (i * nanosBetween);
      for (long wait = due - System.nanoTime(); wait > 0; wait = due - System.nanoTime()) {
        LockSupport.parkNanos(wait);
      }
      Client client = clients.get((int) (i % clients.size()));
      long sent = client.sent.get();
      // Wait if too many requests are outstanding. The wait counts toward the latency.
      while (sent - client.answered.get() >= OUTSTANDING_MAX) {
        pause();
      }
      client.due[(int) (sent % OUTSTANDING_MAX)] = due;
      client.sent.set(sent + 1);
      boolean written = client.connection.send();
      while (!written) {
        pause();
        written = client.connection.sendRest();
      }
    }
  }

  private static void pause() throws IOException {
    if (Thread.currentThread().isInterrupted()) {
      throw new IOException("stopped");
    }
    LockSupport.parkNanos(100_000);
  }
}
