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
  private final Succession succession;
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
      Succession succession) {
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
  void declare(Answers answers, Failovers failovers) {
    answers.addLater("flushconfig", 1, (words, answered) -> save(answered));
    answers.addLater("monitor", 5, this::monitor);
    answers.addLater("remove", 2, (words, answered) -> remove(answers.master(words), answered));
    answers.addLater("set", -4, (words, answered) -> set(answers.master(words), words, answered));
    answers.addLater("config", -2, this::config);
    answers.add("debug", -1, this::debug);
    answers.addLater("reset", 2, (words, answered) -> save(reset(words.getFirst()), answered));
    answers.add("simulate-failure", -2, this::simulateFailure);
    answers.add(
        "failover",
        -2,
        words -> {
          boolean isCoordinated =
              words.size() == 2 && words.getLast().equalsIgnoreCase("coordinated");
          if (words.size() > 1 && !isCoordinated) {
            throw new Refusal("Unknown failover option specified");
          }
          failovers.force(answers.master(words), isCoordinated ? Cause.COORDINATED : Cause.FORCED);
          return Answers.OK;
        });
  }

  /** Replies once the state is on disk. */
  private void save(Consumer<Reply> answered) {
    save(Answers.OK, answered);
  }

  private void save(Reply done, Consumer<Reply> answered) {
    stateFile.save(
        stateFile.changed(),
        failure ->
            answered.accept(
                failure == null
                    ? done
                    : Answers.failure("Failed to save config file. Check server logs.")));
  }

  private void monitor(List<String> words, Consumer<Reply> answered) {
    long quorum = number(words.get(3), "Invalid quorum");
    long port = number(words.get(2), "Invalid port");
    if (quorum <= 0) {
      throw new Refusal("Quorum must be 1 or greater.");
    }
    String host = words.get(1);
    int least = (int) Math.min(quorum, Integer.MAX_VALUE);
    Runnable add = () -> monitor(words.getFirst(), host, port, least, answered);
    names.whenKnown(List.of(host), () -> Answers.attempt(answered, add));
  }

  private void monitor(String name, String host, long port, int quorum, Consumer<Reply> answered) {
    Address found = names.find(host, 0);
    if (found == null || found.ip().isEmpty()) {
      throw new Refusal("Invalid IP address or hostname specified");
    }
    Master master = roster.addMaster(name, roster.address(host, port), quorum);
    events.tell(Level.WARNING, "+monitor", master, "quorum " + quorum);
    save(answered);
  }

  private static long number(String text, String otherwise) {
    Long number = Numbers.whole(text);
    if (number == null) {
      throw new Refusal(otherwise);
    }
    return number;
  }

  private void remove(Master master, Consumer<Reply> answered) {
    events.tell(Level.WARNING, "-monitor", master);
    roster.removeMaster(master);
    save(answered);
  }

  private void set(Master master, List<String> words, Consumer<Reply> answered) {
    masterOptions.set(master, words.subList(1, words.size()));
    save(answered);
  }

  private void config(List<String> words, Consumer<Reply> answered) {
    String word = words.getFirst().toLowerCase(Locale.ROOT);
    if (word.equals("set") && words.size() >= 3) {
      selfOptions.set(words.subList(1, words.size()));
      save(answered);
    } else if (word.equals("get") && words.size() >= 2) {
      answered.accept(selfOptions.get(words.subList(1, words.size())));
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
        events.tell(Level.WARNING, "+reset-master", master);
        reset++;
      }
    }
    return new Reply.Number(reset);
  }

  private Reply debug(List<String> words) {
    if (words.isEmpty()) {
      Map<String, Reply> fields = new LinkedHashMap<>();
      for (Period period : Period.values()) {
        String name = period.word().toUpperCase(Locale.ROOT);
        fields.put(name, new Reply.Text(Long.toString(clock.period(period))));
      }
      return new Reply.Fields(fields);
    }
    for (int i = 0; i < words.size(); i += 2) {
      String option = words.get(i);
      Period period = Period.named(option);
      if (period == null || i + 1 == words.size()) {
        throw new Refusal(
            "Unknown option or number of arguments for SENTINEL DEBUG '" + option + "'");
      }
      String value = words.get(i + 1);
      Long millis = Numbers.whole(value);
      if (millis == null || millis <= 0) {
        throw new Refusal("Invalid argument '" + value + "' for SENTINEL DEBUG '" + option + "'");
      }
      clock.period(period, Math.min(millis, Settings.MAX_MILLIS));
    }
    return Answers.OK;
  }

  private Reply simulateFailure(List<String> words) {
    self.crashes.clear();
    for (String word : words) {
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
    return Answers.OK;
  }
}
