package dev.millrace.engine.simulation.machine;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.client.ReplyLimits;
import dev.millrace.engine.client.ReplyReader;
import dev.millrace.engine.client.RequestWriter;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;

/**
 * A RESP client for simulated servers. Its calls block in simulated time. Strings are encoded with
 * one byte per character.
 */
public final class RespClient implements AutoCloseable {

  private final BlockingSocket socket;
  private final RequestWriter requests;
  private final ReplyReader replies;

  RespClient(BlockingSocket socket, String peer) throws IOException {
    this.socket = socket;
    requests = new RequestWriter(new BufferedOutputStream(socket.getOutputStream()));
    replies =
        new ReplyReader(new BufferedInputStream(socket.getInputStream()), peer, ReplyLimits.LARGE);
  }

  /** Sets the read timeout. By default there is none. */
  public void timeout(Duration limit) {
    socket.setSoTimeout(Math.toIntExact(limit.toMillis()));
  }

  public Reply call(String... arguments) throws IOException {
    send(arguments);
    return read();
  }

  public Reply call(byte[]... arguments) throws IOException {
    send(arguments);
    return read();
  }

  public void send(String... arguments) throws IOException {
    requests.command(StandardCharsets.ISO_8859_1, List.of(arguments));
    requests.flush();
  }

  public void send(byte[]... arguments) throws IOException {
    requests.command(List.of(arguments));
    requests.flush();
  }

  /** Sends these bytes as they are, such as a part of a request. */
  public void sendRaw(String bytes) throws IOException {
    requests.raw(bytes.getBytes(StandardCharsets.ISO_8859_1), 0, bytes.length());
    requests.flush();
  }

  /** Sends a pipeline with as few writes to the socket as possible. */
  public void sendAll(List<List<String>> commands) throws IOException {
    for (List<String> command : commands) {
      requests.command(StandardCharsets.ISO_8859_1, command);
    }
    requests.flush();
  }

  public Reply read() throws IOException {
    return replies.read();
  }

  @Override
  public void close() {
    socket.close();
  }
}
