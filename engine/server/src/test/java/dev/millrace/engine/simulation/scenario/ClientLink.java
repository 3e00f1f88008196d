package dev.millrace.engine.simulation.scenario;

import dev.millrace.engine.simulation.machine.SimulatedSocket;
import dev.millrace.engine.simulation.machine.Tap;
import java.nio.ByteBuffer;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/** A server's socket to a client. Reports each write when the socket gets its reply's last byte. */
final class ClientLink implements Tap {
  /** A write that the server has executed, and the replication offset after it. */
  record Write(long offset, long executedNanos, boolean isFlushAll) {}

  private final SimulatedSocket socket;
  private final Consumer<Write> onReply;

  /** The writes, by the number of output bytes up to the end of their replies. */
  private final NavigableMap<Long, Write> unanswered = new TreeMap<>();

  private long producedBytes;
  private long sentBytes;
  private boolean isClientSlow;

  ClientLink(SimulatedSocket socket, Consumer<Write> onReply) {
    this.socket = socket;
    this.onReply = onReply;
  }

  /** Records a write whose reply ends after {@code roundBytes} of the current round's output. */
  void executed(Write write, long roundBytes) {
    // Without output, the command has only expired a key and then blocked.
    if (roundBytes > 0) {
      unanswered.put(producedBytes + roundBytes, write);
    }
  }

  void roundEnded(long roundBytes) {
    producedBytes += roundBytes;
  }

  /** The oldest write whose reply waits for the server, and not for the client. */
  Optional<Write> oldestHeld() {
    return unanswered.isEmpty() || isClientSlow || socket.isHungUp()
        ? Optional.empty()
        : Optional.of(unanswered.firstEntry().getValue());
  }

  @Override
  public void wrote(ByteBuffer bytes) {
    sentBytes += bytes.remaining();
    if (sentBytes > producedBytes) {
      throw new AssertionError("the simulation has missed a reply to " + socket.remote());
    }
    isClientSlow = !socket.isWritable() || (isClientSlow && sentBytes < producedBytes);
    SortedMap<Long, Write> answered = unanswered.headMap(sentBytes, true);
    answered.values().forEach(onReply);
    answered.clear();
  }
}
