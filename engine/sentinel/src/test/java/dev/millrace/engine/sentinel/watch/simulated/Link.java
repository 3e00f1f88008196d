package dev.millrace.engine.sentinel.watch.simulated;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.sentinel.watch.Connection;
import java.util.ArrayDeque;
import java.util.List;
import java.util.function.Consumer;

/** The client side of a connection. Replies arrive in command order. */
final class Link implements Connection, Socket.Handler {
  private final ArrayDeque<Consumer<Reply>> callbacks = new ArrayDeque<>();
  private final Listener listener;
  private final Socket socket;

  Link(Machine from, String address, int port, Listener listener) {
    this.listener = listener;
    socket = Socket.connect(from, address, port, this);
  }

  @Override
  public void send(List<String> words, Consumer<Reply> answered) {
    callbacks.add(answered);
    socket.send(end -> end.onCommand(words));
  }

  @Override
  public void onReply(Reply reply) {
    callbacks.remove().accept(reply);
  }

  @Override
  public void pushed(Reply message) {
    listener.pushed(message);
  }

  @Override
  public void lost(String reason) {
    listener.lost(reason);
  }

  @Override
  public String localAddress() {
    return socket.isConnected() ? socket.owner.address : "";
  }

  @Override
  public void close() {
    socket.close();
  }
}
