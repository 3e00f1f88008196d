package dev.millrace.bench.comparison;

import dev.millrace.bench.servers.Contender;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/**
 * The harness of every benchmark that runs servers: it selects a {@link Lineup}, checks the
 * options, measures, and prints a report, also after a failure.
 *
 * <p>Owned by: the benchmark's main thread.
 */
@Command(mixinStandardHelpOptions = true, sortOptions = false, showDefaultValues = true)
@SuppressWarnings("NullAway.Init") // picocli and call() initialize the fields
public abstract class ComparisonCommand implements Callable<Integer> {
  @Mixin protected LineupOptions lineupOptions;
  @Spec protected CommandSpec spec;

  @Option(
      names = "--out",
      converter = ChartFile.InExistingDirectory.class,
      description = "Also write the report to this file.")
  private @Nullable Path out;

  protected final Table table = new Table();

  protected final Progress progress = new Progress(() -> spec.commandLine().getErr());
  protected Lineup lineup;

  private Contender checkout;
  private final List<String> defaultContenders;
  private final StringBuilder failures = new StringBuilder();

  protected ComparisonCommand() {
    this("millrace", "redis8", "valkey9");
  }

  protected ComparisonCommand(String... defaultContenders) {
    this.defaultContenders = List.of(defaultContenders);
  }

  /** Sets the build that is measured unless {@code --launcher} names another. */
  public final void setCheckout(Contender checkout) {
    this.checkout = checkout;
  }

  /** Throws {@link IllegalArgumentException} if the options are invalid. */
  protected abstract void readOptions() throws IOException;

  protected abstract void measure() throws IOException, InterruptedException;

  /** The results so far, as Markdown. */
  protected abstract String report();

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
    if (out != null) {
      Files.writeString(out, markdown);
    }
    return isComplete() ? ExitCode.OK : ExitCode.SOFTWARE;
  }

  /** Starts a server, which ends with the resources. */
  protected final RunningServer start(
      Contender contender, List<String> settings, Resources resources)
      throws IOException, InterruptedException {
    progress.println("starting " + contender.title());
    return new RunningServer(contender, List.of(), settings, resources);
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

  public static void require(boolean condition, String message) {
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

  protected final void requireServers(int count) {
    require(
        lineup.all().size() == count, "--contenders and --also must select " + count + " in all");
  }

  protected final boolean isGiven(String option) {
    return spec.commandLine().getParseResult().hasMatchedOption(option);
  }
}
