package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.client.Reply;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The connections to an instance, and the times by which it is judged. Peers that are one Sentinel,
 * known from several masters, share one link.
 */
final class Link {
  private static final int MAX_PENDING = 100;

  /** When somebody last tried to connect. */
  long triedAt = Clock.NEVER;

  /**
   * When the oldest PING without a good answer was sent; {@link Clock#NEVER} when there is none.
   */
  long openPingAt;

  /** When it was last sent a PING by the present connection; {@link Clock#NEVER} before that. */
  long pingedAt = Clock.NEVER;

  /** When a PING was last answered well. */
  long availableAt;

  /** When a PING was last answered at all. */
  long answeredAt;

  private final World world;
  private final Clock clock;
  private final boolean needsChannel;
  private @Nullable Line commands;
  private @Nullable Line channel;
  private int pending;
  private int users = 1;

  /**
   * One that is not connected yet.
   *
   * @param needsChannel whether it is broken, too, while it has no connection that listens
   */
  Link(World world, Clock clock, boolean needsChannel) {
    this.world = world;
    this.clock = clock;
    this.needsChannel = needsChannel;
    restart();
  }

  /** Gives the instance all the time again before it counts as silent. */
  void restart() {
    long now = clock.now();
    triedAt = Clock.NEVER;
    openPingAt = now;
    pingedAt = Clock.NEVER;
    availableAt = now;
    answeredAt = now;
  }

  /** One more instance uses it. */
  Link share() {
    users++;
    return this;
  }

  /** One instance less uses it; it ends with the last. */
  void release() {
    if (--users == 0) {
      close();
    }
  }

  int users() {
    return users;
  }

  /** True when nobody uses it any more. */
  boolean isReleased() {
    return users == 0;
  }

  int pending() {
    return pending;
  }

  /** True while a connection is missing. */
  boolean isBroken() {
    return commands == null || needsChannel && channel == null;
  }

  boolean hasCommands() {
    return commands != null;
  }

  boolean needsListener() {
    return needsChannel && channel == null;
  }

  /** False while too much was asked that is not answered. */
  boolean hasRoom() {
    return pending < MAX_PENDING * users;
  }

  /** Connects; the first commands are sent before any other. */
  void connect(Address address, List<List<String>> first, Consumer<String> lost) {
    Line line = new Line(address, message -> {}, lost);
    if (line.isLost) {
      return;
    }
    commands = line;
    pending = 0;
    pingedAt = Clock.NEVER;
    for (List<String> command : first) {
      send(command, reply -> {});
    }
  }

  /** Connects to hear messages, which the last of the first commands subscribes to. */
  void listen(
      Address address, List<List<String>> first, Consumer<Reply> heard, Consumer<String> lost) {
    Line line = new Line(address, heard, lost);
    if (line.isLost) {
      return;
    }
    channel = line;
    for (List<String> command : first.subList(0, first.size() - 1)) {
      line.connection.send(command, reply -> {});
    }
    line.connection.send(
        first.getLast(),
        reply -> {
          // Who may not listen there is not connected, whatever the socket says.
          if (reply instanceof Reply.Failure(String why) && line == channel) {
            closeChannel();
            lost.accept(why);
          }
        });
  }

  /**
   * Sends a command, when there is a connection.
   *
   * @param answered told the answer; never when the connection is gone before it
   */
  void send(List<String> command, Consumer<Reply> answered) {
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
            answered.accept(reply);
          }
        });
  }

  /** What runs only if the present connection for commands still stands by then. */
  Runnable whileConnected(Runnable action) {
    Line line = commands;
    return () -> {
      if (line != null && line == commands) {
        action.run();
      }
    };
  }

  /** The address of this end; empty while it is not connected. */
  String localAddress() {
    return commands == null ? "" : commands.connection.localAddress();
  }

  /** Ends both connections, to make new ones. */
  void close() {
    closeCommands();
    closeChannel();
  }

  /** Ends connections that seem to stand, but bring nothing. */
  void closeSilent(long downAfter) {
    long half = downAfter / 2;
    boolean isUnanswered =
        openPingAt != Clock.NEVER
            && clock.since(openPingAt) > half
            && clock.since(answeredAt) > half;
    if (commands != null && commands.isOld() && isUnanswered) {
      closeCommands();
    }
    // This Sentinel hears its own messages there, too.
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

  /** One of the connections. */
  private final class Line implements Connection.Listener {
    private final long since = clock.now();
    private final Consumer<Reply> heard;
    private final Consumer<String> whenLost;
    private long heardAt = since;
    private boolean isLost;
    private final Connection connection;

    Line(Address address, Consumer<Reply> heard, Consumer<String> whenLost) {
      this.heard = heard;
      this.whenLost = whenLost;
      this.connection = world.connect(address.ip(), address.port(), this);
    }

    boolean isOld() {
      return clock.since(since) > clock.period(Period.RECONNECT);
    }

    @Override
    public void pushed(Reply message) {
      heardAt = clock.now();
      heard.accept(message);
    }

    @Override
    public void lost(String why) {
      isLost = true;
      commands = this == commands ? null : commands;
      channel = this == channel ? null : channel;
      whenLost.accept(why);
    }
  }
}
