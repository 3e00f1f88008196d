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
final class Answers {
  static final Reply OK = new Reply.Status("OK");

  private static final int MAX_SHOWN = 128;

  /**
   * A subcommand.
   *
   * @param words its arity, including its name; a negative value is a minimum
   */
  private record Subcommand(int words, Handler handler) {}

  /** Runs a subcommand with the arguments after its name. */
  interface Handler {
    void answer(List<String> words, Consumer<Reply> answered);
  }

  private final Clock clock;
  private final Self self;
  private final Names names;
  private final Roster roster;
  private final Scripts scripts;
  private final StateFileWriter stateFile;
  private final Description description;
  private final Map<String, Subcommand> subcommands = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);

  Answers(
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
    add("help", 1, words -> Help.answer());
    add("myid", 1, words -> new Reply.Text(self.id));
    add("masters", 1, words -> describe(roster.masters().stream()));
    add("pending-scripts", 1, words -> pendingScripts());
    add("master", 2, words -> description.of(master(words)));
    add("primaries", 1, words -> describe(roster.masters().stream()));
    add("primary", 2, words -> description.of(master(words)));
    add("get-primary-addr-by-name", 2, words -> address(words.getFirst()));
    add("replicas", 2, words -> replicas(master(words)));
    add("slaves", 2, words -> replicas(master(words)));
    add("sentinels", 2, words -> describe(master(words).peers.stream()));
    add("get-master-addr-by-name", 2, words -> address(words.getFirst()));
    add("ckquorum", 2, words -> quorum(master(words)));
    add("info-cache", -2, this::reports);
  }

  /** Registers a subcommand that replies immediately. */
  void add(String name, int words, Function<List<String>, Reply> answer) {
    addLater(name, words, (given, answered) -> answered.accept(answer.apply(given)));
  }

  /** Registers a subcommand that may reply asynchronously. */
  void addLater(String name, int words, Handler handler) {
    subcommands.put(name, new Subcommand(words, handler));
  }

  /** Dispatches a subcommand, whose reply may be asynchronous. */
  void answer(List<String> words, Consumer<Reply> answered) {
    if (words.isEmpty()) {
      answered.accept(failure("wrong number of arguments for 'sentinel' command"));
      return;
    }
    String name = words.getFirst();
    Subcommand subcommand = subcommands.get(name);
    if (subcommand == null) {
      String shown = name.substring(0, Math.min(name.length(), MAX_SHOWN));
      answered.accept(failure("unknown subcommand '" + shown + "'. Try SENTINEL HELP."));
      return;
    }
    int wanted = subcommand.words;
    if (wanted < 0 ? words.size() < -wanted : words.size() != wanted) {
      String full = "sentinel|" + name.toLowerCase(Locale.ROOT);
      answered.accept(failure("wrong number of arguments for '" + full + "' command"));
      return;
    }
    attempt(answered, () -> subcommand.handler.answer(words.subList(1, words.size()), answered));
  }

  /** Runs an action and converts a {@link Refusal} to an error reply. */
  static void attempt(Consumer<Reply> answered, Runnable action) {
    try {
      action.run();
    } catch (Refusal refusal) {
      answered.accept(failure(refusal.message()));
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
  Master master(List<String> words) {
    Master master = roster.master(words.getFirst());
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
        new Reply.Text(names.told(address)), new Reply.Text(Integer.toString(address.port())));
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

  private Reply reports(List<String> words) {
    Set<Master> masters = new LinkedHashSet<>();
    for (String word : words) {
      Master master = roster.master(word);
      if (master != null) {
        masters.add(master);
      }
    }
    return new Reply.Items(
        masters.stream()
            .<Reply>mapMulti((master, next) -> {
              next.accept(new Reply.Text(master.name()));
              next.accept(reports(master));
            })
            .toList());
  }

  private Reply reports(Master master) {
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
    fields.put("argv", new Reply.Items(call.words().stream().<Reply>map(Reply.Text::new).toList()));
    fields.put("flags", new Reply.Text(call.isRunning() ? "running" : "scheduled"));
    fields.put("pid", new Reply.Text(Long.toString(call.process())));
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
