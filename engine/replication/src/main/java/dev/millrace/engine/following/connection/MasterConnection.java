package dev.millrace.engine.following.connection;

import dev.millrace.aof.transfer.ReplicationCounters;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.client.BlockingClient;
import dev.millrace.engine.client.Endpoint;
import dev.millrace.engine.client.Reply;
import dev.millrace.engine.client.ReplyLimits;
import dev.millrace.engine.client.ReplyReader;
import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.client.Transport;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.net.SocketLayer;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A replica's connection to its master. The replica sends commands on it, and reads either reply
 * lines or raw bytes. The RDB and the replication stream are read as raw bytes, directly after the
 * replies. A busy master may send empty lines between replies as a keepalive.
 *
 * <p>Only one thread reads at a time: the link thread or its read-ahead thread. Any thread may call
 * {@link #send}.
 */
public final class MasterConnection implements MasterHandshake.Requests, AutoCloseable {
  private static final int FETCH_CONNECT_SECONDS = 5;

  private static final int BUFFER_BYTES = 64 << 10;
  private static final ReplyLimits LIMITS = ReplyLimits.SMALL.withLineBytes(1024);
  private static final int INFO_BYTES_MAX = 1 << 20;
  private static final byte[] EMPTY_LINE = {'\n'};

  /** How often a blocked read rechecks the configured timeout. */
  private static final int TIMEOUT_POLL_MILLIS = 500;

  private final Environment environment;
  private final BlockingClient client;
  private final RequestWriter requests;
  private final ReplyReader replies;
  private final ReplicationCounters counters;
  private boolean hasOfferedZstd;
  private boolean hasReplied;
  private String lastError = "";
  private volatile boolean closed;

  /**
   * Connects to the master.
   *
   * @param from the local address to bind; empty for any
   * @param timeoutSeconds supplies the connect and read timeout; a changed value also applies to a
   *     read that is already blocked
   * @param layer plain TCP or TLS
   * @param counters counts the bytes received
   */
  public MasterConnection(
      Machine machine,
      ReplicaOf master,
      String from,
      IntSupplier timeoutSeconds,
      SocketLayer layer,
      ReplicationCounters counters)
      throws IOException {
    this.environment = machine.environment();
    this.counters = counters;
    Endpoint endpoint =
        new Endpoint(
            new InetSocketAddress(master.host(), master.port()),
            from,
            Math.clamp(timeoutSeconds.getAsInt() * 1000L, 0, Integer.MAX_VALUE));
    Transport transport =
        Transport.over(layer, BUFFER_BYTES)
            .on(machine)
            .withKeepAlive()
            .withReadTimeout(() -> timeoutSeconds.getAsInt() * 1000L, TIMEOUT_POLL_MILLIS);
    client = BlockingClient.connect(endpoint, transport, "the master", LIMITS);
    requests = client.requests();
    replies = client.replies();
  }

  public static MasterConnection to(
      ReplicaOf master, MasterLinkSettings settings, ReplicationCounters counters)
      throws IOException {
    return new MasterConnection(
        settings.machine(),
        master,
        settings.sourceAddress(),
        settings::timeoutSeconds,
        settings.layer(),
        counters);
  }

  /** Connects to fetch files. It soon gives up, because nothing can cancel it until it returns. */
  public static MasterConnection forFetching(
      ReplicaOf master, MasterLinkSettings settings, ReplicationCounters counters)
      throws IOException {
    AtomicBoolean isOpen = new AtomicBoolean();
    MasterConnection connection =
        new MasterConnection(
            settings.machine(),
            master,
            settings.sourceAddress(),
            () -> isOpen.get() ? settings.timeoutSeconds() : FETCH_CONNECT_SECONDS,
            settings.layer(),
            counters);
    isOpen.set(true);
    return connection;
  }

  /** The connection's addresses, stamped with the current time. */
  public LinkEnds endpoints() {
    return new LinkEnds(
        NetUtil.toSocketAddressString(client.remoteAddress()),
        NetUtil.toSocketAddressString(client.localAddress()),
        environment.monotonicMillis());
  }

  /** Sends one command. */
  public void send(String... args) throws IOException {
    send(Stream.of(args).map(word -> word.getBytes(StandardCharsets.UTF_8)).toList());
  }

  private synchronized void send(List<byte[]> args) throws IOException {
    requests.command(args);
    requests.flush();
  }

  /** Sends an empty line as a keepalive during a full sync. */
  public synchronized void keepAlive() throws IOException {
    requests.raw(EMPTY_LINE, 0, EMPTY_LINE.length);
    requests.flush();
  }

  /**
   * Sends AUTH if a password is set.
   *
   * @param user empty for the default user
   */
  public void authenticate(String user, byte[] password) throws IOException {
    if (password.length == 0) {
      return;
    }
    List<byte[]> command = new ArrayList<>(List.of("AUTH".getBytes(StandardCharsets.UTF_8)));
    if (!user.isEmpty()) {
      command.add(user.getBytes(StandardCharsets.UTF_8));
    }
    command.add(password);
    send(command);
    String reply = line();
    if (!reply.startsWith("+")) {
      throw MasterRefusal.of("Unable to AUTH to MASTER: ", reply);
    }
  }

  /** See {@link MasterHandshake#offerZstd}. */
  public void offerZstd() throws IOException {
    MasterHandshake.offerZstd(this);
    hasOfferedZstd = true;
  }

  public boolean hasOfferedZstd() {
    return hasOfferedZstd;
  }

  @Override
  public String request(String... args) throws IOException {
    send(args);
    return line();
  }

  /**
   * Sends a command that returns a bulk string.
   *
   * @return null for an error, another reply type, or a string longer than {@code bytesMax}
   */
  public @Nullable String requestText(int bytesMax, String... args) throws IOException {
    String head = request(args);
    if (!head.matches("\\$\\d{1,18}")) {
      lastError = head;
      return null;
    }
    long length = Long.parseLong(head.substring(1));
    String text = null;
    if (length <= bytesMax) {
      text = replies.text(length);
    } else {
      replies.skip(length);
    }
    replies.line();
    return text;
  }

  /** Sends a command and returns its whole reply. */
  Reply requestReply(String... args) throws IOException {
    send(args);
    return replies.read();
  }

  /** Returns the fields of a section of INFO; empty if the master rejects the command. */
  public Map<String, String> requestInfo(String section) throws IOException {
    String info = requestText(INFO_BYTES_MAX, "INFO", section);
    Map<String, String> fields = new HashMap<>();
    for (String line : info == null ? new String[0] : info.split("\r?\n", -1)) {
      int colon = line.indexOf(':');
      if (colon > 0) {
        fields.put(line.substring(0, colon), line.substring(colon + 1));
      }
    }
    return fields;
  }

  /** The last unexpected reply that {@link #requestText} received, usually an error. */
  public String lastError() {
    return lastError;
  }

  /**
   * Sends a command that returns an array of short strings and integers.
   *
   * @return the elements; empty for any other reply
   */
  public List<String> requestLines(String... args) throws IOException {
    String head = request(args);
    return startsShortArray(head) ? lines(head) : List.of();
  }

  private static boolean startsShortArray(String head) {
    return head.matches("\\*\\d{1,4}");
  }

  private List<String> lines(String head) throws IOException {
    List<String> lines = new ArrayList<>();
    for (int left = Integer.parseInt(head.substring(1)); left > 0; left--) {
      String line = line();
      lines.add(line.startsWith("$") ? bulk(line) : line.substring(1));
    }
    return lines;
  }

  /**
   * Reads a bulk string's body; returns empty for a null. An empty line here is data, not a
   * keepalive.
   */
  private String bulk(String header) throws IOException {
    return header.equals("$-1") ? "" : replies.line();
  }

  /**
   * Sends a command that returns an array of short strings.
   *
   * @throws IOException on an I/O error, or if the reply is not such an array; the message then
   *     quotes the reply
   */
  public List<String> requestStrings(String... args) throws IOException {
    String head = request(args);

    if (!startsShortArray(head)) {
      throw new IOException("the master replied to " + args[0] + " with " + head);
    }
    return lines(head);
  }

  /** The master's IP address. */
  public String remoteHost() {
    return NetUtil.toAddressString(client.remoteAddress().getAddress());
  }

  /** The local IP address. */
  public String localHost() {
    return NetUtil.toAddressString(client.localAddress().getAddress());
  }

  /**
   * Reads the next line without its terminator, skipping the empty keepalive lines of a busy
   * master.
   */
  public String line() throws IOException {
    String line = "";
    while (line.isEmpty()) {
      line = replies.line();
    }
    hasReplied = true;
    return line;
  }

  /** Whether the peer has replied on this connection, if only with an error. */
  public boolean hasReplied() {
    return hasReplied;
  }

  /** Blocks until data arrives, reads up to {@code length} bytes, and returns their number. */
  public int read(byte[] into, int offset, int length) throws IOException {
    int n = replies.read(into, offset, length);
    counters.received(n);
    return n;
  }

  /** False once we have closed the connection. May be called from any thread. */
  public boolean isOpen() {
    return !closed;
  }

  @Override
  public void close() throws IOException {
    closed = true;
    client.close();
  }
}
