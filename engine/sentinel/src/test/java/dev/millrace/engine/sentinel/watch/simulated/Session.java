package dev.millrace.engine.sentinel.watch.simulated;

import dev.millrace.engine.client.Reply;
import java.util.ArrayDeque;
import java.util.List;

/**
 * The server side of a connection. It runs one command at a time, and starts the next only after it
 * has sent the reply.
 */
abstract class Session implements Socket.Handler {
  final Socket socket;
  private final ArrayDeque<List<String>> waiting = new ArrayDeque<>();
  private boolean busy;

  Session(Socket socket) {
    this.socket = socket;
  }

  /** Executes a command. Must call {@link #sendReply}, either immediately or later. */
  abstract void command(List<String> arguments);

  @Override
  public final void onCommand(List<String> arguments) {
    waiting.add(arguments);
    next();
  }

  final void sendReply(Reply reply) {
    socket.send(end -> end.onReply(reply));
    busy = false;
    next();
  }

  final void push(Reply message) {
    socket.send(end -> end.pushed(message));
  }

  private void next() {
    if (!busy && !waiting.isEmpty()) {
      busy = true;
      command(waiting.remove());
    }
  }

  @Override
  public void lost(String why) {}
}
