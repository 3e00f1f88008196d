package dev.millrace.engine.changes;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests recovery from the consumer group journal. */
class GroupsJournalTest {
  private static final byte[] SAVED = StreamArguments.bytes("saved");

  @TempDir Path directory;
  private Path path;

  @BeforeEach
  void writeTwoRecords() throws IOException {
    path = directory.resolve("journal");
    GroupsJournal journal = new GroupsJournal(path);
    journal.restart(StreamArguments.bytes("older"));
    journal.append(List.of(StreamArguments.bytes("superseded")));
    journal.restart(SAVED);
    journal.append(List.of(StreamArguments.bytes("state")));
    journal.append(
        List.of(StreamArguments.bytes("XACK"), new byte[0], StreamArguments.bytes("1-1")));
    journal.close();
  }

  private List<List<String>> read(byte[] saved) throws IOException {
    return new GroupsJournal(path)
        .read(saved).stream()
            .map(words -> words.stream().map(StreamArguments::text).toList())
            .toList();
  }

  @Test
  void savingTheConsumerGroupsShouldDiscardEarlierJournalRecords() throws IOException {
    assertThat(read(SAVED)).containsExactly(List.of("state"), List.of("XACK", "", "1-1"));
  }

  @Test
  void shouldIgnoreAJournalThatDoesNotMatchTheSavedConsumerGroups() throws IOException {
    assertThat(read(StreamArguments.bytes("newer"))).isEmpty();
  }

  @Test
  void shouldStopAtATornOrZeroedRecord() throws IOException {
    byte[] whole = Files.readAllBytes(path);
    int first = 3 * Integer.BYTES + "state".length();
    for (int length = first; length < whole.length; length++) {
      byte[] torn = Arrays.copyOf(whole, length);
      Files.write(path, torn);
      assertThat(read(SAVED)).containsExactly(List.of("state"));
      Files.write(path, Arrays.copyOf(torn, whole.length));
      assertThat(read(SAVED)).containsExactly(List.of("state"));
    }
  }
}
