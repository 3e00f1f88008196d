package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.client.Reply;
import java.util.List;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A connection to a {@link FakeServer}. Messages are delivered by {@link FakeWorld#settle}. */
final class FakeConnection implements Connection {
  static final String LOCAL = "10.0.0.99";

  boolean isSubscribed;
  private final @Nullable FakeServer server;
  private final Listener listener;
  private final Queue<Runnable> pending;
  private boolean isOpen = true;

  FakeConnection(@Nullable FakeServer server, Listener listener, Queue<Runnable> pending) {
    this.server = server;
    this.listener = listener;
    this.pending = pending;
  }

  boolean isOpen() {
    return isOpen;
  }

  void disconnect(String reason) {
    if (isOpen) {
      isOpen = false;
      listener.lost(reason);
    }
  }

  void push(String... parts) {
    List<Reply> texts = List.of(parts).stream().<Reply>map(Reply.Text::new).toList();
    pending.add(() -> {
      if (isOpen) {
        listener.pushed(new Reply.Items(texts));
      }
    });
  }

  @Override
  public void send(List<String> command, Consumer<Reply> onReply) {
    pending.add(() -> {
      Reply reply = isOpen && server != null ? server.reply(this, command) : null;
      if (reply != null) {
        onReply.accept(reply);
      } else if (server != null && command.getFirst().equals("FAILOVER")) {
        server.withheld.add(onReply);
      }
    });
  }

  @Override
  public String localAddress() {
    return isOpen && server != null ? LOCAL : "";
  }

  @Override
  public void close() {
    isOpen = false;
  }
}
