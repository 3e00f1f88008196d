package dev.millrace.engine.changes;

import dev.millrace.aof.files.WholeFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * The file that persists the {@link StreamState}, and its {@link GroupsJournal}. A journal record
 * is either a whole state, as a single argument, or an XACK command.
 *
 * <p>Owned by: the thread {@code changes}.
 */
final class GroupsFile {
  private static final String NAME = "change-stream.groups";

  /** Journaling a delivery takes time in proportion to the entries that are pending. */
  private static final long JOURNALED_PENDING_MAX = 5_000;

  private static final long JOURNAL_BYTES_MAX = 16 << 20;

  private final Path file;
  private final Path fresh;
  private final GroupsJournal journal;

  /** Whether a delivery is in neither file, so that replaying its XACK would do nothing. */
  private boolean lacksDeliveries;

  /** Uses the file in the given data directory. */
  GroupsFile(Path directory) {
    file = directory.resolve(NAME);
    fresh = directory.resolve("temp-" + NAME);
    journal = new GroupsJournal(directory.resolve(NAME + ".journal"));
  }

  /** Restores a stream from the file, if there is one. */
  void load(ChangeStream stream) throws IOException {
    if (!Files.exists(file)) {
      return;
    }
    byte[] content = Files.readAllBytes(file);
    List<List<byte[]>> acknowledgements = new ArrayList<>();
    for (List<byte[]> record : journal.read(content)) {
      if (record.size() == 1) {
        content = record.getFirst();
        acknowledgements.clear();
      } else {
        acknowledgements.add(record);
      }
    }
    try {
      stream.restore(StreamState.decode(content));
      for (List<byte[]> command : acknowledgements) {
        stream.replay(command);
      }
    } catch (IOException e) {
      throw new IOException(file + " cannot be read: " + e.getMessage(), e);
    }
  }

  /** Replaces the file and fsyncs it. */
  void save(StreamState state) throws IOException {
    byte[] content = state.encode();
    WholeFile.write(file, fresh, content);
    journal.restart(content);
    lacksDeliveries = false;
  }

  /** Makes an XACK command survive a crash of the process. */
  void acknowledged(ChangeStream stream, List<byte[]> command) throws IOException {
    if (lacksDeliveries) {
      delivered(stream);
    }
    append(stream, command);
  }

  /** Makes a delivery or claim survive a process crash, unless too many entries are pending. */
  void delivered(ChangeStream stream) throws IOException {
    lacksDeliveries = true;
    if (stream.pendingCount() <= JOURNALED_PENDING_MAX) {
      append(stream, List.of(stream.state().encode()));
      lacksDeliveries = false;
    }
  }

  private void append(ChangeStream stream, List<byte[]> record) throws IOException {
    if (journal.bytes() < JOURNAL_BYTES_MAX) {
      journal.append(record);
    } else {
      save(stream.state());
    }
  }

  void close() throws IOException {
    journal.close();
  }
}
