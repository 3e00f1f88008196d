package dev.millrace.tools.inspection;

import dev.millrace.aof.check.LogInspector;
import dev.millrace.aof.check.LogInspector.Finding;
import dev.millrace.aof.check.LogInspector.SegmentReport;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.format.ShellWord;
import dev.millrace.tools.aof.BaseCheck;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.DirectoryBranch;
import dev.millrace.tools.aof.LiveFiles;
import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.LocationOptions;
import dev.millrace.tools.aof.LogDirectory;
import dev.millrace.tools.aof.Timeline;
import dev.millrace.tools.terminal.Work;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * {@code millrace aof verify}: checks every byte of an AOF against the ledger's checksums.
 * Read-only. Exits with 1 on corruption. An incomplete last write is not corruption, because the
 * server truncates it at startup.
 */
@Command(
    name = "verify",
    description = "Read every byte of an AOF and report the first corrupt range.",
    mixinStandardHelpOptions = true,
    footer = {"", "Exit code: 0 if the AOF is intact, 1 if it is corrupt or may be."})
final class VerifyCommand implements Callable<Integer> {
  private static final int EXIT_CORRUPT = 1;

  private final PrintWriter out;

  @Parameters(
      paramLabel = "DIR",
      description =
          "The server's data directory or its AOF directory (appendonlydir)."
              + LocationOptions.OR_BUCKET)
  private String where = "";

  @Mixin private final LocationOptions locations = new LocationOptions();

  VerifyCommand(PrintWriter out) {
    this.out = out;
  }

  @Override
  public Integer call() throws IOException {
    try (Location location = locations.open(where)) {
      return verifyAll(location);
    }
  }

  private int verifyAll(Location location) throws IOException {
    int status = CommandLine.ExitCode.OK;
    for (Timeline timeline : location.timelines()) {
      for (Branch branch : timeline.branches()) {
        status =
            Math.max(
                status,
                branch instanceof DirectoryBranch local && local.kind() == Branch.Kind.AOF
                    ? verify(local.log())
                    : verifyBackup(branch));
      }
    }
    return status;
  }

  private int verifyBackup(Branch branch) {
    out.println("Backup  " + branch.address());
    Set<String> problems = new LinkedHashSet<>(branch.problems());
    for (Branch.Base base : branch.bases()) {
      try (Work _ = Work.begin("verifying " + base.fileName(), 0)) {
        branch.verify(base);
      } catch (IOException e) {
        report(branch, base.fileName(), e, problems);
      }
    }
    try (Work work = Work.begin("verifying the segments", branch.segments().size())) {
      for (Branch.Segment segment : branch.segments()) {
        try {
          branch.verify(segment, segment.end());
        } catch (IOException e) {
          report(branch, segment.fileName(), e, problems);
        }
        work.advance(1);
      }
    }

    try {
      // Read all timestamps too. Some objects in a bucket hold only timestamps, so the loops above
      // have not verified them.
      branch.times().from(0).forEachRemaining(_ -> {});
    } catch (IOException | UncheckedIOException e) {
      problems.add(FileErrors.of(e));
    }
    branch.warnings().forEach(note -> out.println("NOTE     " + note));
    problems.forEach(problem -> out.println("CORRUPT  " + problem));
    if (!problems.isEmpty()) {
      return EXIT_CORRUPT;
    }
    out.println("Intact: replication offsets " + branch.start() + " to " + branch.end() + ".");
    return CommandLine.ExitCode.OK;
  }

  private void report(Branch branch, String file, IOException failure, Set<String> problems) {
    if (branch instanceof DirectoryBranch && LiveFiles.isDeletion(failure)) {
      printDeleted(file);
    } else {
      problems.add(FileErrors.of(failure));
    }
  }

  private void printDeleted(String file) {
    out.println(
        "NOTE     " + file + ": retention deleted it meanwhile, so it may not have been checked");
  }

  private int verify(LogDirectory log) throws IOException {
    LogDirectory.LedgerContents ledger = log.readLedger();
    LogInspector inspector = log.inspector(ledger);
    LogInspector.Layout layout = inspector.layout();
    List<SegmentReport> segments = layout.segments();
    List<BaseInfo> bases = inspector.bases();
    out.println("AOF  " + log.path());
    if (!ledger.error().isEmpty()) {
      out.println(
          (ledger.isCorrupt() ? "CORRUPT  " : "     ")
              + ledger.error()
              + ": checking only that commands are complete, not checksums");
    }
    List<Finding> findings;
    try (Work work = Work.begin("verifying the segments", segments.size())) {
      findings = new ArrayList<>(LiveFiles.retrying(() -> inspector.verify(() -> work.advance(1))));
    }
    for (SegmentReport report : segments) {
      SegmentName name = report.segment().name();
      if (!log.store().exists(name.fileName()) && !log.store().exists(name.compressedFileName())) {
        printDeleted(name.fileName());
      }
    }
    for (BaseInfo base : bases) {
      try (Work _ = Work.begin("verifying " + base.path().getFileName(), 0)) {
        BaseCheck.of(base, ledger.records()).ifPresent(findings::add);
      } catch (NoSuchFileException replaced) {
        printDeleted(String.valueOf(base.path().getFileName()));
      }
    }
    layout.gaps().forEach(gap -> out.println("NOTE     " + Branch.describe(gap)));
    findings.sort(Comparator.comparingLong(Finding::offset));
    for (Finding finding : findings) {
      out.println(
          (finding.torn() ? "NOTE     " : finding.isDoubt() ? "DOUBT    " : "CORRUPT  ")
              + describe(finding));
    }
    List<Finding> corruption = findings.stream().filter(f -> !f.torn()).toList();
    if (!corruption.isEmpty()) {
      printWhatToDo(log, segments, bases, corruption);
      return EXIT_CORRUPT;
    }
    if (ledger.isCorrupt()) {
      out.println(
          "The next start keeps all data and rebuilds the ledger with a new replication ID, which causes a full sync.");
      return EXIT_CORRUPT;
    }
    if (ledger.isUnreadable()) {
      throw new IOException(ledger.error() + ", so the checksums were not verified");
    }
    long bytes = segments.stream().mapToLong(s -> s.segment().range().lengthBytes()).sum();
    out.println(
        "Intact: "
            + bases.size()
            + (bases.size() == 1 ? " base, " : " bases, ")
            + segments.size()
            + (segments.size() == 1 ? " segment, " : " segments, ")
            + bytes
            + " bytes of stream"
            + (findings.isEmpty() ? "." : "; the next start truncates the torn tail."));
    return CommandLine.ExitCode.OK;
  }

  private static String describe(Finding finding) {
    String inFile =
        SegmentName.parse(finding.file())
            .filter(name -> finding.offset() >= name.startOffset())
            .map(name -> " (byte " + (finding.offset() - name.startOffset()) + " of the file)")
            .orElse("");
    String at = finding.offset() < 0 ? "" : " at replication offset " + finding.offset();
    return finding.file() + at + inFile + ": " + finding.problem();
  }

  private void printWhatToDo(
      LogDirectory log,
      List<SegmentReport> segments,
      List<BaseInfo> bases,
      List<Finding> corruption) {
    long base = bases.isEmpty() ? 0 : bases.getLast().offset();
    Finding first = null;
    Finding firstNeeded = null;
    for (Finding finding : corruption) {
      if (SegmentName.parseStored(finding.file()).isPresent()) {
        first = first == null ? finding : first;
        firstNeeded = firstNeeded == null && finding.offset() >= base ? finding : firstNeeded;
      }
    }
    if (first != null) {
      out.println("First corrupt byte: replication offset " + first.offset());
    }
    if (firstNeeded != null) {
      long end = segments.isEmpty() ? 0 : segments.getLast().segment().range().end();
      out.println(
          "To discard the AOF from there on ("
              + Math.max(0, end - firstNeeded.offset())
              + " bytes), stop the server and run:");
      out.println(
          "  millrace aof truncate " + ShellWord.of(log.path()) + " " + firstNeeded.offset());
    } else if (first != null) {
      out.println(
          "The corruption is before the base at "
              + base
              + ": the server starts without that part and never serves it; a replica that needs"
              + " it gets a full sync.");
    }
    if (corruption.stream()
        .anyMatch(f -> !f.isDoubt() && SegmentName.parseStored(f.file()).isEmpty())) {
      out.println("A corrupt base or manifest can only be restored from a backup.");
    }
  }
}
