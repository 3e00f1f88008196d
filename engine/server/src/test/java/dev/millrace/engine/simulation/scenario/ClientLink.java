package dev.millrace.engine.simulation.scenario;

import dev.millrace.engine.simulation.machine.SimulatedSocket;
import dev.millrace.engine.simulation.machine.Tap;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Queue;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A server's socket to a client. Reports each write when the socket gets its reply's last byte. */
final class ClientLink implements Tap {
  /** A write that the server has executed, and the replication offset after it. */
  record Write(long offset, long executedNanos, boolean isFlushAll) {}

  /** Effects that need no write: expiry, eviction, a message, and the cache of PFCOUNT. */
  private static final Pattern SIDE_EFFECT = commands("DEL|UNLINK|HDEL|PUBLISH|PFCOUNT|MULTI|EXEC");

  /** Requests that write even if they have no other effects than those. */
  private static final Pattern DELETION = commands(".*DEL|UNLINK|H?PEXPIRE|H?GETEX|EVAL");

  private static final Pattern EXEC = commands("EXEC");

  private static final Pattern NOT_EXECUTED = Pattern.compile("-|\\+QUEUED|\\*-1");

  private static final Pattern WAIT = commands("WAIT|WAITAOF");

  /** The reply to WAIT has only the second number. */
  private static final Pattern COUNTS = Pattern.compile("(?:\\*2\r\n:(\\d)\r\n)?:(\\d)\r\n");

  /** The last effect before a reply, and whether any was more than a side effect. */
  private record Pending(Write write, boolean isWrite) {}

  private final SimulatedSocket socket;
  private final Consumer<Write> onReply;
  private final WaitRules waits;

  /** The writes, by the number of output bytes up to the end of their replies. */
  private final NavigableMap<Long, Pending> unanswered = new TreeMap<>();

  private final Queue<String> requests = new ArrayDeque<>();
  private final RespFrames input = new RespFrames((request, _) -> requests.add(request));
  private final RespFrames output = new RespFrames(this::replied);

  private long producedBytes;
  private long sentBytes;
  private boolean isClientSlow;
  private boolean hasQueuedDeletion;
  private @Nullable Write lastWrite;

  ClientLink(SimulatedSocket socket, Consumer<Write> onReply, WaitRules waits) {
    this.socket = socket;
    this.onReply = onReply;
    this.waits = waits;
  }

  private static Pattern commands(String names) {
    return Pattern.compile("(?i)\\*\\d+\r\n\\$\\d+\r\n(" + names + ")\r");
  }

  /** Records a write whose reply ends after {@code roundBytes} of the current round's output. */
  void executed(Write write, String effect, long roundBytes) {
    // Without output, the command has only expired a key and then blocked.
    if (roundBytes > 0) {
      unanswered.merge(
          producedBytes + roundBytes,
          new Pending(write, !SIDE_EFFECT.matcher(effect).lookingAt()),
          (earlier, later) -> new Pending(write, earlier.isWrite || later.isWrite));
    }
  }

  void roundEnded(long roundBytes) {
    producedBytes += roundBytes;
  }

  /** The oldest write whose reply waits for the server, and not for the client. */
  Optional<Write> oldestHeld() {
    return unanswered.isEmpty() || isClientSlow || socket.isHungUp()
        ? Optional.empty()
        : Optional.of(unanswered.firstEntry().getValue().write);
  }

  @Override
  public void read(ByteBuffer bytes) {
    input.add(bytes);
  }

  @Override
  public void wrote(ByteBuffer bytes) {
    sentBytes += bytes.remaining();
    if (sentBytes > producedBytes) {
      throw new AssertionError("the simulation has missed a reply to " + socket.remote());
    }
    isClientSlow = !socket.isWritable() || (isClientSlow && sentBytes < producedBytes);
    output.add(bytes);
  }

  private void replied(String reply, long end) {
    String request = requests.remove();
    boolean deletes =
        DELETION.matcher(request).lookingAt()
            || (hasQueuedDeletion && EXEC.matcher(request).lookingAt());
    hasQueuedDeletion = reply.startsWith("+QUEUED") && (hasQueuedDeletion || deletes);
    SortedMap<Long, Pending> answered = unanswered.headMap(end, true);
    for (Pending each : answered.values()) {
      if (each.isWrite || (deletes && !NOT_EXECUTED.matcher(reply).lookingAt())) {
        lastWrite = each.write;
        onReply.accept(each.write);
      }
    }
    answered.clear();
    Matcher counts = COUNTS.matcher(reply);
    if (lastWrite != null && WAIT.matcher(request).lookingAt() && counts.matches()) {
      int replicas = Integer.parseInt(counts.group(2));
      if (counts.group(1) == null) {
        waits.applied(lastWrite, replicas);
      } else {
        waits.fsynced(lastWrite, Integer.parseInt(counts.group(1)), replicas);
      }
    }
  }
}
