package dev.millrace.engine.sentinel.watch.simulated;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.sentinel.watch.Connection;
import dev.millrace.engine.sentinel.watch.Sentinel;
import dev.millrace.engine.sentinel.watch.World;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The simulated process that hosts a {@link Sentinel} and provides its clock, network and disk. */
final class SimulatedSentinel extends Machine implements World {
  private Level logLevel = Level.NOTICE;
  static final int PORT = 26379;

  /**
   * A listener for events on simulated Sentinels. A callback may crash the Sentinel at the moment
   * of the event.
   */
  interface Observer {
    void started(SimulatedSentinel source);

    void event(SimulatedSentinel source, String type, String text);

    void onSend(SimulatedSentinel source, String address, List<String> arguments);

    void onReply(SimulatedSentinel source, List<String> arguments, Reply reply);

    void saved(SimulatedSentinel source, List<List<String>> lines);
  }

  private final Observer observer;
  private final Map<String, String> resolved = new HashMap<>();

  /** The configuration file. */
  private List<List<String>> file;

  private long fileFreeAt;
  private boolean diskFull;
  private Sentinel sentinel = new Sentinel(this);

  SimulatedSentinel(Network network, String name, List<List<String>> file, Observer observer) {
    super(network, name, PORT);
    this.file = file;
    this.observer = observer;
  }

  Sentinel sentinel() {
    return sentinel;
  }

  void fillDisk(boolean full) {
    diskFull = full;
  }

  @Override
  protected void onStart() {
    observer.started(this);
    resolved.clear();
    fileFreeAt = 0;
    sentinel = new Sentinel(this);
    sentinel.configure(file);
    sentinel.start();
    tick();
  }

  private void tick() {
    sentinel.tick();
    after(50 + network.random.nextInt(51), this::tick);
  }

  @Override
  Socket.Handler accept(Socket socket) {
    return new Session(socket) {
      @Override
      void command(List<String> arguments) {
        switch (arguments.get(0)) {
          case "PING" -> sendReply(new Reply.Status("PONG"));
          case "PUBLISH" -> {
            sentinel.hello(arguments.get(2));
            sendReply(new Reply.Number(1));
          }
          case "SENTINEL" -> {
            List<String> rest = arguments.subList(1, arguments.size());
            sentinel.handle(
                rest,
                reply -> {
                  Reply sent = withInjectedBug(Mistake.OBLIGING_VOTER, rest, reply);
                  sendReply(withInjectedBug(Mistake.PESSIMISTIC_WIRE, rest, sent));
                  observer.onReply(SimulatedSentinel.this, rest, sent);
                });
          }
          default -> sendReply(new Reply.Status("OK"));
        }
      }
    };
  }

  /** Alters an is-master-down-by-addr reply if the given bug is injected. */
  private Reply withInjectedBug(Mistake mistake, List<String> arguments, Reply reply) {
    if (network.injectedBug != mistake
        || !arguments.get(0).equals("is-master-down-by-addr")
        || !(reply instanceof Reply.Items items)) {
      return reply;
    }
    boolean votes = mistake == Mistake.OBLIGING_VOTER;
    return new Reply.Items(
        votes
            ? List.of(
                items.all().get(0),
                new Reply.Text(arguments.get(4)),
                new Reply.Number(Long.parseLong(arguments.get(3))))
            : List.of(new Reply.Number(1), items.all().get(1), items.all().get(2)));
  }

  @Override
  public long now() {
    return clock();
  }

  @Override
  public long monotonicMillis() {
    return monotonicClock();
  }

  @Override
  public int random(int bound) {
    return network.random.nextInt(bound);
  }

  @Override
  public int port() {
    return port;
  }

  @Override
  public Connection connect(String ip, int port, Connection.Listener listener) {
    Link link = new Link(this, ip, port, listener);
    return new Connection() {
      @Override
      public void send(List<String> arguments, Consumer<Reply> answered) {
        observer.onSend(SimulatedSentinel.this, ip, arguments);
        link.send(arguments, answered);
      }

      @Override
      public String localAddress() {
        return link.localAddress();
      }

      @Override
      public void close() {
        link.close();
      }
    };
  }

  @Override
  public String addressOf(String host) {
    return host.startsWith("10.") ? host : resolved.getOrDefault(host, "");
  }

  @Override
  public void lookUp(String host, Consumer<String> then) {
    after(
        network.latency(),
        () -> {
          resolved.put(host, network.resolve(host));
          then.accept(addressOf(host));
        });
  }

  /**
   * Saves the configuration file. Saves run one at a time, and each becomes durable shortly before
   * its callback runs.
   */
  @Override
  public void save(Consumer<@Nullable String> then) {
    List<List<String>> lines = sentinel.lines();
    if (network.injectedBug == Mistake.FORGETFUL_DISK) {
      then.accept(null);
      after(5000, () -> file = lines);
      return;
    }
    long now = network.timeline.now();
    fileFreeAt = Math.max(fileFreeAt, now) + 1 + network.random.nextInt(10);
    after(
        fileFreeAt - now,
        () -> {
          if (!diskFull) {
            file = lines;
            observer.saved(this, lines);
          }
          after(network.random.nextInt(2), () -> then.accept(diskFull ? "No space left" : null));
        });
  }

  @Override
  public void event(Level level, String type, String text) {
    if (level != Level.DEBUG) {
      network.trace(this, type + " " + text);
      observer.event(this, type, text);
    }
  }

  /** Simulates a script that succeeds after a short delay. */
  @Override
  public long start(List<String> arguments, ProgramEnd ended) {
    after(20, () -> ended.ended(0, 0));
    return 1;
  }

  @Override
  public void kill(long process) {}

  @Override
  public void crash() {
    killHere();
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
