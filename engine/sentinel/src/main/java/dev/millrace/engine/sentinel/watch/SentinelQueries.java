package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.statefile.StateFileWriter;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/** Handles the read-only SENTINEL subcommands; {@link Changes} has the others. */
final class SentinelQueries {
  static final Reply OK = new Reply.Status("OK");

  private static final int MAX_SHOWN = 128;

  /**
   * A subcommand.
   *
   * @param args its arity, including its name; a negative value is a minimum
   */
  private record Subcommand(int args, Handler handler) {}

  /** Runs a subcommand with the arguments after its name. */
  interface Handler {
    void handle(List<String> args, Consumer<Reply> onReply);
  }

  private final Clock clock;
  private final Self self;
  private final Names names;
  private final Roster roster;
  private final Scripts scripts;
  private final StateFileWriter stateFile;
  private final Description description;
  private final Map<String, Subcommand> subcommands = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);

  SentinelQueries(
      Clock clock,
      Self self,
      Names names,
      Roster roster,
      Scripts scripts,
      StateFileWriter stateFile) {
    this.stateFile = stateFile;
    this.clock = clock;
    this.self = self;
    this.names = names;
    this.roster = roster;
    this.scripts = scripts;
    this.description = new Description(clock, names);
    declare();
  }

  private void declare() {
    add("help", 1, args -> Help.answer());
    add("myid", 1, args -> new Reply.Text(self.id));
    add("masters", 1, args -> describe(roster.masters().stream()));
    add("pending-scripts", 1, args -> pendingScripts());
    add("master", 2, args -> description.of(master(args)));
    add("primaries", 1, args -> describe(roster.masters().stream()));
    add("primary", 2, args -> description.of(master(args)));
    add("get-primary-addr-by-name", 2, args -> address(args.getFirst()));
    add("replicas", 2, args -> replicas(master(args)));
    add("slaves", 2, args -> replicas(master(args)));
    add("sentinels", 2, args -> describe(master(args).peers.stream()));
    add("get-master-addr-by-name", 2, args -> address(args.getFirst()));
    add("ckquorum", 2, args -> quorum(master(args)));
    add("info-cache", -2, this::infoCache);
  }

  /** Registers a subcommand that replies immediately. */
  void add(String name, int args, Function<List<String>, Reply> handler) {
    addAsync(name, args, (given, onReply) -> onReply.accept(handler.apply(given)));
  }

  /** Registers a subcommand that may reply asynchronously. */
  void addAsync(String name, int args, Handler handler) {
    subcommands.put(name, new Subcommand(args, handler));
  }

  /** Dispatches a subcommand, whose reply may be asynchronous. */
  void handle(List<String> args, Consumer<Reply> onReply) {
    if (args.isEmpty()) {
      onReply.accept(failure("wrong number of arguments for 'sentinel' command"));
      return;
    }
    String name = args.getFirst();
    Subcommand subcommand = subcommands.get(name);
    if (subcommand == null) {
      String shown = name.substring(0, Math.min(name.length(), MAX_SHOWN));
      onReply.accept(failure("unknown subcommand '" + shown + "'. Try SENTINEL HELP."));
      return;
    }
    int arity = subcommand.args;
    if (arity < 0 ? args.size() < -arity : args.size() != arity) {
      String full = "sentinel|" + name.toLowerCase(Locale.ROOT);
      onReply.accept(failure("wrong number of arguments for '" + full + "' command"));
      return;
    }
    attempt(onReply, () -> subcommand.handler.handle(args.subList(1, args.size()), onReply));
  }

  /** Runs an action and converts a {@link Refusal} to an error reply. */
  static void attempt(Consumer<Reply> onReply, Runnable action) {
    try {
      action.run();
    } catch (Refusal refusal) {
      onReply.accept(failure(refusal.message()));
    }
  }

  /** Builds an error reply. A message that starts with a dash supplies its own error code. */
  static Reply failure(String message) {
    String line = message.replace('\r', ' ').replace('\n', ' ');
    return new Reply.Failure(line.startsWith("-") ? line.substring(1) : "ERR " + line);
  }

  /**
   * The master named by the first argument.
   *
   * @throws Refusal if it is unknown
   */
  Master master(List<String> args) {
    Master master = roster.master(args.getFirst());
    if (master == null) {
      throw new Refusal("No such master with that name");
    }
    return master;
  }

  private Reply describe(Stream<? extends Instance> instances) {
    return new Reply.Items(instances.map(description::of).toList());
  }

  private Reply replicas(Master master) {
    return describe(
        master.replicas.stream().filter(replica -> replica.report.following().isAnnounced()));
  }

  private Reply address(String name) {
    Master master = roster.master(name);
    if (master == null) {
      return Reply.Nothing.ITEMS;
    }
    Address address = master.currentAddress();
    return items(
        new Reply.Text(names.announced(address)), new Reply.Text(Integer.toString(address.port())));
  }

  private static Reply items(Reply... all) {
    return new Reply.Items(List.of(all));
  }

  private Reply quorum(Master master) {
    if (stateFile.isFailing()) {
      return failure(
          "-NOQUORUM This Sentinel cannot save its config file, so it cannot vote. Check server logs.");
    }
    int voters = master.peers.size() + 1;
    long usable = 1 + master.peers.stream().filter(peer -> !peer.isDown).count();
    boolean hasQuorum = usable >= master.settings.quorum;
    boolean hasMajority = usable >= voters / 2 + 1;
    if (hasQuorum && hasMajority) {
      return new Reply.Status(
          "OK " + usable + " usable Sentinels. Quorum and failover authorization can be reached");
    }
    String missing = "Not enough available Sentinels to reach the ";
    String noQuorum = hasQuorum ? "" : missing + "specified quorum for this master";
    String noMajority = hasMajority ? "" : missing + "majority and authorize a failover";
    String between = hasQuorum || hasMajority ? "" : ". ";
    return failure("-NOQUORUM " + usable + " usable Sentinels. " + noQuorum + between + noMajority);
  }

  private Reply infoCache(List<String> args) {
    Set<Master> masters = new LinkedHashSet<>();
    for (String word : args) {
      Master master = roster.master(word);
      if (master != null) {
        masters.add(master);
      }
    }
    return new Reply.Items(
        masters.stream()
            .<Reply>mapMulti((master, next) -> {
              next.accept(new Reply.Text(master.name()));
              next.accept(infoCache(master));
            })
            .toList());
  }

  private Reply infoCache(Master master) {
    Stream<Server> servers = Stream.concat(Stream.of(master), master.replicas.stream());
    return new Reply.Items(servers.map(this::report).toList());
  }

  private Reply report(Server server) {
    boolean hasReported = server.reportedAt != Clock.NEVER;
    return items(
        new Reply.Number(hasReported ? clock.since(server.reportedAt) : 0),
        hasReported ? new Reply.Text(server.report.text()) : Reply.Nothing.TEXT);
  }

  private Reply pendingScripts() {
    return new Reply.Items(scripts.calls().stream().map(this::script).toList());
  }

  private Reply script(Scripts.Call call) {
    Map<String, Reply> fields = new LinkedHashMap<>();
    fields.put("argv", new Reply.Items(call.args().stream().<Reply>map(Reply.Text::new).toList()));
    fields.put("flags", new Reply.Text(call.isRunning() ? "running" : "scheduled"));
    fields.put("pid", new Reply.Text(Long.toString(call.pid())));
    long since = clock.since(call.at());
    if (call.isRunning()) {
      fields.put("run-time", new Reply.Text(Long.toString(since)));
    } else {
      fields.put("run-delay", new Reply.Text(Long.toString(Math.max(0, -since))));
    }
    fields.put("retry-num", new Reply.Text(Integer.toString(call.tries())));
    return new Reply.Fields(fields);
  }
}
