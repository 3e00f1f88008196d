package dev.millrace.engine.admin.migrate;

import dev.millrace.engine.admin.migrate.MigrateConnections.Target;
import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.memory.Staging;
import java.io.IOException;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The requests that one MIGRATE sends to its target. The executor adds the keys, and another thread
 * then sends them. An instance is used only once, and keeps the values off-heap until it is closed.
 *
 * <p>On a new connection, AUTH and SELECT must succeed before the first key is sent, so that no key
 * lands in the wrong database.
 */
final class MigrateExchange implements AutoCloseable {
  static final String NOT_CONNECTED = "IOERR error or timeout connecting to the client";
  private static final String NOT_WRITTEN = "IOERR error or timeout writing to target instance";
  private static final String NOT_READ = "IOERR error or timeout reading to target instance";
  private static final int CHUNK_BYTES = 64 * 1024;

  /**
   * The maximum number of requests to send before reading their replies. That many replies fit into
   * a socket buffer, so the two servers cannot deadlock with both waiting to write.
   */
  private static final int PIPELINED_MAX = 256;

  /**
   * The result of sending the keys to the MIGRATE target.
   *
   * @param error the error reply for the client, or null on success
   * @param acknowledged indexes of the keys that the target acknowledged
   */
  record Outcome(@Nullable String error, BitSet acknowledged) {
    /** Nothing was sent. Call {@link #run} again once this server has confirmed that it leads. */
    boolean isOnlyConnected() {
      return error == null && acknowledged.isEmpty();
    }
  }

  /**
   * Which connection may carry the keys. A target with voters fences a delayed transfer by the age
   * of its connection, so a leader confirms its lease between connecting and sending.
   */
  enum Route {
    ANY,
    CACHED_OR_CONFIRMED,
    /** Only a new connection fences the earlier transfers of the same keys. */
    CONFIRMED,
    JUST_CONFIRMED
  }

  private interface Request {
    void writeTo(MigrateConnection connection) throws IOException;
  }

  private final MigrateConnections connections;
  private final Target target;
  private final AtomicLong heldBytes;
  private final byte[] restore;
  private final List<Region> values = new ArrayList<>();
  private final List<Request> restores = new ArrayList<>();
  private final BitSet acknowledged = new BitSet();
  private byte[] chunk = {};
  private @Nullable String error;
  private String ioError = NOT_WRITTEN;
  private int replies;
  private Route route = Route.ANY;

  /**
   * Creates an exchange that has no keys yet.
   *
   * @param clusterMode true in cluster mode. Keys are then sent with RESTORE-ASKING, so that the
   *     target accepts them while it is still importing their hash slot
   * @param heldBytes counts the values until the exchange is closed
   */
  MigrateExchange(
      MigrateConnections connections, Target target, boolean clusterMode, AtomicLong heldBytes) {
    this.heldBytes = heldBytes;
    this.connections = connections;
    this.target = target;
    this.restore = ascii(clusterMode ? "RESTORE-ASKING" : "RESTORE");
  }

  /**
   * Adds a key to be restored on the target. Consumes the payload, as {@link Staging#move}.
   *
   * @param isAbsolute whether {@code ttlMillis} is a Unix time
   */
  void restore(
      byte[] key, long ttlMillis, boolean isAbsolute, long payload, long bytes, boolean replaces) {
    Region value = new Region(bytes);
    Staging.move(payload, value.address(), bytes);
    values.add(value);
    heldBytes.addAndGet(bytes);
    restores.add(connection -> {
      RequestWriter out = connection.client().requests();
      out.beginCommand(4 + (replaces ? 1 : 0) + (isAbsolute ? 1 : 0));
      out.argument(restore);
      out.argument(key);
      out.argument(ascii(Long.toString(ttlMillis)));
      write(value, connection);
      if (replaces) {
        out.argument(ascii("REPLACE"));
      }
      if (isAbsolute) {
        out.argument(ascii("ABSTTL"));
      }
    });
  }

  void route(Route allowed) {
    route = allowed;
  }

  private void write(Region value, MigrateConnection connection) throws IOException {
    RequestWriter out = connection.client().requests();
    out.beginArgument(value.bytes());
    for (long at = 0; at < value.bytes(); at += CHUNK_BYTES) {
      int bytes = (int) Math.min(CHUNK_BYTES, value.bytes() - at);
      if (chunk.length < bytes) {
        chunk = new byte[bytes];
      }
      Memory.get(value.address() + at, chunk, 0, bytes);
      out.raw(chunk, 0, bytes);
      connection.progressed();
    }
    out.endArgument();
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  /** Frees all values. */
  @Override
  public void close() {
    for (Region value : values) {
      value.close();
      heldBytes.addAndGet(-value.bytes());
    }
    values.clear();
  }

  /** Sends all keys and reads the replies. Closes the exchange, unless it has only connected. */
  Outcome run() {
    boolean isPaused = false;
    try {
      MigrateConnection cached = route == Route.CONFIRMED ? null : connections.reuse(target);
      if (cached == null || !sendOnCached(cached)) {
        if (route == Route.JUST_CONFIRMED) {
          error = ioError;
        } else {
          sendOnNew();
          isPaused = route == Route.JUST_CONFIRMED;
        }
      }
      return new Outcome(error, acknowledged);
    } finally {
      if (!isPaused) {
        close();
      }
    }
  }

  /**
   * Sends the keys over a cached connection. Returns false if the target server had already closed
   * that connection. The keys must then be sent over a new one.
   */
  private boolean sendOnCached(MigrateConnection connection) {
    try {
      sendKeys(connection);
      return true;
    } catch (IOException e) {
      boolean timedOut = connection.hasTimedOut() || e instanceof SocketTimeoutException;
      connection.close();
      boolean stale = replies == 0 && !timedOut;
      error = stale ? null : ioError;
      return !stale;
    }
  }

  private void sendOnNew() {
    MigrateConnection connection;
    try {
      connection = connections.connect(target);
    } catch (IOException | IllegalArgumentException e) {
      error = e instanceof ConnectException ? NOT_WRITTEN : NOT_CONNECTED;
      return;
    }
    try {
      send(connection, handshake(), new BitSet());
      if (error != null) {
        connection.close();
      } else if (route == Route.ANY) {
        sendKeys(connection);
      } else {
        connections.closeAllTo(target);
        connections.cache(target, connection);
        route = Route.JUST_CONFIRMED;
      }
    } catch (IOException e) {
      connection.close();
      error = ioError;
    }
  }

  private List<Request> handshake() {
    List<List<byte[]>> commands = new ArrayList<>();
    if (!target.credentials().isEmpty()) {
      List<byte[]> auth = new ArrayList<>(List.of(ascii("AUTH")));
      target
          .credentials()
          .forEach(credential -> auth.add(credential.getBytes(StandardCharsets.ISO_8859_1)));
      commands.add(auth);
    }
    commands.add(List.of(ascii("SELECT"), ascii(Long.toString(target.database()))));
    return commands.stream()
        .<Request>map(command -> connection -> connection.client().requests().command(command))
        .toList();
  }

  private void sendKeys(MigrateConnection connection) throws IOException {
    send(connection, restores, acknowledged);
    connections.cache(target, connection);
  }

  private void send(MigrateConnection connection, List<Request> requests, BitSet succeeded)
      throws IOException {
    for (int first = 0; first < requests.size(); first += PIPELINED_MAX) {
      int end = Math.min(first + PIPELINED_MAX, requests.size());
      ioError = NOT_WRITTEN;
      for (Request request : requests.subList(first, end)) {
        request.writeTo(connection);
      }
      connection.client().requests().flush();
      ioError = NOT_READ;
      for (int i = first; i < end; i++) {
        connection.progressed();
        String reply = connection.client().replies().line();
        replies++;
        if (!reply.startsWith("-")) {
          succeeded.set(i);
        } else if (error == null) {
          error = "ERR Target instance replied with error: " + reply.substring(1);
        }
      }
    }
  }
}
