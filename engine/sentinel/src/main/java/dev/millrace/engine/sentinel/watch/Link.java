package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.client.Reply;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The connections to an instance, with the timestamps for failure detection. There is only one link
 * to each peer Sentinel, even if both Sentinels monitor several masters.
 */
final class Link {
  private static final int MAX_PENDING = 100;

  /** The time of the last connection attempt. */
  long triedAt = Clock.NEVER;

  /** When the oldest PING without a valid reply was sent; {@link Clock#NEVER} if there is none. */
  long pendingPingAt;

  /** The time of the last PING on the current connection; {@link Clock#NEVER} if there was none. */
  long pingedAt = Clock.NEVER;

  /** The time of the last valid reply to a PING. */
  long availableAt;

  /** The time of the last reply of any kind to a PING. */
  long answeredAt;

  private final World world;
  private final Clock clock;
  private final boolean needsChannel;
  private @Nullable Line commands;
  private @Nullable Line channel;
  private int pending;
  private int refCount = 1;

  /**
   * Creates a disconnected link.
   *
   * @param needsChannel whether it also requires a Pub/Sub connection
   */
  Link(World world, Clock clock, boolean needsChannel) {
    this.world = world;
    this.clock = clock;
    this.needsChannel = needsChannel;
    restart();
  }

  /** Restarts the failure detection timers. */
  void restart() {
    long now = clock.now();
    triedAt = Clock.NEVER;
    pendingPingAt = now;
    pingedAt = Clock.NEVER;
    availableAt = now;
    answeredAt = now;
  }

  /** Increments the reference count. */
  Link share() {
    refCount++;
    return this;
  }

  /** Decrements the reference count, and closes the link at zero. */
  void release() {
    if (--refCount == 0) {
      close();
    }
  }

  int refCount() {
    return refCount;
  }

  /** Whether the reference count is zero. */
  boolean isReleased() {
    return refCount == 0;
  }

  int pending() {
    return pending;
  }

  /** Whether the command connection or a required Pub/Sub connection is down. */
  boolean isBroken() {
    return commands == null || needsChannel && channel == null;
  }

  /** For how many milliseconds the instance has failed to reply. */
  long silence() {
    if (pendingPingAt != Clock.NEVER) {
      return clock.since(pendingPingAt);
    }
    return isBroken() ? clock.since(availableAt) : 0;
  }

  boolean hasCommands() {
    return commands != null;
  }

  boolean needsSubscription() {
    return needsChannel && channel == null;
  }

  /** False while too many commands are awaiting a reply. */
  boolean hasRoom() {
    return pending < MAX_PENDING * refCount;
  }

  /** Opens the command connection and sends the handshake commands in {@code handshake}. */
  void connect(Address address, List<List<String>> handshake, Consumer<String> lost) {
    Line line = new Line(address, message -> {}, lost);
    if (line.isLost) {
      return;
    }
    commands = line;
    pending = 0;
    pingedAt = Clock.NEVER;
    for (List<String> command : handshake) {
      send(command, reply -> {});
    }
  }

  /** Opens the Pub/Sub connection. The last command in {@code handshake} must be the SUBSCRIBE. */
  void subscribe(
      Address address,
      List<List<String>> handshake,
      Consumer<Reply> onMessage,
      Consumer<String> lost) {
    Line line = new Line(address, onMessage, lost);
    if (line.isLost) {
      return;
    }
    channel = line;
    for (List<String> command : handshake.subList(0, handshake.size() - 1)) {
      line.connection.send(command, reply -> {});
    }
    line.connection.send(
        handshake.getLast(),
        reply -> {
          // A rejected SUBSCRIBE counts as a failed connection, even though the socket is open.
          if (reply instanceof Reply.Failure(String why) && line == channel) {
            closeChannel();
            lost.accept(why);
          }
        });
  }

  /**
   * Sends a command if connected.
   *
   * @param onReply called with the reply, unless the connection is lost first
   */
  void send(List<String> command, Consumer<Reply> onReply) {
    Line line = commands;
    if (line == null) {
      return;
    }
    pending++;
    line.connection.send(
        command,
        reply -> {
          if (line == commands) {
            pending--;
            onReply.accept(reply);
          }
        });
  }

  /** Wraps an action so that it runs only if the current command connection is still open. */
  Runnable whileConnected(Runnable action) {
    Line line = commands;
    return () -> {
      if (line != null && line == commands) {
        action.run();
      }
    };
  }

  /** The local address of the command connection; empty while disconnected. */
  String localAddress() {
    return commands == null ? "" : commands.connection.localAddress();
  }

  /** Closes both connections, which forces a reconnect. */
  void close() {
    closeCommands();
    closeChannel();
  }

  /** Closes connections that look open but deliver nothing. */
  void closeSilent(long downAfter) {
    long half = downAfter / 2;
    boolean isUnanswered =
        pendingPingAt != Clock.NEVER
            && clock.since(pendingPingAt) > half
            && clock.since(answeredAt) > half;
    if (commands != null && commands.isOld() && isUnanswered) {
      closeCommands();
    }
    // A healthy Pub/Sub connection is never silent, because it receives this Sentinel's own hello
    // messages.
    long silence = clock.period(Period.PUBLISH) * 3;
    if (channel != null && channel.isOld() && clock.since(channel.heardAt) > silence) {
      closeChannel();
    }
  }

  private void closeCommands() {
    if (commands != null) {
      Connection ending = commands.connection;
      commands = null;
      ending.close();
    }
  }

  private void closeChannel() {
    if (channel != null) {
      Connection ending = channel.connection;
      channel = null;
      ending.close();
    }
  }

  /** The command connection or the Pub/Sub connection. */
  private final class Line implements Connection.Listener {
    private final long since = clock.now();
    private final Consumer<Reply> onMessage;
    private final Consumer<String> onLost;
    private long heardAt = since;
    private boolean isLost;
    private final Connection connection;

    Line(Address address, Consumer<Reply> onMessage, Consumer<String> onLost) {
      this.onMessage = onMessage;
      this.onLost = onLost;
      this.connection = world.connect(address.ip(), address.port(), this);
    }

    boolean isOld() {
      return clock.since(since) > clock.period(Period.RECONNECT);
    }

    @Override
    public void pushed(Reply message) {
      heardAt = clock.now();
      onMessage.accept(message);
    }

    @Override
    public void lost(String why) {
      isLost = true;
      commands = this == commands ? null : commands;
      channel = this == channel ? null : channel;
      onLost.accept(why);
    }
  }
}
