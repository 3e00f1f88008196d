package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.glob.GlobPattern;
import dev.millrace.engine.sentinel.watch.Failover.Cause;
import dev.millrace.engine.sentinel.watch.World.Level;
import dev.millrace.engine.statefile.StateFileWriter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;

/** Handles the SENTINEL subcommands that change state. */
final class Changes {
  private final Clock clock;
  private final Self self;
  private final Names names;
  private final Roster roster;
  private final Events events;
  private final StateFileWriter stateFile;
  private final MasterSwitch succession;
  private final MasterOptions masterOptions;
  private final SelfOptions selfOptions;

  Changes(
      World world,
      Clock clock,
      Self self,
      Names names,
      Roster roster,
      Events events,
      StateFileWriter stateFile,
      MasterSwitch succession) {
    this.clock = clock;
    this.self = self;
    this.names = names;
    this.roster = roster;
    this.events = events;
    this.stateFile = stateFile;
    this.succession = succession;
    this.masterOptions = new MasterOptions(world, self, events, stateFile);
    this.selfOptions = new SelfOptions(world, self, names, roster);
  }

  /** Registers the subcommands. */
  void declare(SentinelQueries queries, Failovers failovers, TargetedFailovers targeted) {
    queries.addAsync("flushconfig", 1, (args, onReply) -> save(onReply));
    queries.addAsync("monitor", 5, this::monitor);
    queries.addAsync("remove", 2, (args, onReply) -> remove(queries.master(args), onReply));
    queries.addAsync("set", -4, (args, onReply) -> set(queries.master(args), args, onReply));
    queries.addAsync("config", -2, this::config);
    queries.add("debug", -1, this::debug);
    queries.addAsync("reset", 2, (args, onReply) -> save(reset(args.getFirst()), onReply));
    queries.add("simulate-failure", -2, this::simulateFailure);
    queries.addAsync(
        "failover",
        -2,
        (args, onReply) -> {
          if (args.size() == 4 && args.get(1).equalsIgnoreCase("to")) {
            targeted.request(queries.master(args), args.get(2), port(args.get(3)), onReply);
          } else {
            Cause cause = cause(args.subList(1, args.size()));
            failovers.force(queries.master(args), cause);
            onReply.accept(SentinelQueries.OK);
          }
        });
  }

  private static Cause cause(List<String> options) {
    if (options.isEmpty()) {
      return Cause.FORCED;
    }
    if (options.size() == 1 && options.getFirst().equalsIgnoreCase("coordinated")) {
      return Cause.COORDINATED;
    }
    throw new Refusal("Unknown failover option specified");
  }

  private static int port(String text) {
    long port = number(text, "Invalid port");
    if (port < 1 || port > Address.MAX_PORT) {
      throw new Refusal("Invalid port");
    }
    return (int) port;
  }

  /** Replies once the state is on disk. */
  private void save(Consumer<Reply> onReply) {
    save(SentinelQueries.OK, onReply);
  }

  private void save(Reply done, Consumer<Reply> onReply) {
    stateFile.save(
        stateFile.changed(),
        failure ->
            onReply.accept(
                failure == null
                    ? done
                    : SentinelQueries.failure("Failed to save config file. Check server logs.")));
  }

  private void monitor(List<String> args, Consumer<Reply> onReply) {
    long quorum = number(args.get(3), "Invalid quorum");
    long port = number(args.get(2), "Invalid port");
    if (quorum <= 0) {
      throw new Refusal("Quorum must be 1 or greater.");
    }
    if (args.getFirst().chars().anyMatch(c -> c < ' ' || c == 0x7f)) {
      throw new Refusal("Master name must not contain control characters");
    }
    String host = args.get(1);
    int clampedQuorum = (int) Math.min(quorum, Integer.MAX_VALUE);
    Runnable add = () -> monitor(args.getFirst(), host, port, clampedQuorum, onReply);
    names.whenResolved(List.of(host), () -> SentinelQueries.attempt(onReply, add));
  }

  private void monitor(String name, String host, long port, int quorum, Consumer<Reply> onReply) {
    Address found = names.find(host, 0);
    if (found == null || found.ip().isEmpty()) {
      throw new Refusal("Invalid IP address or hostname specified");
    }
    Master master = roster.addMaster(name, roster.address(host, port), quorum);
    events.emit(Level.WARNING, "+monitor", master, "quorum " + quorum);
    save(onReply);
  }

  private static long number(String text, String otherwise) {
    Long number = Numbers.parseStrict(text);
    if (number == null) {
      throw new Refusal(otherwise);
    }
    return number;
  }

  private void remove(Master master, Consumer<Reply> onReply) {
    events.emit(Level.WARNING, "-monitor", master);
    roster.removeMaster(master);
    save(onReply);
  }

  private void set(Master master, List<String> args, Consumer<Reply> onReply) {
    masterOptions.set(master, args.subList(1, args.size()));
    save(onReply);
  }

  private void config(List<String> args, Consumer<Reply> onReply) {
    String word = args.getFirst().toLowerCase(Locale.ROOT);
    if (word.equals("set") && args.size() >= 3) {
      selfOptions.set(args.subList(1, args.size()));
      save(onReply);
    } else if (word.equals("get") && args.size() >= 2) {
      onReply.accept(selfOptions.get(args.subList(1, args.size())));
    } else {
      throw new Refusal("Only SENTINEL CONFIG GET <option> / SET <option> <value> are supported.");
    }
  }

  private Reply reset(String pattern) {
    GlobPattern glob = GlobPattern.of(pattern);
    long reset = 0;
    for (Master master : roster.masters()) {
      if (glob.matches(master.name())) {
        succession.reset(master);
        roster.removePeers(master);
        events.emit(Level.WARNING, "+reset-master", master);
        reset++;
      }
    }
    return new Reply.Number(reset);
  }

  private Reply debug(List<String> args) {
    if (args.isEmpty()) {
      Map<String, Reply> fields = new LinkedHashMap<>();
      for (Period period : Period.values()) {
        String name = period.label().toUpperCase(Locale.ROOT);
        fields.put(name, new Reply.Text(Long.toString(clock.period(period))));
      }
      return new Reply.Fields(fields);
    }
    for (int i = 0; i < args.size(); i += 2) {
      String option = args.get(i);
      Period period = Period.named(option);
      if (period == null || i + 1 == args.size()) {
        throw new Refusal(
            "Unknown option or number of arguments for SENTINEL DEBUG '" + option + "'");
      }
      String value = args.get(i + 1);
      Long millis = Numbers.parseStrict(value);
      if (millis == null || millis <= 0) {
        throw new Refusal("Invalid argument '" + value + "' for SENTINEL DEBUG '" + option + "'");
      }
      clock.period(period, Math.min(millis, Settings.MAX_MILLIS));
    }
    return SentinelQueries.OK;
  }

  private Reply simulateFailure(List<String> args) {
    self.crashes.clear();
    for (String word : args) {
      switch (word.toLowerCase(Locale.ROOT)) {
        case "crash-after-election" -> self.crashes.add(Self.Crash.AFTER_ELECTION);
        case "crash-after-promotion" -> self.crashes.add(Self.Crash.AFTER_PROMOTION);
        case "help" -> {
          return new Reply.Items(
              List.of(
                  new Reply.Text("crash-after-election"), new Reply.Text("crash-after-promotion")));
        }
        default -> throw new Refusal("Unknown failure simulation specified");
      }
    }
    return SentinelQueries.OK;
  }
}
