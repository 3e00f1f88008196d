package dev.millrace.engine.admin;

import dev.millrace.engine.client.BlockingClient;
import dev.millrace.engine.client.Endpoint;
import dev.millrace.engine.client.ReplyLimits;
import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.client.Transport;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.memory.Region;
import dev.millrace.engine.net.SocketLayer;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What MIGRATE says to the other server: filled on the executor, then run once by another thread.
 * Signing in and the choice of the database are answered before the first key is sent, so that none
 * lands where it does not belong. Values lie off-heap until they are sent, or it is closed.
 */
final class MigrateExchange implements AutoCloseable {
  static final String NOT_CONNECTED = "IOERR error or timeout connecting to the client";
  private static final String NOT_WRITTEN = "IOERR error or timeout writing to target instance";
  private static final String NOT_READ = "IOERR error or timeout reading to target instance";
  private static final int BUFFER_BYTES = 8 * 1024;
  private static final int CHUNK_BYTES = 64 * 1024;

  /**
   * How it went.
   *
   * @param refusal the error for the caller, or null
   * @param arrived which keys the other server has
   */
  record Outcome(@Nullable String refusal, boolean[] arrived) {}

  private interface Request {
    void writeTo(RequestWriter out) throws IOException;
  }

  /** A RESTORE whose value is off-heap, and goes through the heap a chunk at a time. */
  private record Restore(byte[] name, byte[] key, long ttlMillis, Region value, boolean replaces)
      implements Request {
    @Override
    public void writeTo(RequestWriter out) throws IOException {
      out.beginCommand(replaces ? 5 : 4);
      out.argument(name);
      out.argument(key);
      out.argument(ascii(Long.toString(ttlMillis)));
      out.beginArgument(value.bytes());
      byte[] chunk = new byte[CHUNK_BYTES];
      for (long at = 0; at < value.bytes(); at += CHUNK_BYTES) {
        int bytes = (int) Math.min(CHUNK_BYTES, value.bytes() - at);
        Memory.get(value.address() + at, chunk, 0, bytes);
        out.raw(chunk, 0, bytes);
      }
      out.endArgument();
      if (replaces) {
        out.argument(ascii("REPLACE"));
      }
    }
  }

  private final SocketLayer layer;
  private final String host;
  private final String port;
  private final int timeoutMillis;
  private final byte[] restore;
  private final List<Request> opening = new ArrayList<>();
  private final List<Restore> restores = new ArrayList<>();

  MigrateExchange(
      SocketLayer layer,
      String host,
      String port,
      int timeoutMillis,
      List<byte[]> credentials,
      long database,
      boolean toNode) {
    this.layer = layer;
    this.host = host;
    this.port = port;
    this.timeoutMillis = timeoutMillis;
    this.restore = ascii(toNode ? "RESTORE-ASKING" : "RESTORE");
    if (!credentials.isEmpty()) {
      List<byte[]> auth = new ArrayList<>(List.of(ascii("AUTH")));
      auth.addAll(credentials);
      opening.add(out -> out.command(auth));
    }
    opening.add(out -> out.command(List.of(ascii("SELECT"), ascii(Long.toString(database)))));
  }

  /** Adds a key to be restored there. */
  void restore(byte[] key, long ttlMillis, long payload, long bytes, boolean replaces) {
    Region value = new Region(bytes);
    Memory.copy(payload, value.address(), bytes);
    restores.add(new Restore(restore, key, ttlMillis, value, replaces));
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  /** Gives the memory of all values back. */
  @Override
  public void close() {
    restores.forEach(each -> each.value().close());
  }

  /** Connects, sends everything and reads the answers; closed afterwards. */
  Outcome run() {
    try (this) {
      return exchange();
    }
  }

  private Outcome exchange() {
    boolean[] arrived = new boolean[restores.size()];
    BlockingClient target;
    try {
      target =
          BlockingClient.connect(
              new Endpoint(new InetSocketAddress(host, Integer.parseInt(port)), timeoutMillis),
              Transport.over(layer, BUFFER_BYTES).withReadTimeout(timeoutMillis),
              "the target instance",
              ReplyLimits.SMALL);
    } catch (ConnectException refused) {
      return new Outcome(NOT_WRITTEN, arrived);
    } catch (IOException | IllegalArgumentException unreachable) {
      return new Outcome(NOT_CONNECTED, arrived);
    }
    try (target) {
      String refusal = sendAll(target, opening, new boolean[opening.size()]);
      if (refusal == null) {
        refusal = sendAll(target, restores, arrived);
      }
      return new Outcome(refusal, arrived);
    } catch (IOException e) {
      return new Outcome(NOT_READ, arrived);
    }
  }

  /** Sends commands one by one; returns the first thing that went wrong, or null. */
  private static @Nullable String sendAll(
      BlockingClient target, List<? extends Request> commands, boolean[] done) {
    String refusal = null;
    for (int i = 0; i < commands.size(); i++) {
      try {
        commands.get(i).writeTo(target.requests());
        target.requests().flush();
      } catch (IOException e) {
        return NOT_WRITTEN;
      }
      String answer;
      try {
        answer = target.replies().line();
      } catch (IOException e) {
        return NOT_READ;
      }
      done[i] = !answer.startsWith("-");
      if (!done[i] && refusal == null) {
        refusal = "ERR Target instance replied with error: " + answer.substring(1);
      }
    }
    return refusal;
  }
}
