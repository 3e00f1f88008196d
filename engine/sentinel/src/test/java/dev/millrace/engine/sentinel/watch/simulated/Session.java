package dev.millrace.engine.sentinel.watch.simulated;

import dev.millrace.engine.client.Reply;
import java.util.ArrayDeque;
import java.util.List;

/** A connection as its server has it: a command waits until the one before it was answered. */
abstract class Session implements Socket.End {
  final Socket socket;
  private final ArrayDeque<List<String>> waiting = new ArrayDeque<>();
  private boolean busy;

  Session(Socket socket) {
    this.socket = socket;
  }

  /** Does a command, and has it answered by {@link #answer}, now or later. */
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
