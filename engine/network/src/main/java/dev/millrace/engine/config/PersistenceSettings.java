package dev.millrace.engine.config;

import static dev.millrace.engine.config.Declarations.INT_MAX;
import static dev.millrace.engine.config.Declarations.INT_MIN;
import static dev.millrace.engine.config.Declarations.LONG_MAX;
import static dev.millrace.engine.config.Declarations.MEGA;
import static dev.millrace.engine.config.Declarations.Trait.FIXED_WHILE_LOADING;
import static dev.millrace.engine.config.Declarations.Trait.HIDDEN;
import static dev.millrace.engine.config.Declarations.Trait.IMMUTABLE;
import static dev.millrace.engine.config.Declarations.Trait.MANY_ARGUMENTS;
import static dev.millrace.engine.config.Declarations.Trait.PROTECTED;

import dev.millrace.aof.files.FileErrors;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;

/** Directives for the AOF, its segments, and snapshots. */
public final class PersistenceSettings {
  /** When the AOF is fsynced. */
  public enum AppendFsync {
    EVERYSEC,
    ALWAYS,
    NO
  }

  /** Whether an automatic rewrite waits for the end of a write peak or a catch-up. */
  public enum PostponeRewrite {
    /** In a catch-up, and while the percentage and the minimum size have their defaults. */
    AUTO,
    YES,
    NO
  }

  /** Whether the reply to a write waits for the AOF write. */
  public enum WriteBeforeReply {
    /** The same as {@link #YES}. */
    AUTO,
    YES,
    NO
  }

  /** Which RDB and RESTORE payloads get deep validation. */
  public enum SanitizeDumpPayload {
    NO,
    YES,
    CLIENTS
  }

  /** Enabled by default, unlike in Redis, because the AOF is central to Millrace. */
  public final BooleanDirective appendonly;

  public final TextDirective appendfilename;
  public final TextDirective appenddirname;
  public final ChoiceDirective<AppendFsync> appendfsync;
  public final BooleanDirective noAppendfsyncOnRewrite;
  public final NumberDirective autoAofRewritePercentage;
  public final NumberDirective autoAofRewriteMinSize;
  public final ChoiceDirective<PostponeRewrite> autoAofRewritePostpone;
  public final BooleanDirective aofLoadTruncated;
  public final BooleanDirective skipUnsupportedTypes;
  public final ChoiceDirective<WriteBeforeReply> aofWriteBeforeReply;

  /** Accepted but ignored: the AOF's base snapshot is always an RDB file. */
  public final BooleanDirective aofUseRdbPreamble;

  /**
   * Accepted but ignored: timestamps are stored in the ledger (the AOF's metadata files), never in
   * the AOF itself (law L1).
   */
  public final BooleanDirective aofTimestampEnabled;

  public final BooleanDirective aofRewriteIncrementalFsync;
  public final BooleanDirective aofDisableAutoGc;

  /** Millrace only: the size in bytes at which a new segment is started. */
  public final NumberDirective aofSegmentSize;

  /**
   * Millrace only: how many bytes of old AOF segments to keep for replicas. A segment is old once
   * it is no longer needed for a restart. 0 keeps none. With {@link NumberDirective#AUTO}, the
   * amount depends on the size of the base snapshot.
   */
  public final NumberDirective aofRetentionSize;

  /**
   * Millrace only: maximum age in seconds of segments that recovery no longer needs; 0 for no age
   * limit.
   */
  public final NumberDirective aofRetentionTime;

  /**
   * Millrace only: seconds to retain the AOF segments that a disconnected replica needs, even
   * beyond the retention size. {@link #aofRetentionTime} ends this period early.
   */
  public final NumberDirective aofRetentionGrace;

  /** Millrace only: read rate of the background AOF scrub in bytes per second; 0 disables it. */
  public final NumberDirective aofScrubRate;

  /**
   * Millrace only: whether to compress the AOF segments that are older than the newest base
   * snapshot. They are not needed for a restart.
   */
  public final BooleanDirective aofCompression;

  /** Millrace only: compression rate limit in uncompressed bytes per second; 0 for no limit. */
  public final NumberDirective aofCompressionRate;

  public final ValueDirective<List<SavePoint>> save;

  /** The working directory, absolute. */
  public final TextDirective dir;

  public final TextDirective dbfilename;
  public final BooleanDirective stopWritesOnBgsaveError;
  public final BooleanDirective rdbcompression;
  public final BooleanDirective rdbchecksum;
  public final BooleanDirective rdbDelSyncFiles;

  /**
   * Millrace only: snapshot write rate limit in bytes per second, to leave CPU and disk bandwidth
   * for clients; 0 for no limit.
   */
  public final NumberDirective snapshotMaxRate;

  public final BooleanDirective rdbSaveIncrementalFsync;
  public final ChoiceDirective<SanitizeDumpPayload> sanitizeDumpPayload;
  public final NumberDirective rdbKeySaveDelay;
  public final NumberDirective keyLoadDelay;
  public final NumberDirective loadingProcessEventsIntervalBytes;

  private final FileSystem files;

  PersistenceSettings(Declarations declare, FileSystem files) {
    this.files = files;
    appendonly = declare.bool("appendonly", true, FIXED_WHILE_LOADING);
    appendfilename =
        declare.text(
            "appendfilename",
            "appendonly.aof",
            text -> fileName("appendfilename", text),
            IMMUTABLE);
    appenddirname =
        declare.text(
            "appenddirname", "appendonlydir", text -> fileName("appenddirname", text), IMMUTABLE);
    appendfsync = declare.choice("appendfsync", AppendFsync.EVERYSEC);
    noAppendfsyncOnRewrite = declare.bool("no-appendfsync-on-rewrite", false);
    autoAofRewritePercentage = declare.integer("auto-aof-rewrite-percentage", 100, 0, INT_MAX);
    autoAofRewriteMinSize = declare.memory("auto-aof-rewrite-min-size", 64 * MEGA, 0, LONG_MAX);
    autoAofRewritePostpone = declare.choice("auto-aof-rewrite-postpone", PostponeRewrite.AUTO);
    aofLoadTruncated = declare.bool("aof-load-truncated", true);
    skipUnsupportedTypes = declare.bool("skip-unsupported-types", false, IMMUTABLE);
    aofWriteBeforeReply = declare.choice("aof-write-before-reply", WriteBeforeReply.AUTO);
    aofUseRdbPreamble = declare.bool("aof-use-rdb-preamble", true);
    aofTimestampEnabled = declare.bool("aof-timestamp-enabled", false);
    aofRewriteIncrementalFsync = declare.bool("aof-rewrite-incremental-fsync", true);
    aofDisableAutoGc = declare.bool("aof-disable-auto-gc", false);
    aofSegmentSize = declare.memory("aof-segment-size", 64 * MEGA, 4096, 1L << 40);
    aofRetentionSize =
        declare.number(
            "aof-retention-size",
            NumberDirective.Form.MEMORY_OR_AUTO,
            NumberDirective.AUTO,
            0,
            LONG_MAX);
    aofRetentionTime = declare.integer("aof-retention-time", 0, 0, INT_MAX);
    aofRetentionGrace = declare.integer("aof-retention-grace", 600, 0, INT_MAX);
    aofScrubRate = declare.memory("aof-scrub-rate", 8 * MEGA, 0, LONG_MAX);
    aofCompression = declare.bool("aof-compression", false);
    aofCompressionRate = declare.memory("aof-compression-rate", 128 * MEGA, 0, LONG_MAX);
    save = declare.value("save", new SavePoint.Format(), SavePoint.DEFAULT, MANY_ARGUMENTS);
    dir =
        declare.text(
            "dir", currentDirectory(), this::existingDirectory, PROTECTED, FIXED_WHILE_LOADING);
    dbfilename =
        declare.text("dbfilename", "dump.rdb", PersistenceSettings::snapshotName, PROTECTED);
    dbfilename.onChange(() -> requireUsableName(dbfilename.text()));
    stopWritesOnBgsaveError = declare.bool("stop-writes-on-bgsave-error", true);
    rdbcompression = declare.bool("rdbcompression", true);
    rdbchecksum = declare.bool("rdbchecksum", true, IMMUTABLE);
    rdbDelSyncFiles = declare.bool("rdb-del-sync-files", false);
    snapshotMaxRate = declare.memory("snapshot-max-rate", 0, 0, LONG_MAX);
    rdbSaveIncrementalFsync = declare.bool("rdb-save-incremental-fsync", true);
    sanitizeDumpPayload = declare.choice("sanitize-dump-payload", SanitizeDumpPayload.NO);
    rdbKeySaveDelay = declare.integer("rdb-key-save-delay", 0, INT_MIN, INT_MAX, HIDDEN);
    keyLoadDelay = declare.integer("key-load-delay", 0, INT_MIN, INT_MAX, HIDDEN);
    loadingProcessEventsIntervalBytes =
        declare.integer("loading-process-events-interval-bytes", 2 * MEGA, 1024, INT_MAX, HIDDEN);
  }

  /** The data directory, against which relative paths are resolved. */
  public Path directory() {
    return files.getPath(dir.value()).toAbsolutePath().normalize();
  }

  /** The directory of the AOF that is loaded at startup. */
  public Path logDirectory() {
    return directory().resolve(appenddirname.value());
  }

  /** The RDB file written by SAVE. */
  public Path rdbFile() {
    return directory().resolve(dbfilename.value());
  }

  private static String fileName(String directive, String text) throws ConfigException {
    if (text.isEmpty()) {
      throw new ConfigException(directive + " can't be empty");
    }
    if (text.indexOf('/') >= 0) {
      String kind = directive.equals("appenddirname") ? "dirname" : "filename";
      throw new ConfigException(directive + " can't be a path, just a " + kind);
    }
    return text;
  }

  private static String snapshotName(String text) throws ConfigException {
    if (text.indexOf('/') >= 0) {
      throw new ConfigException("dbfilename can't be a path, just a filename");
    }
    return text;
  }

  /** With such a name every save would fail, and so would a start without an AOF. */
  private static void requireUsableName(String name) throws ConfigException {
    if (!name.matches("(?!\\.\\.?\\z)[^\\x00]{1,255}")) {
      throw new ConfigException("dbfilename is not a valid file name");
    }
  }

  /**
   * Whether save points, FLUSHALL and a shutdown save the RDB file. Beside an AOF, the default save
   * points only keep an existing file up to date.
   */
  public boolean followsSavePoints(boolean hasDump) {
    boolean areChosen = save.isExplicit() || !save.value().equals(SavePoint.DEFAULT);
    return !save.value().isEmpty() && (!appendonly.value() || areChosen || hasDump);
  }

  private String currentDirectory() {
    return ByteText.of(files.getPath("").toAbsolutePath().toString());
  }

  /** Resolves a relative path against the current {@code dir}, like chdir. */
  private String existingDirectory(String text) throws ConfigException {
    try {
      String path = new String(text.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
      Path resolved = files.getPath(dir.value()).resolve(path).normalize();
      if (!path.isEmpty() && Files.isDirectory(resolved)) {
        return ByteText.of(resolved.toString());
      }
      if (Files.exists(resolved) && !path.isEmpty()) {
        throw new ConfigException("Not a directory");
      }
    } catch (InvalidPathException invalid) {
      throw new ConfigException(FileErrors.cause(invalid));
    }
    throw new ConfigException("No such file or directory");
  }

  /** Whether a write is acknowledged only once it is in the AOF. */
  public boolean writesBeforeReply() {
    return aofWriteBeforeReply.value() != WriteBeforeReply.NO;
  }
}
