package dev.millrace.engine.sentinel;

import dev.millrace.engine.client.DuplexSocket;
import dev.millrace.engine.client.Endpoint;
import dev.millrace.engine.client.Reply;
import dev.millrace.engine.client.ReplyLimits;
import dev.millrace.engine.client.ReplyReader;
import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.client.Transport;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.net.SocketLayer;
import dev.millrace.engine.sentinel.watch.Connection;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * A connection to a monitored server or another Sentinel. It matches replies to commands, and
 * delivers replies and Pub/Sub messages on the Sentinel's thread.
 *
 * <p>Only the Sentinel's thread may call the methods of {@link Connection}.
 */
final class ServerConnection implements Connection, DuplexSocket.Receiver {
  private static final int CONNECT_MILLIS = 10_000;
  private static final int BUFFER_BYTES = 16 << 10;

  /** A reply is a Pub/Sub push if its first element is one of these words. */
  private static final Set<String> PUSHED = Set.of("message", "subscribe");

  private final DuplexSocket socket;
  private final Executor sentinel;
  private final Listener listener;
  private final ArrayDeque<Consumer<Reply>> pending = new ArrayDeque<>();
  private boolean subscribed;
  private boolean closed;

  /**
   * Creates the connection without opening it.
   *
   * @param from the local source address; empty for any
   * @param layer plain TCP or TLS
   * @param sentinel runs tasks on the Sentinel's thread
   */
  ServerConnection(
      Machine machine,
      InetSocketAddress server,
      String from,
      SocketLayer layer,
      Executor sentinel,
      Listener listener) {
    this.socket =
        DuplexSocket.to(
            new Endpoint(server, from, CONNECT_MILLIS),
            Transport.over(layer, BUFFER_BYTES).on(machine),
            "to " + server);
    this.sentinel = sentinel;
    this.listener = listener;
  }

  /** Begins to connect. */
  ServerConnection start() {
    socket.start(this);
    return this;
  }

  @Override
  public String receive(InputStream in) throws IOException {
    ReplyReader replies = new ReplyReader(in, "the server", ReplyLimits.SMALL);
    while (true) {
      Reply next = replies.read();
      sentinel.execute(() -> onReply(next));
    }
  }

  private void onReply(Reply reply) {
    if (closed) {
      return;
    }
    boolean pushed = isPushed(reply);
    // A subscription confirmation is both a push and the reply to SUBSCRIBE.
    Consumer<Reply> callback = pushed && subscribed ? null : pending.poll();
    if (callback != null) {
      callback.accept(reply);
    }
    if (pushed) {
      subscribed = true;
      listener.pushed(reply);
    }
  }

  private static boolean isPushed(Reply reply) {
    return reply instanceof Reply.Items items
        && !items.all().isEmpty()
        && items.all().getFirst() instanceof Reply.Text first
        && PUSHED.contains(first.text());
  }

  @Override
  public void lost(String why) {
    sentinel.execute(() -> {
      if (!closed) {
        closed = true;
        listener.lost(why);
      }
    });
  }

  @Override
  public void send(List<String> args, Consumer<Reply> onReply) {
    pending.add(onReply);
    socket.send(RequestWriter.encode(StandardCharsets.ISO_8859_1, args));
  }

  @Override
  public String localAddress() {
    return socket.localIp();
  }

  @Override
  public void close() {
    closed = true;
    socket.close();
  }
}
