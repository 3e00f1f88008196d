package dev.millrace.engine.sentinel.watch.simulated;

import dev.millrace.engine.client.Reply;
import java.util.ArrayDeque;
import java.util.List;

/**
 * The server side of a connection. It runs one command at a time, and starts the next only after it
 * has sent the reply.
 */
abstract class Session implements Socket.End {
  final Socket socket;
  private final ArrayDeque<List<String>> waiting = new ArrayDeque<>();
  private boolean busy;

  Session(Socket socket) {
    this.socket = socket;
  }

  /** Executes a command. Must call {@link #answer}, either immediately or later. */
  abstract void command(List<String> words);

  @Override
  public final void asked(List<String> words) {
    waiting.add(words);
    next();
  }

  final void answer(Reply reply) {
    socket.send(end -> end.answered(reply));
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
