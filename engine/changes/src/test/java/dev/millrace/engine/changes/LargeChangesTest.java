package dev.millrace.engine.changes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.changes.Node.Change;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests reading the change stream when changes exceed the reply size limit, and after AOF segments
 * are deleted.
 */
@Timeout(90)
@Tag("server")
@Tag("long")
class LargeChangesTest {
  private static final String LARGE = "x".repeat((int) Layout.BYTES_MAX + (1 << 20));

  @Test
  void shouldNotSkipTheEntryThatFollowsAVeryLargeEntry() {
    try (Node node = new Node()) {
      node.text("SET", "large", LARGE);
      node.text("SET", "larger", LARGE + "x");
      node.text("SET", "small", 1);
      Change first = node.read("0", 1).getFirst();
      Change second = node.read(first.id(), 1).getFirst();
      for (int i = 0; i < 4; i++) {
        assertThat(node.read(second.id(), 10))
            .extracting(Change::command)
            .containsExactly(List.of("SET", "small", "1"));
        assertThat(node.text("XRANGE", Node.KEY, "(" + second.id(), "+")).contains("small");
        assertThat(node.read(first.id(), 1))
            .extracting(change -> change.field("key"))
            .containsExactly("larger");
      }
    }
  }

  @Test
  void shouldNotReturnEntriesFromADeletedAofSegment() {
    try (Node node = new Node()) {
      node.text("SET", "pruned", 1);
      node.awaitVisible();
      assertThat(node.text("XRANGE", Node.KEY, "-", "+", "COUNT", 1)).contains("pruned");
      node.prune();
      assertThat(node.text("XRANGE", Node.KEY, "-", "+", "COUNT", 1)).isEqualTo("[]");
    }
  }
}
