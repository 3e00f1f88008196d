package dev.millrace.bench.replication;

import dev.millrace.bench.comparison.Lineup;
import dev.millrace.bench.comparison.LineupOptions;
import dev.millrace.bench.comparison.Progress;
import dev.millrace.bench.servers.Contender;
import dev.millrace.bench.servers.Durability;
import java.io.IOException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * The options and the table of a benchmark that measures one {@link Pair} for each contender.
 *
 * <p>Owned by: the benchmark's main thread.
 */
@SuppressWarnings("NullAway.Init") // picocli initializes the @Spec field
final class Pairs {
  /** Fills one contender's column. */
  interface Measurement {
    void measure(Pair pair, Table table) throws IOException, InterruptedException;
  }

  @Mixin private final LineupOptions options = new LineupOptions();

  @Spec(Spec.Target.MIXEE)
  private CommandSpec command;

  private final Progress progress = new Progress(() -> command.commandLine().getErr());
  private final Contender millrace;
  private final PrintStream out;

  Pairs(Contender millrace, PrintStream out) {
    this.millrace = millrace;
    this.out = out;
  }

  /**
   * Measures one contender after the other, and prints the table.
   *
   * @param peerDirectives added to every server that runs a peer's program
   */
  void compare(String heading, List<String> peerDirectives, Measurement measurement)
      throws IOException, InterruptedException {
    Lineup lineup = lineup();
    Table table = new Table();
    for (Contender contender : lineup.all()) {
      progress.println("measuring " + contender.title());
      table.contender(contender.title());
      List<String> settings = new ArrayList<>(Durability.EVERYSEC.directives());
      settings.addAll(lineup.runsPeer(contender) ? peerDirectives : List.of());
      try (Pair pair = new Pair(contender, settings)) {
        measurement.measure(pair, table);
      }
    }
    out.append(table.markdown(heading)).flush();
  }

  Progress progress() {
    return progress;
  }

  Lineup lineup() throws IOException {
    try {
      return options.lineup(millrace, List.of("millrace", "redis8", "valkey9"), progress::println);
    } catch (IllegalArgumentException e) {
      throw new ParameterException(command.commandLine(), e.getMessage());
    }
  }

  void requirePositive(String... names) {
    for (String name : names) {
      Number value = command.findOption(name).getValue();
      require(value.doubleValue() > 0, name + " must be greater than 0");
    }
  }

  void require(boolean isValid, String usageError) {
    if (!isValid) {
      throw new ParameterException(command.commandLine(), usageError);
    }
  }
}
