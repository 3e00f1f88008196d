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
 * <p>A journal record is a list of byte arrays. It holds either a new full state (one array) or an
 * XACK command (several arrays).
 *
 * <p>Owned by: the thread {@code changes}.
 */
final class GroupsFile {
  private static final String NAME = "change-stream.groups";

  /**
   * Each delivery to a consumer writes the whole pending list to the journal. Above this many
   * pending entries, that write is skipped as too large.
   */
  private static final long JOURNALED_PENDING_MAX = 5_000;

  private static final long JOURNAL_BYTES_MAX = 16 << 20;

  private final Path file;
  private final Path temporary;
  private final GroupsJournal journal;

  /**
   * Whether entries were delivered to consumers but are not yet saved as pending. They must be
   * saved before an XACK is journaled. After a restart, the replayed XACK would otherwise find
   * nothing to acknowledge.
   */
  private boolean lacksDeliveries;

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
    WholeFile.write(file, temporary, content);
    journal.restart(content);
    lacksDeliveries = false;
  }

  /** Journals an XACK command, so that it survives a process crash. */
  void acknowledged(ChangeStream stream, List<byte[]> command) throws IOException {
    if (lacksDeliveries) {
      delivered(stream);
    }
    append(stream, command);
  }

  /**
   * Writes the state of the consumer groups to the journal, so that it survives a process crash.
   * Called after entries were delivered or claimed. Writes nothing if more than {@link
   * #JOURNALED_PENDING_MAX} entries are pending.
   */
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
