package dev.millrace.bench.comparison;

import dev.millrace.bench.servers.Contender;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * A command that compares a {@link Lineup}: it checks its options, measures, and prints a report,
 * also after a failure.
 *
 * <p>Owned by: the benchmark's main thread.
 */
@SuppressWarnings("NullAway.Init") // picocli and call() initialize the fields
public abstract class ComparisonCommand implements Callable<Integer> {
  @Mixin protected LineupOptions lineupOptions;
  @Spec protected CommandSpec spec;

  protected final Progress progress = new Progress(() -> spec.commandLine().getErr());
  protected Lineup lineup;

  private final Contender checkout;
  private final List<String> defaultContenders;
  private final StringBuilder failures = new StringBuilder();

  protected ComparisonCommand(Contender checkout) {
    this(checkout, List.of("millrace", "redis8", "valkey9"));
  }

  protected ComparisonCommand(Contender checkout, List<String> defaultContenders) {
    this.checkout = checkout;
    this.defaultContenders = defaultContenders;
  }

  /** Throws {@link IllegalArgumentException} if the options are invalid. */
  protected abstract void readOptions() throws IOException;

  protected abstract void measure() throws IOException, InterruptedException;

  /** The results so far, as Markdown. */
  protected abstract String report();

  /** Writes the files that the options name. */
  protected void save(String markdown) throws IOException {}

  @Override
  public final Integer call() throws IOException, InterruptedException {
    try {
      lineup = lineupOptions.lineup(checkout, defaultContenders, progress::println);
      readOptions();
    } catch (IllegalArgumentException e) {
      throw new ParameterException(spec.commandLine(), e.getMessage(), e);
    }
    try {
      measure();
    } catch (IOException e) {
      recordFailure("the run", e);
    }
    String markdown = failures + report();
    spec.commandLine().getOut().append(markdown).flush();
    save(markdown);
    return isComplete() ? ExitCode.OK : ExitCode.SOFTWARE;
  }

  protected final void recordFailure(String what, IOException failure) {
    String message = what + " failed: " + failure.getMessage();
    progress.println(message);
    for (Throwable cause = failure.getCause(); cause != null; cause = cause.getCause()) {
      if (!message.contains(String.valueOf(cause.getMessage()))) {
        progress.println("  caused by " + cause);
      }
    }
    failures.append("**Incomplete: ").append(what).append(" failed.**\n\n");
  }

  protected final boolean isComplete() {
    return failures.isEmpty();
  }

  protected static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException(message);
    }
  }

  protected final void requirePositive(String... options) {
    for (String name : options) {
      Number value = spec.findOption(name).getValue();
      require(value.doubleValue() > 0, name + " must be greater than 0");
    }
  }
}
