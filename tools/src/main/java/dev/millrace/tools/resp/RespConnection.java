package dev.millrace.tools.resp;

import dev.millrace.engine.client.BlockingClient;
import dev.millrace.engine.client.Endpoint;
import dev.millrace.engine.client.Reply;
import dev.millrace.engine.client.ReplyLimits;
import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.client.Transport;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.net.SocketLayer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The tools' RESP client: takes UTF-8 strings, returns Java values, and throws error replies.
 * Commands are buffered until {@link #flush}, and replies arrive in order.
 *
 * <p>Owned by: one thread.
 */
public final class RespConnection implements AutoCloseable {
  private static final int BUFFER_BYTES = 64 << 10;
  private static final int CONNECT_MILLIS_MAX = 2000;

  private final BlockingClient client;
  private @Nullable Socket socket;

  /**
   * Connects to a server on this machine.
   *
   * @param replyMillisMax how long to wait for a reply before giving up
   */
  public RespConnection(int port, int replyMillisMax) throws IOException {
    this(
        new InetSocketAddress(InetAddress.getByAddress(new byte[] {127, 0, 0, 1}), port),
        replyMillisMax);
  }

  /**
   * Connects to any server.
   *
   * @param replyMillisMax how long to wait for a reply before giving up
   */
  public RespConnection(InetSocketAddress address, int replyMillisMax) throws IOException {
    this(address, replyMillisMax, connected -> connected, Machine.SYSTEM);
  }

  RespConnection(InetSocketAddress address, int replyMillisMax, SocketLayer layer, Machine machine)
      throws IOException {
    SocketLayer remembering =
        connected -> {
          socket = connected;
          return layer.over(connected);
        };
    client =
        BlockingClient.connect(
            new Endpoint(address, CONNECT_MILLIS_MAX),
            Transport.over(remembering, BUFFER_BYTES).on(machine).withReadTimeout(replyMillisMax),
            "the server",
            ReplyLimits.LARGE);
  }

  /** Sends one command and returns its reply (a status, a number or a string) as text. */
  public String call(String... arguments) throws IOException {
    send(arguments);
    return reply();
  }

  /** Sends one command and returns its reply as it came, also if that is an error. */
  public Reply request(String... arguments) throws IOException {
    send(arguments);
    return next();
  }

  /** Reads the next reply as it came, also if that is an error. */
  public Reply next() throws IOException {
    return client.replies().read();
  }

  /** Sends one command, whose reply is read later. */
  public void send(String... arguments) throws IOException {
    client.requests().command(StandardCharsets.UTF_8, List.of(arguments));
    flush();
  }

  /** Sends a command and returns its array reply of strings, numbers and nested lists. */
  public List<?> list(String... arguments) throws IOException {
    send(arguments);
    return value() instanceof List<?> items ? items : List.of();
  }

  /**
   * Whether the server is a Sentinel or a voter, both of which answer SENTINEL MASTERS and hold no
   * data.
   */
  public boolean isSentinel() throws IOException {
    try {
      send("SENTINEL", "MASTERS");
      return value() instanceof List<?>;
    } catch (ErrorReply e) {
      return false;
    }
  }

  /** Changes how long a read may wait. */
  public void readTimeout(int millis) throws IOException {
    Objects.requireNonNull(socket).setSoTimeout(millis);
  }

  /** Reads raw bytes, such as a replication stream. Returns 0 on a read timeout. */
  public int read(byte[] into, int offset, int length) throws IOException {
    try {
      return client.replies().read(into, offset, length);
    } catch (SocketTimeoutException e) {
      return 0;
    }
  }

  /** Returns the low-level writer, for building a command piece by piece. */
  public RequestWriter requests() {
    return client.requests();
  }

  /** Fetches one section of {@code INFO}. */
  public InfoText info(String section) throws IOException {
    return fields("INFO", section);
  }

  /** Like {@link #info}, but has no fields if the server refuses it. */
  public InfoText infoIfAllowed(String section) throws IOException {
    return new InfoText(request("INFO", section) instanceof Reply.Text text ? text.text() : "");
  }

  /** Sends a command whose reply has the format of {@code INFO}. */
  public InfoText fields(String... arguments) throws IOException {
    return new InfoText(call(arguments));
  }

  /** Buffers a command with binary arguments. */
  public void write(byte[]... arguments) throws IOException {
    client.requests().command(List.of(arguments));
  }

  /** Buffers raw bytes of a command. */
  public void write(byte[] bytes, int offset, int length) throws IOException {
    client.requests().raw(bytes, offset, length);
  }

  public void lineEnd() throws IOException {
    client.requests().endArgument();
  }

  /** Sends the buffered commands. */
  public void flush() throws IOException {
    client.requests().flush();
  }

  /**
   * Reads the next reply, which must be a status, a number or a string, and returns it as text.
   *
   * @throws ErrorReply if the server replied with an error
   * @throws IOException if the reply has any other type
   */
  public String reply() throws IOException {
    Object value = value();
    if (value instanceof List<?>) {
      throw new IOException("the server sent an array where a single value was expected");
    }
    return value.toString();
  }

  /**
   * The next reply: a string, a number or a nested list.
   *
   * @throws IOException if it is an error
   */
  public Object value() throws IOException {
    return valueOf(client.replies().read());
  }

  private static Object valueOf(Reply reply) throws IOException {
    return switch (reply) {
      case Reply.Status status -> status.text();
      case Reply.Failure failure -> throw new ErrorReply(failure.text());
      case Reply.Number number -> Long.valueOf(number.value());
      case Reply.Text bulk ->
          new String(bulk.text().getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
      case Reply.Items items -> valuesOf(items.all());
      case Reply.Nothing nothing -> nothing == Reply.Nothing.TEXT ? "" : List.of();
      case Reply.Fields fields -> throw new IOException("the server sent a RESP3 map: " + fields);
    };
  }

  private static List<Object> valuesOf(List<Reply> replies) throws IOException {
    List<Object> values = new ArrayList<>();
    for (Reply reply : replies) {
      values.add(valueOf(reply));
    }
    return values;
  }

  /** Reads the reply to a write, and throws unless it is OK. */
  public void expectOk() throws IOException {
    String reply = reply();
    if (!reply.equals("OK")) {
      throw new IOException("the server replied " + reply + " to a write");
    }
  }

  @Override
  public void close() throws IOException {
    client.close();
  }
}
