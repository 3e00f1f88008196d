package dev.millrace.tools.aof;

import dev.millrace.aof.check.LogInspector;
import dev.millrace.aof.core.LogOptions;
import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.Manifest;
import dev.millrace.aof.format.SegmentName;
import dev.millrace.aof.ledger.CorruptLedgerException;
import dev.millrace.aof.ledger.LedgerRecord;
import dev.millrace.engine.recovery.stream.UnitScanner;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The directory that holds an AOF. The user may name either this directory or the data directory
 * that contains it.
 *
 * @param path the directory that holds the segments
 * @param store the segment store on that directory
 * @param options the AOF's options, with the AOF name taken from the manifest
 */
public record LogDirectory(Path path, FileSegmentStore store, LogOptions options) {
  private static final String MANIFEST_SUFFIX = ".manifest";
  private static final String TEMPORARY_PREFIX = "temp";
  private static final String NO_LEDGER = "the ledger is missing or still empty";
  private static final String CORRUPT_LEDGER = "the ledger is corrupt";
  private static final Pattern REDIS_FILE = Pattern.compile(".+\\.\\d+\\.(base|incr)\\.(rdb|aof)");

  /**
   * Locates the AOF.
   *
   * @throws IOException if there is none, or more than one
   */
  public static LogDirectory find(Path given) throws IOException {
    if (!Files.isDirectory(given)) {
      throw Files.exists(given)
          ? new NotDirectoryException(given + ": not a directory")
          : new java.nio.file.NoSuchFileException(given.toString());
    }
    if (holdsLog(given)) {
      return open(given);
    }
    List<Path> found = new ArrayList<>();
    try (DirectoryStream<Path> below = Files.newDirectoryStream(given, Files::isDirectory)) {
      for (Path directory : below) {
        if (!DirectoryLocation.isIgnored(String.valueOf(directory.getFileName()))
            && holdsLog(directory)) {
          found.add(directory);
        }
      }
    }
    found.sort(null);
    if (found.size() > 1) {
      // A backup has one directory per replication history. Ignore the histories that have ended.
      found.removeIf(one -> String.valueOf(one.getFileName()).contains(DirectoryLocation.ENDED));
    }
    if (found.isEmpty()) {
      throw new IOException(
          given
              + " contains no AOF: no segment file such as "
              + new SegmentName(0)
              + " in it or in a direct subdirectory");
    }
    if (found.size() > 1) {
      throw new IOException(given + " contains several AOFs; specify one of them: " + found);
    }
    return open(found.getFirst());
  }

  static boolean holdsLog(Path directory) throws IOException {
    for (String name : names(directory)) {
      if (isManifest(name) || SegmentName.parse(name).isPresent()) {
        return true;
      }
    }
    return false;
  }

  private static boolean isManifest(String name) {
    return name.endsWith(MANIFEST_SUFFIX) && !name.startsWith(TEMPORARY_PREFIX);
  }

  private static List<String> names(Path directory) throws IOException {
    List<String> names = new ArrayList<>();
    try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, Files::isRegularFile)) {
      for (Path file : files) {
        names.add(String.valueOf(file.getFileName()));
      }
    }
    return names;
  }

  private static LogDirectory open(Path directory) throws IOException {
    List<String> manifests = names(directory).stream().filter(LogDirectory::isManifest).toList();
    if (manifests.size() > 1) {
      throw new IOException(directory + " contains several manifests: " + manifests);
    }
    LogOptions defaults = LogOptions.DEFAULTS;
    String name = defaults.name();
    if (!manifests.isEmpty()) {
      String manifest = manifests.getFirst();
      name = manifest.substring(0, manifest.length() - MANIFEST_SUFFIX.length());
    }
    LogOptions options =
        new LogOptions(
            name,
            defaults.segmentBytes(),
            defaults.retentionBytes(),
            defaults.retentionMillis(),
            defaults.fsync(),
            defaults.basesKept());
    Path absolute = directory.toAbsolutePath().normalize();
    LogDirectory log = new LogDirectory(absolute, FileSegmentStore.existing(absolute), options);
    if (log.manifest() == null
        && names(directory).stream().anyMatch(REDIS_FILE.asMatchPredicate())) {
      throw new IOException(
          directory
              + " holds an AOF that Redis or Valkey wrote, which has no replication offsets. Start a Millrace server on it to convert it, or give an RDB file to `millrace aof keys`");
    }
    return log;
  }

  /** The manifest; null if it is missing, corrupt, or not that of Millrace. */
  public @Nullable Manifest manifest() throws IOException {
    try {
      return Manifest.read(store, options.name());
    } catch (IllegalArgumentException unreadable) {
      return null;
    }
  }

  /** Reads the ledger; the result is empty if it is missing or unreadable. */
  public LedgerContents readLedger() {
    try {
      List<LedgerRecord> records = LogInspector.ledgerOf(store);
      String error = records.isEmpty() ? NO_LEDGER : "";
      return new LedgerContents(records, error);
    } catch (CorruptLedgerException e) {
      return new LedgerContents(List.of(), CORRUPT_LEDGER + " (" + e.getMessage() + ")");
    } catch (IOException | RuntimeException e) {
      // Return the problem instead of throwing, so that the user can still inspect the segments.
      return new LedgerContents(List.of(), "the ledger cannot be read (" + e.getMessage() + ")");
    }
  }

  /** Creates an inspector that uses these ledger records. */
  public LogInspector inspector(LedgerContents ledger) {
    return new LogInspector(store, options, new UnitScanner(), ledger.records());
  }

  /** The end offset of the AOF, including any torn tail. */
  public long end() throws IOException {
    List<LogInspector.SegmentReport> segments = inspector(readLedger()).segments();
    Manifest manifest = manifest();
    BaseName base = manifest == null ? null : manifest.base();
    // All segments after the base may be missing.
    return Math.max(
        base == null ? 0 : base.offset(),
        segments.isEmpty() ? 0 : segments.getLast().segment().range().end());
  }

  /** The offset that the stream had reached at the given time. */
  public long writtenBy(long millis) throws IOException {
    return new DirectoryBranch(this).times().at(millis).offset();
  }

  /**
   * The result of reading the ledger.
   *
   * @param error why no records could be read; empty on success
   */
  public record LedgerContents(List<LedgerRecord> records, String error) {
    public boolean isCorrupt() {
      return error.startsWith(CORRUPT_LEDGER);
    }

    /** A missing ledger is normal, as in a restored directory. */
    public boolean isUnreadable() {
      return !error.isEmpty() && !error.equals(NO_LEDGER);
    }
  }
}
