package dev.millrace.engine.changes;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.RespClient;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests that consumer group state survives when the server is killed right after replying. */
@Timeout(120)
@Tag("server")
class GroupsAfterCrashTest {
  private static final String KEY = "changes";
  private static final int CHANGES = 6000;

  @Test
  void pendingEntriesShouldSurviveACrash() {
    try (LiveServer server =
        LiveServer.start("--change-stream-key", KEY, "--appendfsync", "always")) {
      RespClient client = server.client();
      client.text("XGROUP", "CREATE", KEY, "g", 0);
      client.text("EVAL", "for i = 1, ARGV[1] do redis.call('SET', 'k', i) end", 0, CHANGES);

      List<String> ids = read(client, CHANGES - 10);
      assertThat(afterKill(server)).startsWith("[" + ids.size() + ",");
      client = server.client();
      List<Object> ack = new ArrayList<>(List.of("XACK", KEY, "g"));
      ack.addAll(ids.subList(3, ids.size()));
      client.text(ack.toArray());
      assertThat(afterKill(server)).startsWith("[3,");

      client = server.client();
      assertThat(read(client, 2)).hasSize(2).doesNotContainAnyElementsOf(ids);
      client.text("XCLAIM", KEY, "g", "other", 0, ids.get(0));
      client.text("XACK", KEY, "g", ids.get(1));
      client.text("XACK", KEY, "g", ids.get(2).split("-", -1)[0]);
      assertThat(afterKill(server)).startsWith("[3,").contains("other");
    }
  }

  @Test
  void aReadShouldJournalOnlyWhatItHasDelivered() {
    try (LiveServer server =
        LiveServer.start("--change-stream-key", KEY, "--appendfsync", "always")) {
      RespClient client = server.client();
      client.text("XGROUP", "CREATE", KEY, "g", 0);
      client.text("EVAL", "for i = 1, ARGV[1] do redis.call('SET', 'k', i) end", 0, CHANGES);
      assertThat(read(client, 4000)).hasSize(4000);
      Path journal = server.directory().resolve("change-stream.groups.journal");

      // A save, which happens once a second, deletes the journal.
      List<Long> sizes = new ArrayList<>();
      for (int i = 0; i < 5; i++) {
        client.text("XGROUP", "CREATECONSUMER", KEY, "g", "saves" + i);
        assertThat(read(client, 10)).hasSize(10);
        sizes.add(journal.toFile().length());
      }

      assertThat(Collections.max(sizes)).isBetween(1L, 1000L);
    }
  }

  @Test
  @Tag("long")
  void shouldRetainUnreadChangesDuringASlowStartup() {
    try (Node node = new Node()) {
      node.text("XGROUP", "CREATE", KEY, "g", 0);
      for (int i = 0; i < 20; i++) {
        node.text("SET", "k" + i, i);
      }
      node.rewrite();
      node.server.stop();
      // The server deletes old AOF segments once a second. Slow down loading so that this cleanup
      // runs during startup. It must keep the changes that the consumer group has not read.
      node.server.restart("--aof-retention-size", "0", "--key-load-delay", "150000");
      assertThat(node.readGroup(">", 100)).hasSize(20);
    }
  }

  /**
   * Kills and restarts the server. Asserts that the XPENDING reply is the same as before, and
   * returns that reply.
   */
  private static String afterKill(LiveServer server) {
    String before = server.client().text("XPENDING", KEY, "g");
    server.kill();
    server.restart();
    assertThat(server.client().text("XPENDING", KEY, "g")).isEqualTo(before);
    return before;
  }

  private static List<String> read(RespClient client, int count) {
    List<String> ids = new ArrayList<>();
    while (ids.size() < count) {
      Object reply =
          client.call(
              "XREADGROUP",
              "GROUP",
              "g",
              "c",
              "COUNT",
              count - ids.size(),
              "BLOCK",
              0,
              "STREAMS",
              KEY,
              ">");
      List<?> stream = (List<?>) ((List<?>) Objects.requireNonNull(reply)).getFirst();
      for (Object entry : (List<?>) stream.get(1)) {
        ids.add(RespClient.render(((List<?>) entry).getFirst()));
      }
    }
    return ids;
  }
}
