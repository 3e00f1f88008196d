package dev.millrace.tools.analysis;

import static dev.millrace.tools.analysis.ReportOptions.number;
import static dev.millrace.tools.analysis.ReportOptions.object;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.engine.offline.KeySelection;
import dev.millrace.engine.protocol.Json;
import dev.millrace.engine.snapshot.RdbEntry;
import dev.millrace.engine.snapshot.RdbReader;
import dev.millrace.engine.snapshot.RdbSizes;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.DirectoryBranch;
import dev.millrace.tools.aof.DirectoryLocation;
import dev.millrace.tools.aof.KeyText;
import dev.millrace.tools.aof.LiveFiles;
import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.LocationOptions;
import dev.millrace.tools.aof.Moment;
import dev.millrace.tools.aof.ShardList;
import dev.millrace.tools.aof.TrialLoad;
import dev.millrace.tools.bucket.Downloads;
import dev.millrace.tools.bucket.Progress;
import dev.millrace.tools.terminal.Work;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace aof keys}: reports which keys use the most space in a snapshot. */
@Command(
    name = "keys",
    description = {
      "List the biggest keys of an RDB file or of the newest base, and sum up keys, bytes and expiries by type and prefix.",
      "A size is that of the name and the uncompressed value in the file, not that in memory."
    },
    mixinStandardHelpOptions = true)
public final class KeysCommand implements Callable<Integer> {
  private static final String DUMP = "dump.rdb";

  private final PrintWriter out;

  @Parameters(
      paramLabel = "SOURCE",
      description =
          "An RDB file, a server's data directory, or a backup." + LocationOptions.OR_BUCKET)
  private String where = "";

  @Option(
      names = "--keys",
      paramLabel = "PATTERN",
      description = "Only the keys that match this glob pattern, with \\xHH for any byte.")
  private String pattern = "*";

  @Option(names = "--list", description = "Print every key instead of the summary.")
  private boolean list;

  @Mixin private final ReportOptions report = new ReportOptions();
  @Mixin private final LocationOptions locations = new LocationOptions();

  private final List<Source> sources = new ArrayList<>();
  private long keys;
  private long bytes;

  /**
   * A snapshot that was analyzed.
   *
   * @param laterBytes how many bytes were written after the snapshot. The report does not cover
   *     those writes
   */
  private record Source(String address, long millis, long laterBytes) {}

  public KeysCommand(PrintWriter out) {
    this.out = out;
  }

  @Override
  public Integer call() throws IOException {
    KeySizes sizes = new KeySizes(report.count());
    if (list) {
      // Print the totals last, so that a list truncated by an error does not look complete.
      out.println(report.isJson() ? "{\"list\":[" : KeySizes.Key.HEADING);
    }
    readAll(list ? this::printKey : sizes);
    if (report.isJson()) {
      printJson(sizes);
    } else {
      printText(sizes);
    }
    return CommandLine.ExitCode.OK;
  }

  private void readAll(RdbSizes.Target target) throws IOException {
    Path file = Path.of(where);
    if (Files.isRegularFile(file.resolve(DUMP)) && !hasAof(new DirectoryLocation(file))) {
      file = file.resolve(DUMP);
    }
    if (Files.isRegularFile(file)) {
      long rest = read(file, file.toString(), target);
      sources.add(new Source(file.toString(), Files.getLastModifiedTime(file).toMillis(), rest));
      return;
    }
    Downloads downloads =
        new Downloads(Downloads.Mode.LATEST, locations.workDirectory(), report::progress);
    try (Location location = locations.open(where, downloads)) {
      List<ShardList.Shard> shards = location.shards();
      if (shards.isEmpty()) {
        readNewestBase(location, target);
      }
      for (ShardList.Shard shard : shards) {
        if (!shard.isGone()) {
          readNewestBase(location.resolve(shard.name()), target);
        }
      }
    }
  }

  private static boolean hasAof(DirectoryLocation directory) throws IOException {
    return directory.isBranch() || directory.holdsDataset();
  }

  private void readNewestBase(Location location, RdbSizes.Target target) throws IOException {
    sources.add(LiveFiles.retrying(() -> readBase(location.timeline().newest(), target)));
  }

  private Source readBase(Branch branch, RdbSizes.Target target) throws IOException {
    if (!branch.problems().isEmpty()) {
      throw new IOException(branch.address() + " is incomplete: " + branch.problems().getFirst());
    }
    if (branch.bases().isEmpty()) {
      throw new IOException(
          branch.address() + " has no base yet: run BGREWRITEAOF, or give an RDB file");
    }
    Branch.Base base = branch.bases().getLast();
    String address = branch.address() + "/" + base.fileName();
    try (LiveFiles files = new LiveFiles()) {
      files.hold(branch, List.of(base), List.of());
      if (branch instanceof DirectoryBranch) {
        branch.verify(base); // a download is verified as it arrives
      }
      read(branch.fileOf(base), address, target);
    }
    return new Source(address, base.millis(), branch.end() - base.offset());
  }

  /**
   * Reads an RDB file, and returns how many bytes follow the RDB data. Such bytes exist if the file
   * is an AOF with an RDB preamble.
   */
  private long read(Path path, String address, RdbSizes.Target target) throws IOException {
    KeySelection selection =
        new KeySelection(KeyText.parsePattern(pattern), KeyText.candidates(pattern));
    try (FileChannel file = FileChannel.open(path);
        RdbReader reader = new RdbReader(file, Integer.MAX_VALUE, true);
        TrialLoad loader = new TrialLoad();
        KeySelection.Filter filter = selection.new Filter();
        Work work = Work.begin("reading the keys", file.size())) {
      long size = file.size();
      Progress progress = new Progress(report::progress);
      LongFunction<String> line =
          _ -> "read %d of %d MB of %s".formatted(reader.offset() >> 20, size >> 20, address);
      reader.read(
          new RdbSizes(
              reader,
              loader,
              (entry, type, keyBytes) -> {
                work.advance(keyBytes);
                progress.add(keyBytes, line);
                if (filter.matches(entry.keyAddress(), entry.keyLength())) {
                  target.key(entry, type, keyBytes);
                  keys++;
                  bytes += keyBytes;
                }
              }));
      return size - reader.offset();
    } catch (IOException e) {
      throw new IOException("cannot read " + address + ": " + FileErrors.of(e), e);
    }
  }

  private void printKey(RdbEntry entry, RdbSizes.Type type, long keyBytes) {
    KeySizes.Key key = new KeySizes.Key(KeyText.of(entry.key()), entry, type, keyBytes);
    out.println(report.isJson() ? (keys == 0 ? "" : ",") + Json.of(key.json()) : key.line());
  }

  private void printText(KeySizes sizes) {
    for (Source source : sources) {
      out.printf("%s, stored %s%n", source.address, Moment.of(source.millis));
      if (source.laterBytes > 0) {
        out.printf(
            "Note: the %s bytes of later writes are not included%n", number(source.laterBytes));
      }
    }
    out.printf("%s keys, %s bytes%n", number(keys), number(bytes));
    if (!list && keys > 0) {
      sizes.print(out);
    }
  }

  private void printJson(KeySizes sizes) {
    Map<String, @Nullable Object> result =
        object(
            "sources",
                sources.stream()
                    .map(source ->
                        object(
                            "address",
                            source.address,
                            "stored_ms",
                            source.millis,
                            "later_bytes",
                            source.laterBytes))
                    .toList(),
            "keys", keys,
            "bytes", bytes);
    if (list) {
      out.println("]," + Json.of(result).substring(1));
    } else {
      result.putAll(new TreeMap<>(sizes.json()));
      out.println(Json.of(result));
    }
  }
}
