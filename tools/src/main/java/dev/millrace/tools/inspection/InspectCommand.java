package dev.millrace.tools.inspection;

import dev.millrace.aof.check.LogInspector;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.core.SegmentInfo;
import dev.millrace.aof.format.CutName;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.TimeSpan;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.aof.resync.ResyncEnd;
import dev.millrace.aof.resync.ResyncEntry;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.BucketBranch;
import dev.millrace.tools.aof.Columns;
import dev.millrace.tools.aof.DirectoryBranch;
import dev.millrace.tools.aof.DirectoryLocation;
import dev.millrace.tools.aof.LiveFiles;
import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.LocationOptions;
import dev.millrace.tools.aof.LogDirectory;
import dev.millrace.tools.aof.Moment;
import dev.millrace.tools.aof.Timeline;
import dev.millrace.tools.bucket.StoredFile;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace aof inspect}: shows an AOF's files and history. Read-only. */
@Command(
    name = "inspect",
    description = "Show an AOF's files, its replication history and its resync decisions.",
    mixinStandardHelpOptions = true)
final class InspectCommand implements Callable<Integer> {
  private final PrintWriter out;

  @Parameters(
      paramLabel = "DIR",
      description =
          "The server's data directory or its AOF directory (appendonlydir)."
              + LocationOptions.OR_BUCKET)
  private String where = "";

  @Mixin private final LocationOptions locations = new LocationOptions();

  @Option(
      names = "--resyncs",
      paramLabel = "COUNT",
      description = "Number of recent resync decisions to show (default: ${DEFAULT-VALUE}).")
  private int resyncs = 10;

  private int status = CommandLine.ExitCode.OK;

  InspectCommand(PrintWriter out) {
    this.out = out;
  }

  @Override
  public Integer call() throws IOException {
    try (Location location = locations.open(where)) {
      if (location instanceof DirectoryLocation(Path path)) {
        printLog(LiveFiles.retrying(() -> new DirectoryBranch(LogDirectory.find(path))));
      } else {
        for (Timeline timeline : location.timelines()) {
          for (Branch branch : timeline.branches()) {
            printObjects((BucketBranch) branch);
          }
        }
      }
    }
    return status;
  }

  private void printRestorable(Branch branch) throws IOException {
    for (String problem : branch.problems()) {
      out.println("Error     " + problem);
      status = CommandLine.ExitCode.SOFTWARE;
    }
    if (branch.isRestorable()) {
      out.println("Restore   the oldest restorable point is " + branch.describeStart());
    }
  }

  private void printObjects(BucketBranch branch) throws IOException {
    out.println("Backup    " + branch.address());
    out.println("Stream    replication offsets [" + branch.start() + ", " + branch.end() + ")");
    branch.ids().forEach((offset, id) -> out.println("History   " + id + " from " + offset));
    printRestorable(branch);
    out.println();
    Columns table = new Columns("OBJECTS", ">FROM", ">TO", ">BYTES", "LAST TIME");
    for (StoredFile file : branch.stored().files().toList()) {
      TimeSpan times = file.times();
      String time = Moment.of(times == null ? 0 : times.last().millis());
      table.add(file.stem() + ".*", file.start(), file.end(), file.bytes(), time);
    }
    table.print(out);
    out.println();
  }

  private void printLog(DirectoryBranch branch) throws IOException {
    LogDirectory log = branch.log();
    LogDirectory.LedgerContents ledger = log.readLedger();
    LogInspector inspector = log.inspector(ledger);
    LogInspector.Layout layout = inspector.layout();
    List<LogInspector.SegmentReport> segments = layout.segments();
    out.println("AOF       " + log.path());
    printStream(segments);
    layout.gaps().forEach(gap -> out.println("Gap       " + Branch.describe(gap)));
    out.println("Manifest  " + manifest(log, inspector));
    printLedger(ledger);
    printRestorable(branch);
    printBases(inspector.bases());
    printSegments(segments);
    printCuts(inspector.cuts());
    printResyncs(ledger.records());
  }

  private void printStream(List<LogInspector.SegmentReport> segments) {
    if (segments.isEmpty()) {
      out.println("Stream    no segments");
      return;
    }
    long from = segments.getFirst().segment().range().start();
    long to = segments.getLast().segment().range().end();
    out.println(
        "Stream    replication offsets ["
            + from
            + ", "
            + to
            + "): "
            + segments.stream().mapToLong(s -> s.segment().range().lengthBytes()).sum()
            + " bytes, segments: "
            + segments.size());
    long storedBytes = segments.stream().mapToLong(s -> s.segment().storedBytes()).sum();
    long compressed = segments.stream().filter(s -> s.segment().isCompressed()).count();
    out.println("Stored    " + storedBytes + " bytes, compressed segments: " + compressed);
  }

  private String manifest(LogDirectory log, LogInspector inspector) throws IOException {
    String name = Manifest.fileName(log.options().name());
    Manifest manifest;
    try {
      manifest = inspector.manifest();
    } catch (IllegalArgumentException e) {
      status = CommandLine.ExitCode.SOFTWARE;
      return name + ": cannot be read (" + e.getMessage() + ")";
    }
    if (manifest == null) {
      return name + ": missing";
    }
    String base = manifest.base() == null ? "no base" : String.valueOf(manifest.base());
    return name + ": " + base + ", segments listed: " + manifest.segments().size();
  }

  private void printLedger(LogDirectory.LedgerContents ledger) {
    if (ledger.isUnreadable()) {
      status = CommandLine.ExitCode.SOFTWARE;
    }
    if (!ledger.error().isEmpty()) {
      out.println(
          "Ledger    " + ledger.error() + ": timestamps, checksums and history are unavailable");
      return;
    }
    ReplicationHistory history = null;
    long durable = 0;
    // The shutdown was clean if a StoppedCleanly record is followed only by resync records.
    LedgerRecord.@Nullable StoppedCleanly stopped = null;
    for (LedgerRecord record : ledger.records()) {
      if (!(record instanceof LedgerRecord.Resync)
          && !(record instanceof LedgerRecord.ResyncEnded)) {
        stopped = null;
      }
      switch (record) {
        case LedgerRecord.HistoryChanged h -> history = h.history();
        case LedgerRecord.Checkpoint c -> durable = Math.max(durable, c.durable());
        case LedgerRecord.Sealed s -> durable = Math.max(durable, s.end());
        case LedgerRecord.StoppedCleanly s -> {
          durable = Math.max(durable, s.offset());
          stopped = s;
        }
        case LedgerRecord.Cut c -> durable = Math.min(durable, c.offset());
        case LedgerRecord.Restarted r -> durable = 0;
        default -> {}
      }
    }
    LedgerRecord last = ledger.records().getLast();
    String span =
        Moment.of(ledger.records().getFirst().millis()) + " to " + Moment.of(last.millis());
    out.println("Ledger    records: " + ledger.records().size() + ", " + span);
    if (history != null) {
      out.println("History   " + history.id());
      for (ReplicationHistory.Earlier before : history.earlier()) {
        out.println("          " + before.id() + " up to " + before.validUpTo());
      }
    }
    out.println("Durable   " + durable + " (at least)");
    out.println(
        "Stopped   "
            + (stopped == null
                ? "no: a server is running, or did not shut down cleanly"
                : "cleanly at " + stopped.offset() + ", " + Moment.of(stopped.millis())));
  }

  private void printBases(List<BaseInfo> bases) {
    out.println();
    if (bases.isEmpty()) {
      out.println("No base.");
      return;
    }
    Columns table = new Columns("BASE", ">OFFSET", ">BYTES");
    for (BaseInfo base : bases) {
      table.add(String.valueOf(base.path().getFileName()), base.offset(), base.bytes());
    }
    table.print(out);
  }

  private void printSegments(List<LogInspector.SegmentReport> segments) {
    out.println();
    Columns table =
        new Columns(
            "SEGMENT",
            ">FROM",
            ">TO",
            ">BYTES",
            ">STORED",
            "CRC32C",
            ">CHECKPOINTS",
            "FIRST",
            "LAST/SEALED");
    for (LogInspector.SegmentReport report : segments) {
      SegmentInfo segment = report.segment();
      Integer crc = segment.crc32c();
      String checksum = crc == null ? "-" : HexFormat.of().toHexDigits(crc);
      table.add(
          segment.isCompressed() ? segment.name().compressedFileName() : segment.name(),
          segment.range().start(),
          segment.range().end(),
          segment.range().lengthBytes(),
          segment.storedBytes(),
          segment.sealed() ? checksum : "open",
          report.checkpoints(),
          Moment.of(report.firstMillis()),
          Moment.of(Math.max(report.lastMillis(), segment.sealedMillis())));
    }
    table.print(out);
  }

  private void printCuts(List<CutName> cuts) {
    if (cuts.isEmpty()) {
      return;
    }
    out.println();
    Columns table = new Columns("DISCARDED", ">FROM", ">TO", ">BYTES");
    for (CutName cut : cuts) {
      table.add(cut, cut.from(), cut.to(), cut.to() - cut.from());
    }
    table.print(out);
  }

  private void printResyncs(List<LedgerRecord> records) {
    List<ResyncEntry> all = ResyncEntry.of(records);
    if (all.isEmpty() || resyncs <= 0) {
      return;
    }
    List<ResyncEntry> shown = all.subList(Math.max(0, all.size() - resyncs), all.size());
    out.println();
    out.println("Resync requests (the last " + shown.size() + " of " + all.size() + ")");
    for (ResyncEntry resync : shown) {
      ResyncEnd end = resync.end();
      String outcome =
          end == null
              ? ""
              : "; %s after %d bytes and %d ms"
                  .formatted(end.complete() ? "done" : "aborted", end.bytes(), end.micros() / 1000);
      out.println("  " + Moment.of(resync.millis()) + "  " + resync.decision() + outcome);
    }
  }
}
