package dev.millrace.engine.changes;

import dev.millrace.aof.WholeFile;
import dev.millrace.backlog.ReplicationId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The groups on disk, so that they outlive the server: a line with the replication ID that their
 * offsets are of, then what DUMP tells of their stream.
 *
 * <p>Owned by: the thread {@code changes}.
 */
final class GroupsFile {
  private static final String NAME = "change-stream.groups";
  private static final String HEADER = "millrace-change-stream 1 ";

  private final Path file;
  private final Path fresh;

  /** That of a server whose data is in this directory. */
  GroupsFile(Path directory) {
    file = directory.resolve(NAME);
    fresh = directory.resolve("temp-" + NAME);
  }

  /**
   * Has the stream take up the groups that were saved, if there are any.
   *
   * @return the replication ID that their offsets are of; null without any
   */
  @Nullable String load(ChangeStream stream) throws IOException {
    if (!Files.exists(file)) {
      return null;
    }
    byte[] content = Files.readAllBytes(file);
    int lineEnd = Words.text(content).indexOf('\n');
    String line = lineEnd < 0 ? "" : Words.text(Arrays.copyOf(content, lineEnd));
    if (!line.startsWith(HEADER)) {
      throw new IOException(
          file + " is not a consumer group file in a format this version supports");
    }
    String problem = stream.restore(Arrays.copyOfRange(content, lineEnd + 1, content.length));
    if (!problem.isEmpty()) {
      throw new IOException(file + " cannot be read: " + problem);
    }
    return line.substring(HEADER.length());
  }

  /** Saves them. */
  void save(ChangeStream stream, ReplicationId id) throws IOException {
    byte[] line = Words.bytes(HEADER + id + "\n");
    byte[] dump = stream.dump();
    byte[] content = Arrays.copyOf(line, line.length + dump.length);
    System.arraycopy(dump, 0, content, line.length, dump.length);
    WholeFile.write(file, fresh, content);
  }
}
