package dev.millrace.bench.servers;

import dev.millrace.engine.client.BlockingClient;
import dev.millrace.engine.client.Endpoint;
import dev.millrace.engine.client.Reply;
import dev.millrace.engine.client.ReplyLimits;
import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.client.Transport;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.LongFunction;

/**
 * A minimal client for reading INFO and writing keys. It does not return array replies.
 *
 * <p>Owned by: one thread.
 */
public final class PlainClient implements Closeable {
  private static final int BUFFER_BYTES = 1 << 16;
  private static final int TIMEOUT_MILLIS = 60_000;
  private static final int PIPELINE = 256;

  private final BlockingClient client;

  /** Connects to the port on the loopback address. */
  public PlainClient(int port) throws IOException {
    client =
        BlockingClient.connect(
            new Endpoint(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0),
            Transport.plain(BUFFER_BYTES).withReadTimeout(TIMEOUT_MILLIS),
            "the server",
            ReplyLimits.LARGE);
  }

  /**
   * Sends one inline command.
   *
   * @throws IOException on an I/O failure or an error reply
   */
  public String call(String command) throws IOException {
    send(command + "\r\n");
    client.requests().flush();
    return reply();
  }

  /**
   * Sends a request encoded by {@link #command}, and discards the reply. Throws if the reply is an
   * error.
   */
  public void run(String encoded) throws IOException {
    send(encoded);
    client.requests().flush();
    receive();
  }

  /** Waits for the next reply or Pub/Sub message, and discards it. Throws if it is an error. */
  public void receive() throws IOException {
    if (client.replies().read() instanceof Reply.Failure failure) {
      throw new IOException("the server replied: -" + failure.text());
    }
  }

  public void requireKeyCount(long keys) throws IOException {
    long found = Long.parseLong(call("DBSIZE"));
    if (found != keys) {
      throw new IOException("the server has " + found + " keys instead of " + keys);
    }
  }

  /** Reads a numeric INFO field. */
  public long info(String section, String field) throws IOException {
    return number(info(section), field);
  }

  /** Reads an INFO section as a map of its fields. */
  public Map<String, String> info(String section) throws IOException {
    Map<String, String> fields = new LinkedHashMap<>();
    for (String line : call("INFO " + section).split("\r\n", -1)) {
      int colon = line.indexOf(':');
      if (colon > 0) {
        fields.put(line.substring(0, colon), line.substring(colon + 1));
      }
    }
    return fields;
  }

  /** Parses a numeric field of an INFO section. */
  public static long number(Map<String, String> fields, String field) throws IOException {
    String text = fields.get(field);
    if (text == null) {
      throw new IOException("INFO has no " + field);
    }
    return Long.parseLong(text);
  }

  /**
   * Sets {@code keys} keys to values of the given size. Names start at {@code key:000000000000}, as
   * with {@code redis-benchmark -r}.
   */
  public void fill(long keys, int valueBytes) throws IOException {
    fill(keys, "x".repeat(valueBytes));
  }

  /** Sets {@code keys} numbered keys to the given ASCII value. */
  public void fill(long keys, String value) throws IOException {
    fill(keys, i -> command("SET", String.format(Locale.ROOT, "key:%012d", i), value));
  }

  /**
   * Pipelines the given number of requests, encoded by {@link #command}. Throws on an error reply.
   */
  public void fill(long commands, LongFunction<String> command) throws IOException {
    long sent = 0;
    while (sent < commands) {
      long end = Math.min(commands, sent + PIPELINE);
      for (long i = sent; i < end; i++) {
        send(command.apply(i));
      }
      client.requests().flush();
      for (long i = sent; i < end; i++) {
        reply();
      }
      sent = end;
    }
  }

  /**
   * Pipelines requests encoded by {@link #command} and returns their replies. An error reply is
   * returned with its leading '-'.
   */
  public List<String> pipeline(List<String> commands) throws IOException {
    for (String command : commands) {
      send(command);
    }
    client.requests().flush();
    List<String> replies = new ArrayList<>(commands.size());
    for (int i = 0; i < commands.size(); i++) {
      Reply reply = client.replies().read();
      replies.add(reply instanceof Reply.Failure failure ? "-" + failure.text() : textOf(reply));
    }
    return replies;
  }

  /** Encodes a command as RESP, with one byte per char. */
  public static String command(String... arguments) {
    byte[] encoded = RequestWriter.encode(StandardCharsets.ISO_8859_1, List.of(arguments));
    return new String(encoded, StandardCharsets.ISO_8859_1);
  }

  private void send(String text) throws IOException {
    byte[] bytes = text.getBytes(StandardCharsets.ISO_8859_1);
    client.requests().raw(bytes, 0, bytes.length);
  }

  private String reply() throws IOException {
    return textOf(client.replies().read());
  }

  private static String textOf(Reply reply) throws IOException {
    return switch (reply) {
      case Reply.Status status -> status.text();
      case Reply.Number number -> Long.toString(number.value());
      case Reply.Text bulk -> bulk.text();
      case Reply.Failure failure -> throw new IOException("the server replied: -" + failure.text());
      case Reply.Nothing _ -> throw new IOException("the server sent a null reply");
      default -> throw new IOException("the server sent an unexpected reply: " + reply);
    };
  }

  @Override
  public void close() throws IOException {
    client.close();
  }
}
