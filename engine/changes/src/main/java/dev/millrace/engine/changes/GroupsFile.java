package dev.millrace.engine.changes;

import dev.millrace.aof.files.WholeFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Persists the consumer groups: a file with the {@link StreamState}, plus a {@link GroupsJournal}
 * of later updates. A journal record is either an XACK command, or a complete state as its only
 * argument.
 *
 * <p>Owned by: the thread {@code changes}.
 */
final class GroupsFile {
  private static final String NAME = "change-stream.groups";

  /**
   * Deliveries are journaled only up to this many pending entries, because each record contains the
   * whole pending list.
   */
  private static final long JOURNALED_PENDING_MAX = 5_000;

  private static final long JOURNAL_BYTES_MAX = 16 << 20;

  private final Path file;
  private final Path fresh;
  private final GroupsJournal journal;

  /**
   * Whether a delivery has not been persisted yet. An XACK for that delivery would have no effect
   * on replay.
   */
  private boolean lacksDeliveries;

  /** Uses the file in the given data directory. */
  GroupsFile(Path directory) {
    file = directory.resolve(NAME);
    fresh = directory.resolve("temp-" + NAME);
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
    WholeFile.write(file, fresh, content);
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
   * Journals the state after entries were delivered or claimed, so that it survives a process
   * crash. Skipped if too many entries are pending.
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
