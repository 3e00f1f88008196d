package dev.millrace.engine.persistence;

import dev.millrace.aof.files.FileErrors;
import dev.millrace.aof.files.WholeFile;
import dev.millrace.aof.ledger.LedgerFiles;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.config.PersistenceSettings;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The AOF's file {@code ledger/dump}, which names the RDB file that was last saved or loaded while
 * that AOF was in use. A line holds a fingerprint, a replication ID, an offset and the file's name.
 *
 * <pre>
 * 1. write and fsync the new and the former dump   crash: the note names whichever is in place
 * 2. the save renames its file
 * 3. cut off the former dump                       crash: the next start does it
 * </pre>
 *
 * <p>A note that cannot be written is deleted, so it never lacks the latest dump. A server that
 * does not use the AOF notes nothing, because its dump may have writes that the AOF lacks.
 *
 * <p>Owned by: the owner of {@link ForeignDumps}.
 */
public record DumpNote(
    PersistenceSettings settings, LogDirectories directories, BooleanSupplier isAofLeft) {
  private static final Logger LOG = LoggerFactory.getLogger(DumpNote.class);
  private static final Pattern LINE = Pattern.compile("(\\S+) (\\S+) (\\d{1,18}) (.+)");

  /** The dumps that are noted under the name of {@code file}, the newest first. */
  List<DumpIdentity> read(Path file) {
    return read(settings.logDirectory(), file);
  }

  /** As {@link #read(Path)}, for the AOF in any directory. */
  public static List<DumpIdentity> read(Path logDirectory, Path file) {
    List<DumpIdentity> noted = new ArrayList<>();
    for (String line : text(pathIn(logDirectory)).lines().toList()) {
      Matcher words = LINE.matcher(line);
      if (words.matches() && words.group(4).equals(String.valueOf(file.getFileName()))) {
        noted.add(
            new DumpIdentity(
                words.group(1),
                ReplicationId.tryParse(words.group(2)),
                Long.parseLong(words.group(3))));
      }
    }
    return noted;
  }

  /** Whether an earlier release has noted this dump, as it does for one without a history. */
  boolean isInOldNote(DumpIdentity dump) {
    return text(oldNote()).strip().equals(dump.fingerprint());
  }

  void write(Path file, DumpIdentity latest) {
    write(line(file, latest));
  }

  /** Call before a save renames its file. */
  void announce(Path file, DumpIdentity next, DumpIdentity former) {
    write(line(file, next) + line(file, former));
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
    if (!isKept() || lines.equals(text(path()))) {
      return;
    }
    Path temporary = note.resolveSibling(note.getFileName() + ".tmp");
    try {
      Files.createDirectories(WholeFile.directoryOf(note));
      WholeFile.write(note, temporary, lines.getBytes(StandardCharsets.UTF_8));
      delete(oldNote());
    } catch (IOException e) {
      LOG.warn(
          "Cannot write {}, so the next start may not notice an earlier dump that was put back: {}",
          note,
          FileErrors.of(e));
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
      Files.deleteIfExists(file);
    } catch (IOException e) {
      LOG.warn("Cannot delete {}: {}", file, FileErrors.of(e));
    }
  }

  private static String text(Path note) {
    try {
      return new String(WholeFile.readIfExists(note), StandardCharsets.UTF_8);
    } catch (IOException e) {
      LOG.warn("Cannot read {}: {}", note, FileErrors.of(e));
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

  static Path pathIn(Path logDirectory) {
    return logDirectory.resolve(LedgerFiles.DIRECTORY).resolve("dump");
  }

  private Path oldNote() {
    Path log = settings.logDirectory();
    return log.resolveSibling(log.getFileName() + ".dump");
  }
}
