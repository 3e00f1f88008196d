package dev.millrace.engine.persistence.rdb;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.files.FileSegmentStore;
import dev.millrace.aof.files.WholeFile;
import dev.millrace.aof.ledger.LedgerFiles;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.config.PersistenceSettings;
import dev.millrace.engine.persistence.files.LogDirectories;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The AOF's file {@code ledger/dump}, which names the RDB file that was last saved or loaded while
 * that AOF was in use, and a foreign one that has taken its place. A line holds a fingerprint, a
 * replication ID, an offset and the file's name.
 *
 * <pre>
 * 1. write and fsync the new and the former dumps  crash: the note names whichever is in place
 * 2. the save renames its file
 * 3. cut off the former dumps                      crash: the next start does it
 * </pre>
 *
 * <p>A note that cannot be written is deleted, so it never lacks the latest dump. A server that
 * does not use the AOF notes nothing, because its dump may have writes that the AOF lacks.
 *
 * <p>Guarded by: the lock of {@link ForeignDumps}.
 */
public final class DumpNote {
  private static final Logger LOG = LoggerFactory.getLogger(DumpNote.class);
  private static final String FOREIGN = "foreign:";
  private static final Pattern LINE =
      Pattern.compile("(" + FOREIGN + ")?(\\S+) (\\S+) (\\d{1,18}) (.+)");

  private final PersistenceSettings settings;
  private final LogDirectories directories;
  private final BooleanSupplier isAofLeft;
  private boolean hasFailed;

  DumpNote(PersistenceSettings settings, LogDirectories directories, BooleanSupplier isAofLeft) {
    this.settings = settings;
    this.directories = directories;
    this.isAofLeft = isAofLeft;
  }

  /** The server's own dumps that are noted under the name of {@code file}, the newest first. */
  List<DumpIdentity> read(Path file) {
    return read(settings.logDirectory(), file);
  }

  /** As {@link #read(Path)}, for the AOF in any directory. */
  public static List<DumpIdentity> read(Path logDirectory, Path file) {
    return lines(logDirectory, file)
        .filter(words -> words.group(1) == null)
        .map(DumpNote::identity)
        .toList();
  }

  /** As {@link #read(Path, Path)}, and also a foreign dump. */
  public static List<DumpIdentity> readAll(Path logDirectory, Path file) {
    return lines(logDirectory, file).map(DumpNote::identity).toList();
  }

  private static Stream<Matcher> lines(Path logDirectory, Path file) {
    String name = String.valueOf(file.getFileName());
    return text(pathIn(logDirectory))
        .lines()
        .map(LINE::matcher)
        .filter(words -> words.matches() && words.group(5).equals(name));
  }

  private static DumpIdentity identity(Matcher words) {
    return new DumpIdentity(
        words.group(2), ReplicationId.tryParse(words.group(3)), Long.parseLong(words.group(4)));
  }

  /** Whether the last write has succeeded, and its file is still there. */
  boolean isInPlace() {
    return !hasFailed && Files.exists(path());
  }

  /** Whether an earlier release has noted this dump, as it does for one without a history. */
  boolean isInOldNote(DumpIdentity dump) {
    return text(oldNote()).strip().equals(dump.fingerprint());
  }

  /** Notes the latest dump, and {@code present} if that is another one. */
  void write(Path file, DumpIdentity latest, DumpIdentity present) {
    write(lines(file, latest, present));
  }

  /** Call before a save renames its file. */
  void announce(Path file, DumpIdentity next, DumpIdentity former, DumpIdentity present) {
    write(line(file, next) + lines(file, former, present));
  }

  private static String lines(Path file, DumpIdentity own, DumpIdentity present) {
    boolean isForeign = !present.equals(own) && !present.equals(DumpIdentity.NONE);
    return line(file, own) + (isForeign ? FOREIGN + line(file, present) : "");
  }

  /** Call after a save has renamed its file. */
  void confirm(Path file, DumpIdentity latest) {
    if (isKept() && Files.exists(path())) {
      try (FileChannel note = FileChannel.open(path(), StandardOpenOption.WRITE)) {
        note.truncate(line(file, latest).getBytes(StandardCharsets.UTF_8).length);
        note.force(true);
      } catch (IOException e) {
        LOG.warn("Cannot update {}: {}", path(), FileErrors.of(e));
      }
    }
  }

  private void write(String lines) {
    Path note = path();
    if (!isKept()) {
      return;
    }
    Path temporary = note.resolveSibling(note.getFileName() + ".tmp");
    try {
      if (!lines.equals(text(note))) {
        Files.createDirectories(WholeFile.directoryOf(note));
        WholeFile.write(note, temporary, lines.getBytes(StandardCharsets.UTF_8));
        delete(oldNote());
      }
      hasFailed = false;
    } catch (IOException e) {
      if (!hasFailed) {
        LOG.warn(
            "Cannot write {}, so the next start may not notice an earlier dump that was put back:"
                + " {}",
            note,
            FileErrors.of(e));
      }
      hasFailed = true;
      delete(note);
      delete(temporary);
    }
  }

  /** An AOF stays in use after CONFIG SET appendonly no, so the directive does not tell. */
  private boolean isKept() {
    Path log = settings.logDirectory();
    return directories.isLocked(log) && !isAofLeft.getAsBoolean() && Files.isDirectory(log);
  }

  private static void delete(Path file) {
    try {
      if (Files.deleteIfExists(file)) {
        FileSegmentStore.syncDirectory(WholeFile.directoryOf(file));
      }
    } catch (IOException e) {
      LOG.debug("Cannot delete {}: {}", file, FileErrors.of(e));
    }
  }

  private static String text(Path note) {
    try {
      return new String(WholeFile.readIfExists(note), StandardCharsets.UTF_8);
    } catch (IOException e) {
      LOG.debug("Cannot read {}: {}", note, FileErrors.of(e));
      return "";
    }
  }

  private static String line(Path file, DumpIdentity dump) {
    ReplicationId id = dump.id();
    return String.join(
        " ",
        dump.fingerprint(),
        id == null ? "-" : id.toString(),
        Long.toString(dump.offset()),
        file.getFileName() + "\n");
  }

  private Path path() {
    return pathIn(settings.logDirectory());
  }

  public static Path pathIn(Path logDirectory) {
    return logDirectory.resolve(LedgerFiles.DIRECTORY).resolve("dump");
  }

  private Path oldNote() {
    Path log = settings.logDirectory();
    return log.resolveSibling(log.getFileName() + ".dump");
  }
}
