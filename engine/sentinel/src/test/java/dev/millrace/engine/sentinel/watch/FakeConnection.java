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
  private final Queue<Runnable> soon;
  private boolean isOpen = true;

  FakeConnection(@Nullable FakeServer server, Listener listener, Queue<Runnable> soon) {
    this.server = server;
    this.listener = listener;
    this.soon = soon;
  }

  boolean isOpen() {
    return isOpen;
  }

  void lose(String why) {
    if (isOpen) {
      isOpen = false;
      listener.lost(why);
    }
  }

  void push(String... parts) {
    List<Reply> texts = List.of(parts).stream().<Reply>map(Reply.Text::new).toList();
    soon.add(() -> {
      if (isOpen) {
        listener.pushed(new Reply.Items(texts));
      }
    });
  }

  @Override
  public void send(List<String> words, Consumer<Reply> answered) {
    soon.add(() -> {
      Reply reply = isOpen && server != null ? server.answer(this, words) : null;
      if (reply != null) {
        answered.accept(reply);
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
