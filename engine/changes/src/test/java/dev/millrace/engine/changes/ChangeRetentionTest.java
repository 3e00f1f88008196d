package dev.millrace.engine.changes;

import static dev.millrace.engine.changes.Node.KEY;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.changes.Node.Change;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Reads the changes that docs/reference/changes.md promises, once the AOF keeps nothing for
 * replicas.
 */
@Timeout(120)
@Tag("server")
class ChangeRetentionTest {
  private static final int SEGMENT_BYTES = 4096;

  private final Node node = new Node();

  @BeforeEach
  void start() {
    node.text("CONFIG", "SET", "aof-segment-size", SEGMENT_BYTES);
  }

  @AfterEach
  void stop() {
    node.close();
  }

  @Test
  void theSlowestGroupShouldKeepItsPendingAndUnreadChanges() {
    node.text("XGROUP", "CREATE", KEY, "g", "$");
    write(0, 12);
    node.text("XGROUP", "CREATE", KEY, "ahead", "$");
    List<Change> delivered = node.readGroup(">", 8);
    delivered.subList(0, 4).forEach(change -> node.text("XACK", KEY, "g", change.id()));

    pruneBeyond(delivered.get(1).offset());

    assertWrites(node.readGroup("0", 100), 4, 8);
    assertWrites(node.readGroup(">", 100), 8, 12);
  }

  @Test
  void aGroupShouldLoseOnlyTheChangesBeyondTheLimit() {
    node.text("XGROUP", "CREATE", KEY, "g", "$");
    write(0, 12);
    List<Change> all = node.read("0", 100);
    node.text("CONFIG", "SET", "change-stream-retention", node.offset() - all.get(4).offset());

    pruneBeyond(all.get(1).offset());

    assertThat(node.wire("XREADGROUP", "GROUP", "g", "c", "STREAMS", KEY, ">")).startsWith("-ERR");
    node.text("XGROUP", "SETID", KEY, "g", all.get(4).id());
    assertWrites(node.readGroup(">", 100), 5, 12);
  }

  @Test
  void aReaderOfTheSnapshotShouldKeepTheChangesAfterIt() {
    write(0, 1);
    node.prune();
    node.text("CONFIG", "SET", "aof-retention-size", "1gb");
    write(1, 2);
    long base = node.offset();
    node.rewrite();
    Change begun = node.read("0", 1).getFirst();
    write(2, 8);

    pruneBeyond(base);

    assertWrites(
        readOn(begun).stream().filter(change -> change.field("snapshot").isEmpty()).toList(), 2, 8);
  }

  private List<Change> readOn(Change last) {
    List<Change> next = node.read(last.id(), 100);
    if (!next.isEmpty()) {
      next.addAll(readOn(next.getLast()));
    }
    return next;
  }

  /** Each write fills a segment. */
  private void write(int from, int to) {
    for (int key = from; key < to; key++) {
      node.text("SET", key, "v".repeat(SEGMENT_BYTES));
    }
    node.awaitVisible();
  }

  private void pruneBeyond(long offset) {
    node.rewrite();
    node.text("CONFIG", "SET", "aof-retention-size", 0);
    Node.until(() -> Long.parseLong(node.info("log_first_byte_offset")) > offset);
    // Retention deletes one file at a time, so give it the chance to go too far.
    node.rewrite();
  }

  private static void assertWrites(List<Change> changes, int from, int to) {
    assertThat(changes)
        .map(change -> Integer.valueOf(change.field("key")))
        .isEqualTo(IntStream.range(from, to).boxed().toList());
  }
}
