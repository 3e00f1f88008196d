package dev.millrace.tools.check;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;

import dev.millrace.aof.files.FileErrors;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The {@code millrace.conf} that is being written. Each change gets its comment, and is named in
 * the report. Text has one char per byte.
 */
final class ConfigDraft {
  private static final int COLUMNS = 100;

  private enum Change {
    ADDED("added"),
    CHANGED("changed"),
    DROPPED("dropped"),
    REFUSED("to edit");

    final String label;

    Change(String label) {
      this.label = label;
    }
  }

  private final List<String> lines = new ArrayList<>();
  private final Map<Change, Set<String>> changes = new EnumMap<>(Change.class);

  /** Fails before any work is done; {@link #write} is what guarantees it. */
  static void requireNew(Path file) throws IOException {
    if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
      throw exists(file);
    }
  }

  private static IOException exists(Path file) {
    return new IOException(file + " exists, and is not overwritten: give --write another name");
  }

  /** The directive of a line, even of one that cannot be parsed. */
  static String nameOf(String line) {
    return line.strip().replaceFirst("^[\"']", "").split("[^-\\w.]", 2)[0];
  }

  void keep(String line) {
    lines.add(line);
  }

  /** Adds a comment, which no character of the text can end. */
  void comment(String text) {
    StringBuilder line = new StringBuilder("#");
    for (String word : inOneLine(text).split(" ", -1)) {
      if (line.length() > 1 && line.length() + word.length() >= COLUMNS) {
        lines.add(line.toString());
        line = new StringBuilder("#");
      }
      line.append(' ').append(word);
    }
    lines.add(line.toString());
  }

  void add(String line, String why) {
    explain(Change.ADDED, line, why);
    keep(line);
  }

  void drop(String line, String why) {
    explain(Change.DROPPED, line, why);
    commentOut(line);
  }

  void replace(String line, String replacement, String why) {
    explain(Change.CHANGED, line, why);
    commentOut(line);
    keep(replacement);
  }

  /** Keeps a line that stops a start, because a server without it would be less safe. */
  void keepRefused(String line, String error) {
    explain(Change.REFUSED, line, "a start refuses the next line: " + error);
    keep(line);
  }

  /** Replaces a line by the draft of the files that it includes. */
  void inline(String line, ConfigDraft included) {
    explain(Change.CHANGED, line, "the included lines follow, because some of them must change");
    commentOut(line);
    lines.addAll(included.lines);
    included.changes.forEach((change, names) -> namesOf(change).addAll(names));
    comment("End of the included lines.");
  }

  boolean hasChanges() {
    return !changes.isEmpty();
  }

  private void explain(Change change, String line, String why) {
    namesOf(change).add(nameOf(line));
    comment("millrace check, " + change.label + ": " + why + ".");
  }

  private Set<String> namesOf(Change change) {
    return changes.computeIfAbsent(change, _ -> new LinkedHashSet<>());
  }

  private void commentOut(String line) {
    lines.add("# " + inOneLine(line.strip()));
  }

  private static String inOneLine(String text) {
    return text.replaceAll("\\p{Cntrl}", " ");
  }

  /**
   * Creates the file, and reports on it. Only its owner can ever read it, because even a comment
   * may hold a password.
   */
  void write(Path file, Report report) throws IOException {
    try {
      create(file);
    } catch (FileAlreadyExistsException _) {
      throw exists(file);
    } catch (IOException e) {
      throw new IOException("cannot write " + file + ": " + FileErrors.cause(e), e);
    }
    report.add(
        Section.WRITTEN, "file", file + " has the configuration, and only its owner can read it");
    changes.forEach((change, names) -> {
      if (change != Change.REFUSED) {
        report.list(Section.WRITTEN, change.label, "see the comments on", names);
      } else {
        // A file that does not start must not go with exit code 0.
        boolean isNews = report.verdict() == Report.Verdict.COMPATIBLE;
        report.listAll(
            isNews ? Section.UNSUPPORTED : Section.WRITTEN,
            change.label,
            "a start on this machine refuses these lines of the file",
            names);
      }
    });
    report.useConfig(file.toString());
  }

  private void create(Path file) throws IOException {
    String text = String.join("\n", lines) + "\n";
    ByteBuffer left = ByteBuffer.wrap(text.getBytes(StandardCharsets.ISO_8859_1));
    FileChannel out =
        FileChannel.open(
            file,
            Set.of(CREATE_NEW, WRITE),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    try (out) {
      while (left.hasRemaining()) {
        out.write(left);
      }
      out.force(true);
    } catch (IOException e) {
      // A part of the file could start a server without its password.
      Files.deleteIfExists(file);
      throw e;
    }
  }
}
