package dev.millrace.engine.changes;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
@Tag("server")
class CompressedHistoryTest {
  @Test
  @Tag("long")
  void shouldReadChangesFromCompressedSegments() {
    try (Node node = new Node()) {
      for (int i = 0; i < 80; i++) {
        node.text("SET", "key:" + i, ("value " + i).repeat(1500));
      }
      List<Node.Change> plain = node.read("0", 100);
      assertThat(plain).hasSize(80);

      node.text("CONFIG", "SET", "aof-compression", "yes");
      node.rewrite();
      Node.until(() -> node.info("log_compressed_segments").equals("1"));

      assertThat(node.read("0", 100)).isEqualTo(plain);
      node.restart();
      assertThat(node.read(plain.get(49).id(), 100))
          .map(Node.Change::command)
          .isEqualTo(plain.stream().skip(50).map(Node.Change::command).toList());
    }
  }
}
