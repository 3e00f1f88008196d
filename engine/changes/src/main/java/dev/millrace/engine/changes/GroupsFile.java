package dev.millrace.engine.changes;

import dev.millrace.aof.files.WholeFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Persists the consumer groups in two files. The state file holds a full {@link StreamState}, and
 * the {@link GroupsJournal} holds the updates since then.
 *
 * <p>A journal record is a list of byte arrays. It holds a {@link Delivery} or an XACK command.
 * Release 0.9.0 and earlier also wrote records of one array, with a full state.
 *
 * <p>Owned by: the thread {@code changes}.
 */
final class GroupsFile {
  private static final String NAME = "change-stream.groups";

  private static final long JOURNAL_BYTES_MAX = 16 << 20;

  private final Path file;
  private final Path temporary;
  private final GroupsJournal journal;

  /** Whether the files lack a change of the groups. A record would be repeated on a wrong state. */
  private boolean isOutdated;

  /** Uses the file in the given data directory. */
  GroupsFile(Path directory) {
    file = directory.resolve(NAME);
    temporary = directory.resolve("temp-" + NAME);
    journal = new GroupsJournal(directory.resolve(NAME + ".journal"));
  }

  /** Restores the consumer groups from the state file and its journal, if the file exists. */
  void load(ChangeStream stream) throws IOException {
    if (!Files.exists(file)) {
      return;
    }
    byte[] content = Files.readAllBytes(file);
    List<List<byte[]>> updates = new ArrayList<>();
    for (List<byte[]> record : journal.read(content)) {
      if (record.size() == 1) {
        content = record.getFirst();
        updates.clear();
      } else {
        updates.add(record);
      }
    }
    try {
      stream.restore(StreamState.decode(content), updates);
    } catch (IOException e) {
      throw new IOException(file + " cannot be read: " + e.getMessage(), e);
    }
  }

  /** Replaces the file and fsyncs it. */
  void save(StreamState state) throws IOException {
    isOutdated = true;
    byte[] content = state.encode();
    WholeFile.write(file, temporary, content);
    journal.restart(content);
    isOutdated = false;
  }

  /** Notes that the groups were replaced. The next update then saves them whole. */
  void groupsReplaced() {
    isOutdated = true;
  }

  /** Journals an XACK command, so that it survives a process crash. */
  void acknowledged(ChangeStream stream, List<byte[]> command) throws IOException {
    append(stream, command);
  }

  /** Journals what the last read or claim has changed, so that it survives a process crash. */
  void delivered(ChangeStream stream) throws IOException {
    Delivery delivery = stream.latestDelivery();
    try {
      if (delivery != null) {
        append(stream, delivery.encode());
      }
    } catch (IOException e) {
      isOutdated = true;
      throw e;
    }
  }

  private void append(ChangeStream stream, List<byte[]> record) throws IOException {
    if (!isOutdated && journal.bytes() < JOURNAL_BYTES_MAX) {
      journal.append(record);
    } else {
      save(stream.state());
    }
  }

  void close() throws IOException {
    journal.close();
  }
}
