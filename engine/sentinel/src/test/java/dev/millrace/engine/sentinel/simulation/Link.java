package dev.millrace.engine.sentinel.simulation;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.client.ReplyLimits;
import dev.millrace.engine.client.ReplyReader;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.ModelProcess;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Collectors;

/** One end of a model's connection. It sends and receives RESP2 values, in either role. */
final class Link implements AutoCloseable {
  private static final int CONNECT_MILLIS = 3_000;

  private final Socket socket;
  private final ReplyReader values;
  private boolean isClosed;

  Link(Socket connected) throws IOException {
    socket = connected;
    values =
        new ReplyReader(
            new BufferedInputStream(socket.getInputStream()), "the peer", ReplyLimits.SMALL);
  }

  static Link open(ModelProcess from, String host, int readMillis) throws IOException {
    Socket socket = from.network().newSocket();
    socket.setSoTimeout(readMillis);
    socket.connect(new InetSocketAddress(from.network().resolve(host), Host.PORT), CONNECT_MILLIS);
    return new Link(socket);
  }

  /** Flattens a value into its strings and numbers. */
  static List<String> words(Reply value) {
    return switch (value) {
      case Reply.Status(String text) -> List.of(text);
      case Reply.Failure(String text) -> List.of(text);
      case Reply.Text(String text) -> List.of(text);
      case Reply.Number(long number) -> List.of(Long.toString(number));
      case Reply.Items(List<Reply> all) ->
          all.stream().flatMap(item -> words(item).stream()).toList();
      default -> List.of("");
    };
  }

  Reply call(String... command) throws IOException {
    send(List.of(command));
    return read();
  }

  Reply read() throws IOException {
    if (isClosed) {
      throw new IOException("Socket closed");
    }
    return values.read();
  }

  void send(List<String> command) {
    send(new Reply.Items(command.stream().<Reply>map(Reply.Text::new).toList()));
  }

  /** A failure shows in the next {@link #read}. */
  void send(Reply value) {
    try {
      socket.getOutputStream().write(encode(value).getBytes(StandardCharsets.ISO_8859_1));
    } catch (IOException e) {
      close();
    }
  }

  private static String encode(Reply value) {
    return switch (value) {
      case Reply.Status(String text) -> "+" + text + "\r\n";
      case Reply.Failure(String text) -> "-" + text + "\r\n";
      case Reply.Number(long number) -> ":" + number + "\r\n";
      case Reply.Text(String text) -> "$" + text.length() + "\r\n" + text + "\r\n";
      case Reply.Items(List<Reply> all) ->
          "*" + all.size() + "\r\n" + all.stream().map(Link::encode).collect(Collectors.joining());
      default -> throw new IllegalArgumentException("no model sends " + value);
    };
  }

  @Override
  public void close() {
    isClosed = true;
    try {
      socket.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
