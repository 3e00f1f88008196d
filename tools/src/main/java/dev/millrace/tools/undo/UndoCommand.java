package dev.millrace.tools.undo;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.engine.offline.PayloadComparison;
import dev.millrace.tools.analysis.CommandChoice;
import dev.millrace.tools.aof.EmptyStart;
import dev.millrace.tools.aof.LiveFiles;
import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.LocationOptions;
import dev.millrace.tools.aof.StreamRange;
import dev.millrace.tools.aof.Timeline;
import dev.millrace.tools.bucket.Downloads;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.Login;
import dev.millrace.tools.restore.TargetServers;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code millrace undo}: takes back the commands that {@code history} lists for a selection. */
@Command(
    name = "undo",
    description = {
      "Take back the commands that `millrace history` lists for the same selection, and keep all"
          + " other writes. Each key that they changed goes back to its state before the first of"
          + " them. A key that another command has written since is a conflict, and is left alone.",
      "Only reports, unless --apply is given. Exits with 3 if that has left conflicts."
    },
    mixinStandardHelpOptions = true,
    sortOptions = false)
public final class UndoCommand implements Callable<Integer> {
  private static final int CONFLICTS_LEFT = 3;

  private final PrintWriter out;

  @Mixin private final LocationOptions locations = new LocationOptions();
  @Mixin private final CommandChoice choice = new CommandChoice();

  @Option(
      names = "--into",
      paramLabel = "HOST:PORT",
      description =
          "The running server or cluster whose keys are compared and put back. Also a redis:// or"
              + " rediss:// URL.")
  private @Nullable String server;

  @Option(
      names = "--apply",
      description =
          "Change the keys. Requires --into, and a period whose two ends are fixed times or offsets.")
  private boolean applies;

  @Option(
      names = "--repeated",
      description =
          "The job writes keys repeatedly, so several selected commands on one key are not a conflict.")
  private boolean repeatsKeys;

  @Option(
      names = "--overwrite",
      description =
          "Also put back the keys in conflict that KEY matches, and those with which the job exchanged their data, as by RENAME. This discards their later writes.")
  private boolean overwrites;

  @Option(
      names = "--without-other-shards",
      description =
          "Undo in a cluster although the source has only one shard. The job stays on the others.")
  private boolean withoutOtherShards;

  @Mixin private final EmptyStart emptyStart = new EmptyStart();
  @Mixin private final Login login = new Login();
  @Spec private CommandSpec spec = CommandSpec.create();

  /** Creates the command, which prints to {@code out}. */
  public UndoCommand(PrintWriter out) {
    this.out = out;
  }

  @Override
  public Integer call() throws IOException {
    if (applies && server == null) {
      throw new ParameterException(spec.commandLine(), "--apply requires --into");
    }
    if (applies && !choice.period().isFixed()) {
      throw new ParameterException(
          spec.commandLine(),
          "--apply requires --from and --to as fixed times or offsets, so that it selects what the report has shown, and a second run the same. The report without --apply names them");
    }
    try (TargetServers servers =
            server == null ? null : new TargetServers(login, Address.parse(server));
        PayloadComparison values = new PayloadComparison()) {
      Undo undo = new Undo(overwrites);
      Undo.Target target =
          servers == null ? new SourceOnly(undo, values) : new LiveKeys(servers, undo, values);
      Downloads downloads =
          new Downloads(Downloads.Mode.ALL, locations.workDirectory(), this::print);
      try (Location location = locations.open(choice.where(), downloads);
          CommandChoice.Matcher matcher = choice.new Matcher()) {
        boolean lacksShards =
            target instanceof LiveKeys live && live.isCluster() && location.shards().isEmpty();
        List<StreamRange> periods = periodsIn(location);
        if (lacksShards && !withoutOtherShards) {
          throw new IOException(
              "nothing was changed: --into is a cluster, but %s has only one shard, so the job would stay on any other. Give the backup of the whole cluster. Or add --without-other-shards, and run undo on each master's directory"
                  .formatted(location.address()));
        }
        Job job = new Job(choice, matcher, periods, repeatsKeys);
        job.read(values, this::note);
        job.keys.all().forEach(key -> key.mayHaveMigrated |= lacksShards);
        String onlyShard = lacksShards ? location.address() : null;
        return settle(new UndoReport(out, job, job.keys.all(), onlyShard), undo, target, servers);
      }
    }
  }

  private List<StreamRange> periodsIn(Location location) throws IOException {
    Set<String> notes = new LinkedHashSet<>();
    List<StreamRange> periods =
        LiveFiles.retrying(() -> {
          List<Timeline> timelines = location.timelines();
          timelines.forEach(emptyStart::applyTo);
          return choice.period().wholeRangesIn(timelines, location, notes::add);
        });
    notes.forEach(this::note);
    return periods;
  }

  private int settle(
      UndoReport report, Undo undo, Undo.Target target, @Nullable TargetServers servers)
      throws IOException {
    if (servers == null || !applies) {
      undo.run(report.keys(), target, false);
      report.printPlan(choice.period().isFixed(), servers != null);
      return CommandLine.ExitCode.OK;
    }
    try {
      undo.run(report.keys(), target, true);
    } catch (IOException e) {
      throw new IOException(
          FileErrors.of(e)
              + ". The undo is incomplete. Once that is resolved, the same command finishes it",
          e);
    }
    report.printResult();
    servers.evictions().forEach(each -> print(each.warning()));
    return report.count(Outcome.CONFLICT) > 0 ? CONFLICTS_LEFT : CommandLine.ExitCode.OK;
  }

  private void note(String text) {
    print("note: " + text);
  }

  private void print(String line) {
    out.println(line);
    out.flush();
  }
}
