package dev.millrace.tools.inspection;

import static java.nio.channels.FileChannel.MapMode.READ_ONLY;

import dev.millrace.aof.format.CutName;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.CommandText;
import dev.millrace.tools.aof.DirectoryBranch;
import dev.millrace.tools.aof.DirectoryLocation;
import dev.millrace.tools.aof.LiveFiles;
import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.LocationOptions;
import dev.millrace.tools.aof.LogDirectory;
import dev.millrace.tools.aof.StreamCursor;
import java.io.IOException;
import java.io.PrintWriter;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code millrace aof dump}: prints the stream's commands with their starting replication offsets.
 * Read-only. Exits with 1 if it finds malformed bytes before the end.
 */
@Command(
    name = "dump",
    description = "Print the commands in the AOF, each with its replication offset.",
    mixinStandardHelpOptions = true)
final class DumpCommand implements Callable<Integer> {
  private static final int CORRUPT = 1;
  private static final int OUTPUT_CHECK_INTERVAL = 1000;

  private final PrintWriter out;

  @Parameters(
      paramLabel = "DIR",
      description =
          "The server's data directory, its AOF directory (appendonlydir), or one of the"
              + " cut-*.aof files, which hold discarded writes."
              + LocationOptions.OR_BUCKET)
  private String where = "";

  @Mixin private final LocationOptions locations = new LocationOptions();

  @Option(
      names = "--from",
      paramLabel = "OFFSET",
      description = "Start at the first command at or after this offset.")
  private long from;

  @Option(
      names = "--to",
      paramLabel = "OFFSET",
      description = "Stop before the first command at or after this offset.")
  private long to = Long.MAX_VALUE;

  @Option(names = "--full", description = "Print values in full, without truncation.")
  private boolean full;

  private long lastSegment;
  private long previousEnd = -1;
  private boolean corrupt;
  private long printed;

  DumpCommand(PrintWriter out) {
    this.out = out;
  }

  @Override
  public Integer call() throws IOException {
    CommandText text = new CommandText(full);
    try (Location location = locations.open(where)) {
      if (!(location instanceof DirectoryLocation(Path path))) {
        dumpBranch(location.timeline().newest(), text);
      } else if (Files.isRegularFile(path)) {
        dumpCut(path, text);
      } else {
        dumpBranch(LiveFiles.retrying(() -> new DirectoryBranch(LogDirectory.find(path))), text);
      }
    }
    out.flush();
    return corrupt ? CORRUPT : CommandLine.ExitCode.OK;
  }

  private void dumpCut(Path path, CommandText text) throws IOException {
    String name = String.valueOf(path.getFileName());
    CutName cut =
        CutName.parse(name)
            .orElseThrow(() -> new IOException(name + " is not the name of a cut-*.aof file"));
    try (FileChannel file = FileChannel.open(path, StandardOpenOption.READ);
        Arena arena = Arena.ofShared()) {
      lastSegment = cut.from();
      dump(name, cut.from(), file.map(READ_ONLY, 0, file.size(), arena), text);
    }
  }

  /** Reads only the segments between --from and --to. */
  private void dumpBranch(Branch branch, CommandText text) throws IOException {
    lastSegment =
        branch.kind() == Branch.Kind.AOF && !branch.segments().isEmpty()
            ? branch.segments().getLast().start()
            : -1;
    for (Branch.Segment segment : branch.segments()) {
      if (segment.start() >= to || corrupt) {
        return;
      }
      if (segment.end() > from) {
        try (LiveFiles files = new LiveFiles()) {
          if (files.tryHold(branch, segment)) {
            branch.read(
                segment.start(),
                segment.end(),
                (start, bytes) -> dump(segment.fileName(), start, bytes, text));
          } else {
            out.println("# " + LiveFiles.skipped(segment.start(), segment.end()));
            previousEnd = segment.end();
          }
        }
      }
      for (OffsetRange gap : branch.gaps()) {
        if (gap.start() == segment.start() && gap.end() > from) {
          checkContiguous(gap.start());
          out.println("# " + Branch.describe(gap));
          previousEnd = gap.end();
        }
      }
      if (!segment.problem().isEmpty()
          && segment.end() >= from
          && segment.end() < Math.min(to, branch.end())) {
        throw new IOException(segment.problem());
      }
    }
    if (!branch.missingEnd().isEmpty() && branch.end() < to) {
      throw new IOException(branch.missingEnd());
    }
  }

  private void checkContiguous(long start) {
    if (previousEnd >= 0 && previousEnd != start) {
      out.println("# " + previousEnd + ": the stream has a gap up to " + start);
      corrupt = true;
    }
  }

  private void dump(String file, long segmentStart, MemorySegment bytes, CommandText text) {
    if (segmentStart >= to || segmentStart + bytes.byteSize() <= from || corrupt) {
      return;
    }
    checkContiguous(segmentStart);
    previousEnd = segmentStart + bytes.byteSize();
    out.println("# " + file);
    StreamCursor command = new StreamCursor(bytes);
    while (command.next()) {
      long offset = segmentStart + command.start();
      if (offset >= to) {
        return;
      }
      if (offset >= from) {
        out.print(offset + " ");
        text.print(command, out);
        out.println();
        // Stop if the reader has closed the pipe, as with `| head`.
        if (++printed % OUTPUT_CHECK_INTERVAL == 0 && out.checkError()) {
          to = offset;
          return;
        }
      }
    }
    if (command.end() == bytes.byteSize()) {
      return;
    }
    String prefix = "# " + (segmentStart + command.end());
    if (segmentStart == lastSegment) {
      // The tail of the AOF is either being written or was torn by a crash.
      out.println(prefix + ": the last command is incomplete");
    } else {
      out.println(prefix + ": no complete command here; run millrace aof verify");
      corrupt = true;
    }
  }
}
