package dev.millrace.tools.inspection;

import dev.millrace.aof.check.LogTruncation;
import dev.millrace.aof.files.DirectoryLock;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.ShellWord;
import dev.millrace.backlog.Environment;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.engine.recovery.stream.UnitScanner;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.DirectoryBranch;
import dev.millrace.tools.aof.LogDirectory;
import dev.millrace.tools.aof.Moment;
import dev.millrace.tools.store.DirectoryOwner;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code millrace aof truncate}: discards the end of an AOF. A server refuses to start from a
 * corrupt AOF, so the operator must decide whether to discard the corrupt part. The command fails
 * while another process has the AOF open.
 */
@Command(
    name = "truncate",
    description = {
      "Permanently discard the AOF from OFFSET on, or everything written after TIME.",
      "A server can then start from what remains. Stop the server first. If in doubt, copy"
          + " the directory before truncating."
    },
    mixinStandardHelpOptions = true)
final class TruncateCommand implements Callable<Integer> {
  private final PrintWriter out;

  @Parameters(
      index = "0",
      paramLabel = "DIR",
      description = "The server's data directory or its AOF directory (appendonlydir).")
  private Path directory = Path.of("");

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "OFFSET",
      description = "Replication offset, as reported by the server or by aof verify.")
  private @Nullable Long offset;

  @Option(
      names = "--time",
      paramLabel = "TIME",
      description = {
        "A local time such as \"2026-01-31 18:30:00\", or Unix time in seconds.",
        "Takes the same forms as `millrace restore --to`, and keeps that whole second."
      })
  private @Nullable String time;

  @Spec private @Nullable CommandSpec spec;

  TruncateCommand(PrintWriter out) {
    this.out = out;
  }

  @Override
  public Integer call() throws IOException {
    long until = time == null ? 0 : lastMillis(time);
    if ((offset == null) == (time == null)) {
      throw usageError("specify either OFFSET or --time");
    }
    LogDirectory log = LogDirectory.find(directory);
    if (new DirectoryBranch(log).kind() == Branch.Kind.BACKUP) {
      throw new IOException(
          log.path() + " is a backup, whose files never change: use `millrace restore`");
    }
    OptionalLong user = LogUsers.of(log.path());
    if (user.isPresent()) {
      throw new IOException(
          "process " + user.getAsLong() + " has " + log.path() + " open: stop the server first");
    }
    // Take the directory lock too. The check above uses /proc, so it misses the processes of other
    // users and other containers.
    String owner = "process " + ProcessHandle.current().pid() + " (millrace aof truncate)";
    if (DirectoryOwner.isRootsAlone(log.path().resolveSibling("."))) {
      // The AOF's owner could not test the lock there.
      DirectoryLock.take(Environment.SYSTEM, log.path(), owner, Duration.ZERO).close();
    }
    String name = String.valueOf(log.path().getFileName());
    DirectoryOwner.becomeForAof(log.path(), List.of(name, name + ".lock")::contains);
    try (DirectoryLock _ =
        DirectoryLock.take(Environment.SYSTEM, log.path(), owner, Duration.ZERO)) {
      long end = log.end();
      return truncate(log, end, offset == null ? log.writtenBy(until) : offset);
    }
  }

  private long lastMillis(String text) {
    try {
      return Moment.lastMillisOf(text);
    } catch (DateTimeException e) {
      throw usageError(
          "--time must be a time such as \"2026-01-31 18:30:00\" or Unix time in seconds,"
              + " not "
              + text);
    }
  }

  private ParameterException usageError(String why) {
    return new ParameterException(Objects.requireNonNull(spec).commandLine(), why);
  }

  private int truncate(LogDirectory log, long before, long offset) throws IOException {
    if (offset > before) {
      throw new IOException("the AOF ends at offset " + before + ", before " + offset);
    }
    Branch branch = new DirectoryBranch(log);
    OffsetRange gap = branch.gapBefore(offset);
    if (gap != null && branch.restorableFrom(offset) > offset) {
      throw branch.inGap("nothing was discarded: offset " + offset, gap);
    }
    Manifest manifest = log.manifest();
    if (manifest != null && manifest.base() != null && manifest.base().offset() > offset) {
      throw new IOException(
          "nothing was discarded: the AOF was rewritten at offset %d, after %d. If an older base is left, go back with: millrace restore %s NEW --to-offset %d"
              .formatted(
                  manifest.base().offset(), offset, ShellWord.of(directory.toString()), offset));
    }
    long end =
        LogTruncation.truncate(
            log.options(),
            log.store(),
            LogTruncation.ledgerOf(log.store()),
            new UnitScanner(),
            System::currentTimeMillis,
            offset);
    out.println(
        "The AOF now ends at replication offset "
            + end
            + "; "
            + (before - end)
            + " bytes were discarded.");
    if (end < offset) {
      out.println("(" + end + " is the end of the last complete command before " + offset + ")");
    }
    return CommandLine.ExitCode.OK;
  }
}
