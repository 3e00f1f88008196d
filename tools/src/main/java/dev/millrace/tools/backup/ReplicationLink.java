package dev.millrace.tools.backup;

import dev.millrace.aof.resync.BaseInput;
import dev.millrace.aof.resync.BasePart;
import dev.millrace.aof.zstd.Envelope;
import dev.millrace.aof.zstd.EnvelopeReader;
import dev.millrace.aof.zstd.StreamInput;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.client.Reply;
import dev.millrace.engine.following.connection.MasterHandshake;
import dev.millrace.tools.backup.target.NewBase;
import dev.millrace.tools.resp.RespConnection;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The replication connection of a backup, which acts as a replica. While waiting for the server, it
 * runs a {@link WaitCallback} callback a few times per second. While the owning thread is blocked
 * on storage, a background thread sends keepalive newlines, as a loading replica does.
 *
 * <p>Owned by: one thread at a time; any thread may close the link.
 */
final class ReplicationLink implements AutoCloseable {
  static final int POLL_MILLIS = 200;
  private static final int IDLE_SECONDS_MAX = 60;
  private static final long KEEPALIVE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** We assume that every master's {@code repl-timeout} is at least this long. */
  private static final long TIMEOUT_NANOS_MIN = TimeUnit.SECONDS.toNanos(3);

  private static final int LINE_BYTES_MAX = 4096;
  private static final int MARK_BYTES = 40;
  private static final int BUFFER_BYTES = 256 << 10;

  /**
   * A callback that runs periodically while the link waits for the server. It can cancel the wait
   * by throwing.
   */
  @FunctionalInterface
  interface WaitCallback {
    void run() throws IOException;
  }

  /**
   * The reply to PSYNC.
   *
   * @param full true for a full sync, false for a partial resync
   * @param offset the offset from which the master will send the replication stream
   */
  record Sync(boolean full, ReplicationId id, long offset) {}

  private final RespConnection connection;
  private final boolean compress;
  private final StreamInput stream;
  private final SyncMode mode;
  private final Refusals refusals;
  private final Object sending = new Object();
  private final CountDownLatch closed = new CountDownLatch(1);
  private volatile long sentNanos = System.nanoTime();
  private boolean isDatasetOnly;
  private long receivedNanos = System.nanoTime();
  private @Nullable BasePart offered;
  private @Nullable MasterFacts stockFacts;

  /**
   * Creates a link on an authenticated connection, which the link then owns.
   *
   * @param compress whether to ask the master for zstd compression
   */
  ReplicationLink(RespConnection connection, boolean compress, SyncMode mode) {
    this(connection, compress, mode, new Refusals());
  }

  private ReplicationLink(
      RespConnection connection, boolean compress, SyncMode mode, Refusals refusals) {
    this.refusals = refusals;
    this.mode = mode;
    this.compress = compress;
    this.stream = new StreamInput(this::readRaw, compress);
    this.connection = connection;
  }

  /** Creates a link on another connection to the same master. */
  ReplicationLink sibling(RespConnection other) {
    return new ReplicationLink(other, compress, mode, refusals);
  }

  /** Sends a REPLCONF; returns whether the server accepted it. */
  private boolean configure(String option, String value) throws IOException {
    return request("REPLCONF", option, value).startsWith("+");
  }

  private String request(String... arguments) throws IOException {
    return ask(arguments) instanceof Reply.Failure error ? "-" + error.text() : "+OK";
  }

  private Reply ask(String... arguments) throws IOException {
    return refusals.request(connection, arguments);
  }

  /**
   * Performs a replica's handshake. Call after {@link #identifyMaster}.
   *
   * @param held the part of a snapshot already received, or null. Stock Redis ignores the offer to
   *     resume it
   */
  void handshake(@Nullable BasePart held) throws IOException {
    // Masters pass these on to Sentinels and clients. A stock Sentinel cannot restart with a name
    // that does not resolve, and Lettuce fails on a negative port or an empty address.
    MasterHandshake.introduce(this::request, 0, "", "");
    // Ask only a Millrace master for zstd. Valkey's is unsafe for a backup: the checksum comes at
    // the end of a frame, and Valkey keeps its frames open, so corruption would go unnoticed.
    if (compress && !isStock()) {
      MasterHandshake.offerZstd(this::request);
    }
    MasterHandshake.offer(
        this::request,
        mode.needsFile()
            ? List.of("psync2", BasePart.OPTION)
            : List.of("eof", "psync2", BasePart.OPTION));
    offered = held != null && configure(BasePart.OPTION, held.toString()) ? held : null;
  }

  /** Whether {@link #identifyMaster} found another server than Millrace. */
  boolean isStock() {
    return stockFacts != null;
  }

  /**
   * Call first. Returns the facts that will be added to a stock master's RDB, or null for a
   * Millrace master, whose RDB has them.
   */
  @Nullable MasterFacts identifyMaster(Consumer<String> report) throws IOException {
    // No other server accepts this option.
    stockFacts = configure("sync-less", "0") ? null : new MasterFacts(this::ask, report);
    return stockFacts;
  }

  /** Asks the server to send only the RDB, without the replication stream after it. */
  void requestDatasetOnly() throws IOException {
    isDatasetOnly = configure("rdb-only", "1");
  }

  /** Sends PSYNC with the given replication ID and offset. A null ID requests a full sync. */
  Sync psync(@Nullable ReplicationId id, long offset, WaitCallback onWait) throws IOException {
    connection.send(
        "PSYNC", id == null ? "?" : id.hex(), id == null ? "-1" : Long.toString(offset + 1));
    connection.readTimeout(POLL_MILLIS);
    String reply = line(onWait);
    if (!isDatasetOnly) {
      keepAlive();
    }
    String[] words = reply.split(" ", -1);
    if (reply.matches("\\+FULLRESYNC [0-9a-f]{40} \\d{1,18}")) {
      return new Sync(true, new ReplicationId(words[1]), Long.parseLong(words[2]));
    }
    if (id != null && reply.matches("\\+CONTINUE( [0-9a-f]{40})?")) {
      return new Sync(false, words.length > 1 ? new ReplicationId(words[1]) : id, offset);
    }
    throw new IOException(
        "the server refused PSYNC: "
            + reply.substring(1)
            + (reply.startsWith("-NOPERM") ? " (the user needs +psync +replconf)" : ""));
  }

  private void keepAlive() {
    Thread.ofPlatform().name("backup-keepalive").daemon().start(this::sendEmptyLines);
  }

  private void sendEmptyLines() {
    try {
      while (!closed.await(KEEPALIVE_NANOS, TimeUnit.NANOSECONDS)) {
        if (System.nanoTime() - sentNanos >= KEEPALIVE_NANOS) {
          synchronized (sending) {
            connection.write(new byte[] {'\n'}, 0, 1);
            connection.flush();
          }
        }
      }
    } catch (IOException _) {
      // The owning thread sees the error on its next read.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Waits until the server starts sending the RDB of a full sync, and returns a handle for reading
   * the RDB.
   */
  NewBase.Dataset awaitDataset(Sync sync, WaitCallback onWait) throws IOException {
    String first;
    try {
      first = line(onWait);
    } catch (IOException e) {
      mode.rdbNotSent();
      throw e;
    }
    BasePart start = BasePart.announcedBy(first, sync.offset(), offered);
    // In an rdb-only sync, send keepalives only if the master supports resumable transfers. Other
    // masters close the socket early, and a keepalive would then cause a TCP reset.
    if (isDatasetOnly && start != null) {
      keepAlive();
    }
    return new NewBase.Dataset() {
      @Override
      public void writeTo(OutputStream out) throws IOException {
        receiveDataset(start == null ? first : line(onWait), start, out, onWait);
      }

      @Override
      public @Nullable BasePart start() {
        return start;
      }
    };
  }

  private void receiveDataset(
      String header, @Nullable BasePart start, OutputStream out, WaitCallback onWait)
      throws IOException {
    if (!header.matches("\\$(\\d{1,18}|EOF:.{40})")) {
      throw new IOException("the server sent no dataset, but: " + header);
    }
    ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
    Payload payload =
        new Payload(header, onWait, start == null ? mode::disklessTimedOut : () -> {});

    try (EnvelopeReader decoded = new EnvelopeReader(payload, Envelope.RDB)) {
      // A resumable transfer is compressed if its header starts with "$EOF:". We cannot detect
      // compression from magic bytes, because the transfer may start in the middle of the RDB.
      ReadableByteChannel rdb =
          start == null
              ? decoded
              : new BaseInput(header.startsWith("$EOF:") ? decoded : payload, start, _ -> {});
      if (stockFacts != null) {
        rdb = stockFacts.addTo(rdb);
      }
      while (rdb.read(buffer.clear()) >= 0) {
        out.write(buffer.array(), 0, buffer.position());
      }
    }
  }

  /** Reads an RDB payload, delimited by the length or the EOF mark in its header. */
  private final class Payload implements ReadableByteChannel {
    private final WaitCallback onWait;
    private final byte[] mark;
    private final byte[] buffer = new byte[BUFFER_BYTES + MARK_BYTES];
    private final Runnable onTimeout;
    private long readNanos = System.nanoTime();
    private long left;

    // The number of received bytes that are still in the buffer. They are held back from the caller
    // until it is clear that they are not the EOF mark.
    private int held;
    private long longestPauseNanos;

    Payload(String header, WaitCallback onWait, Runnable onTimeout) {
      this.onTimeout = onTimeout;
      boolean hasMark = header.startsWith("$EOF:");
      this.onWait = onWait;
      this.mark = hasMark ? header.substring(5).getBytes(StandardCharsets.ISO_8859_1) : new byte[0];
      this.left = hasMark ? Long.MAX_VALUE : Long.parseLong(header.substring(1));
    }

    @Override
    public int read(ByteBuffer into) throws IOException {
      if (left == 0 || (held == MARK_BYTES && Arrays.equals(buffer, 0, held, mark, 0, held))) {
        return -1;
      }
      onWait.run();
      int count = receive((int) Math.min(Math.min(BUFFER_BYTES, into.remaining()), left));
      left -= count;
      int ready = Math.max(0, held + count - mark.length);
      into.put(buffer, 0, ready);
      held += count - ready;
      System.arraycopy(buffer, ready, buffer, 0, held);
      return ready;
    }

    private int receive(int bytesMax) throws IOException {
      longestPauseNanos = Math.max(longestPauseNanos, System.nanoTime() - readNanos);
      try {
        return readRaw(buffer, held, bytesMax);
      } catch (IOException e) {
        if (mark.length > 0 && longestPauseNanos >= TIMEOUT_NANOS_MIN && closed.getCount() > 0) {
          onTimeout.run();
        }
        throw e;
      } finally {
        readNanos = System.nanoTime();
      }
    }

    @Override
    public boolean isOpen() {
      return true;
    }

    @Override
    public void close() {
      // Leave the connection open, because the replication stream follows the RDB.
    }
  }

  /** Reads the next non-empty line. A busy master sends empty lines as keepalives. */
  private String line(WaitCallback onWait) throws IOException {
    StringBuilder line = new StringBuilder();
    byte[] one = new byte[1];
    while (line.length() < LINE_BYTES_MAX) {
      if (readRaw(one, 0, 1) == 0 || (one[0] == '\n' && line.isEmpty())) {
        onWait.run();
      } else if (one[0] == '\n') {
        break;
      } else if (one[0] != '\r') {
        line.append((char) one[0]);
      }
    }
    return line.toString();
  }

  /** Reads available stream bytes; returns 0 if none arrive within {@link #POLL_MILLIS}. */
  synchronized int read(byte[] into, int offset, int length) throws IOException {
    return stream.read(into, offset, length);
  }

  private int readRaw(byte[] into, int offset, int length) throws IOException {
    int count = connection.read(into, offset, length);
    if (count > 0) {
      receivedNanos = System.nanoTime();
    } else if (System.nanoTime() - receivedNanos > TimeUnit.SECONDS.toNanos(IDLE_SECONDS_MAX)) {
      throw new IOException("the server has sent nothing for " + IDLE_SECONDS_MAX + " s");
    }
    return count;
  }

  void acknowledge(long written, long durable) throws IOException {
    synchronized (sending) {
      connection.send("REPLCONF", "ACK", Long.toString(written), "FACK", Long.toString(durable));
    }
    sentNanos = System.nanoTime();
  }

  @Override
  public void close() throws IOException {
    closed.countDown();
    try {
      connection.close();
    } finally {
      synchronized (this) {
        stream.close();
      }
    }
  }
}
