package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.client.Reply;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The fake environment of one Sentinel: a manual clock, scripted servers, and a disk that can be
 * slow or full.
 */
final class FakeWorld implements World {
  private Level logLevel = Level.NOTICE;
  static final int PORT = 26379;

  private static final long TICK = 100;

  /** Records a script that the Sentinel started. */
  record Program(List<String> arguments, ProgramEnd end) {}

  final Sentinel sentinel;
  long now = 1_700_000_000_000L;
  long clockJump;
  int random;

  /** All emitted events, as type and text. */
  final List<String> events = new ArrayList<>();

  private final RecentEvents recentEvents = new RecentEvents();

  final List<String> log = new ArrayList<>();
  final Map<String, String> hosts = new HashMap<>();
  final List<Program> programs = new ArrayList<>();
  final List<Long> killed = new ArrayList<>();
  boolean canStart = true;
  boolean hasCrashed;
  String password = "";

  /**
   * The configuration that the Sentinel saved last. To make a save fail, set {@code diskFailure}.
   * To delay a save until {@link #finishSaving}, set {@code isDiskSlow}.
   */
  List<List<String>> disk = List.of();

  int saves;
  boolean isDiskSlow;
  @Nullable String diskFailure;

  private final Map<String, FakeServer> servers = new HashMap<>();
  private final Queue<Runnable> pending = new ArrayDeque<>();
  private final Queue<Runnable> saving = new ArrayDeque<>();

  FakeWorld() {
    sentinel = new Sentinel(this);
  }

  /** Creates and starts a Sentinel with these directives. */
  static FakeWorld watching(String... directives) {
    FakeWorld world = new FakeWorld();
    world.configure(directives);
    world.sentinel.start();
    return world;
  }

  void configure(String... directives) {
    List<List<String>> lines = new ArrayList<>();
    for (String directive : directives) {
      lines.add(List.of(directive.split(" ")));
    }
    sentinel.configure(lines);
  }

  /** Returns the fake server at this address, creating it if needed. */
  FakeServer server(String ip, int port) {
    return servers.computeIfAbsent(ip + ":" + port, where -> new FakeServer(ip, port));
  }

  /** Adds a peer Sentinel and delivers its hello message. */
  FakeServer peer(String ip, String master) {
    FakeServer peer = server(ip, PORT);
    sentinel.hello(ip + "," + PORT + "," + peer.runId + ",0," + master + ",10.0.0.1,6379,0");
    settle();
    return peer;
  }

  /** Advances the clock, ticking the Sentinel as the real server does. */
  void advance(long millis) {
    long end = now + millis;
    while (now < end) {
      now += TICK;
      sentinel.tick();
      settle();
    }
  }

  /** Delivers all pending messages and callbacks. */
  void settle() {
    while (!pending.isEmpty()) {
      pending.remove().run();
    }
  }

  /** Runs a SENTINEL subcommand and returns the reply. */
  Reply call(String... arguments) {
    List<Reply> replies = new ArrayList<>();
    sentinel.handle(List.of(arguments), replies::add);
    settle();
    return replies.getFirst();
  }

  /** Runs a SENTINEL subcommand and returns one field of the reply. */
  String field(String name, String... arguments) {
    Reply reply = call(arguments);
    if (reply instanceof Reply.Items(List<Reply> all)) {
      reply = all.getFirst();
    }
    return reply instanceof Reply.Fields(Map<String, Reply> all)
            && all.get(name) instanceof Reply.Text(String value)
        ? value
        : "no field in " + reply;
  }

  /** Returns the events of the given types, and clears all recorded events. */
  List<String> takeEvents(String... types) {
    List<String> taken =
        events.stream()
            .filter(event -> List.of(types).contains(event.substring(0, event.indexOf(' '))))
            .toList();
    events.clear();
    return taken;
  }

  void finishSaving() {
    int count = saving.size();
    for (int i = 0; i < count; i++) {
      saving.remove().run();
    }
    settle();
  }

  @Override
  public long now() {
    return now + clockJump;
  }

  @Override
  public long monotonicMillis() {
    return now;
  }

  @Override
  public int random(int bound) {
    return random++ % bound;
  }

  @Override
  public int port() {
    return PORT;
  }

  @Override
  public Connection connect(String ip, int port, Connection.Listener listener) {
    FakeServer server = servers.get(ip + ":" + port);
    FakeConnection connection = new FakeConnection(server, listener, pending);
    if (server == null || !server.isUp) {
      pending.add(() -> connection.disconnect("Connection refused"));
    } else {
      server.connections.add(connection);
    }
    return connection;
  }

  @Override
  public String addressOf(String host) {
    return hosts.getOrDefault(host, "");
  }

  @Override
  public void lookUp(String host, Consumer<String> then) {
    pending.add(() -> then.accept(hosts.getOrDefault(host, "")));
  }

  @Override
  public void save(Consumer<@Nullable String> then) {
    saves++;
    List<List<String>> lines = sentinel.lines();
    Runnable end =
        () -> {
          String failure = diskFailure;
          if (failure == null) {
            disk = lines;
          }
          then.accept(failure);
        };
    if (isDiskSlow) {
      saving.add(end);
    } else {
      pending.add(end);
    }
  }

  @Override
  public RecentEvents recentEvents() {
    return recentEvents;
  }

  @Override
  public void event(Level level, String type, String text) {
    recentEvents.add(now(), level, type, text);
    if (level != Level.DEBUG) {
      events.add(type + " " + text);
    }
  }

  @Override
  public void log(Level level, String text) {
    log.add(text);
  }

  @Override
  public String password() {
    return password;
  }

  @Override
  public boolean canRun(String path) {
    return !path.contains("missing");
  }

  @Override
  public long start(List<String> arguments, ProgramEnd ended) {
    if (!canStart) {
      return -1;
    }
    programs.add(new Program(arguments, ended));
    return programs.size();
  }

  @Override
  public void kill(long process) {
    killed.add(process);
  }

  @Override
  public void crash() {
    hasCrashed = true;
  }

  @Override
  public Level logLevel() {
    return logLevel;
  }

  @Override
  public void logLevel(Level level) {
    logLevel = level;
  }
}
