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

import dev.millrace.aof.files.FileTrouble;
import dev.millrace.engine.keyspace.JsonDialect;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;

/** Directives about the log, its segments, and snapshots. */
public final class PersistenceSettings {
  /** When the log is forced to disk. */
  public enum AppendFsync {
    EVERYSEC,
    ALWAYS,
    NO
  }

  /** How far a snapshot's or RESTORE's payload is looked at before it is trusted. */
  public enum SanitizeDumpPayload {
    NO,
    YES,
    CLIENTS
  }

  /** Ours: on by default, for the log is what this server is about. */
  public final BooleanDirective appendonly;

  public final TextDirective appendfilename;
  public final TextDirective appenddirname;
  public final ChoiceDirective<AppendFsync> appendfsync;
  public final BooleanDirective noAppendfsyncOnRewrite;
  public final NumberDirective autoAofRewritePercentage;
  public final NumberDirective autoAofRewriteMinSize;
  public final BooleanDirective aofLoadTruncated;
  public final BooleanDirective skipUnsupportedTypes;
  public final ChoiceDirective<JsonDialect> jsonSourceDialect;
  public final BooleanDirective aofWriteBeforeReply;

  /** Accepted and kept; a base is always an RDB file here. */
  public final BooleanDirective aofUseRdbPreamble;

  /** Accepted and kept; times are in the ledger beside the log, never inside it (law L1). */
  public final BooleanDirective aofTimestampEnabled;

  public final BooleanDirective aofRewriteIncrementalFsync;
  public final BooleanDirective aofDisableAutoGc;

  /** Ours: a segment is closed and the next begun when it has this many bytes. */
  public final NumberDirective aofSegmentSize;

  /**
   * Ours: segments no longer needed for recovery are kept for replicas up to this many bytes in
   * all; 0 keeps none, and {@link NumberDirective#AUTO} follows the size of the base.
   */
  public final NumberDirective aofRetentionSize;

  /**
   * Ours: segments no longer needed for recovery are deleted when they are older than so many
   * seconds; 0 means never by age.
   */
  public final NumberDirective aofRetentionTime;

  /** Ours: seconds for which the position of a disconnected replica is kept beyond those limits. */
  public final NumberDirective aofRetentionGrace;

  /** Ours: bytes per second that the background check of the AOF reads; 0 reads nothing. */
  public final NumberDirective aofScrubRate;

  /** Ours: whether segments that a restart does not need are compressed. */
  public final BooleanDirective aofCompression;

  /** Ours: plain bytes per second that are compressed; 0 means no limit. */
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
   * Ours: how many bytes per second a snapshot may write, so that clients beside it keep processor
   * and disk; 0 for as fast as the disk takes it.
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
    aofLoadTruncated = declare.bool("aof-load-truncated", true);
    skipUnsupportedTypes = declare.bool("skip-unsupported-types", false, IMMUTABLE);
    jsonSourceDialect = declare.choice("json-source-dialect", JsonDialect.UNKNOWN);
    aofWriteBeforeReply = declare.bool("aof-write-before-reply", false);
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

  /** Where everything is kept that is not named by a path of its own. */
  public Path directory() {
    return files.getPath(dir.value()).toAbsolutePath().normalize();
  }

  /** Where the log is kept that a restart reads. */
  public Path logDirectory() {
    return directory().resolve(appenddirname.value());
  }

  /** What SAVE writes. */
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

  private String currentDirectory() {
    return latin(files.getPath("").toAbsolutePath().toString());
  }

  /** A relative path is taken from the present one, as chdir would. */
  private String existingDirectory(String text) throws ConfigException {
    try {
      String path = new String(text.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
      Path resolved = files.getPath(dir.value()).resolve(path).normalize();
      if (!path.isEmpty() && Files.isDirectory(resolved)) {
        return latin(resolved.toString());
      }
      if (Files.exists(resolved) && !path.isEmpty()) {
        throw new ConfigException("Not a directory");
      }
    } catch (InvalidPathException impossible) {
      throw new ConfigException(FileTrouble.cause(impossible));
    }
    throw new ConfigException("No such file or directory");
  }

  private static String latin(String text) {
    return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
  }
}
