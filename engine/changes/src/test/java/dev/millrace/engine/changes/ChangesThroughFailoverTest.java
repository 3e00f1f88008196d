package dev.millrace.engine.changes;

import static dev.millrace.engine.changes.Node.KEY;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.changes.Node.Change;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.RespClient;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests change stream readers and consumer groups across a failover. */
@Timeout(90)
@Tag("server")
class ChangesThroughFailoverTest {
  private final Node master = new Node();
  private final Node replica = new Node();

  @AfterEach
  void stop() {
    replica.close();
    master.close();
  }

  private static List<String> keys(List<Change> changes) {
    return changes.stream().map(change -> change.field("key")).toList();
  }

  /**
   * Makes the servers diverge. Both have the key "shared", only the old master has "lost", and only
   * the new master has "kept1" and "kept2".
   */
  private void diverge() {
    master.text("SET", "shared", 1);
    replica.catchUpWith(master);
    replica.promote();
    master.text("SET", "lost", 1);
    replica.text("SET", "kept1", 1);
    replica.text("SET", "kept2", 1);
  }

  @Test
  void shouldTellAReaderWhereToResumeAfterAFailoverLosesWrites() {
    replica.follow(master);
    diverge();
    List<Change> read = master.read("0", 10);
    String lost = read.getLast().id();
    RespClient blocked = master.server.connect();
    blocked.send("XREAD", "BLOCK", 0, "STREAMS", KEY, lost);

    String error = replica.wire("XREAD", "STREAMS", KEY, lost).strip();

    assertThat(error).startsWith("-ERR").contains("diverged at offset");
    String resume = error.substring(error.lastIndexOf(' ') + 1);
    assertThat(keys(replica.read(resume, 10))).containsExactly("kept1", "kept2");
    assertThat(keys(replica.read(read.getFirst().id(), 10))).containsExactly("kept1", "kept2");
    assertThat(replica.read("0", 1).getFirst().id()).isEqualTo(read.getFirst().id());
    master.follow(replica);
    assertThat(RespClient.render(blocked.read())).containsAnyOf("UNBLOCKED", "history");
  }

  @Test
  void shouldRejectEntryIdsFromAnUnrelatedServerOrBeyondTheStreamEnd() {
    master.text("SET", "a", 1);
    replica.text("SET", "b", 1);

    assertThat(replica.wire("XREAD", "STREAMS", KEY, master.read("0", 1).getFirst().id()))
        .contains("does not know", "resume from ID 0");
    assertThat(master.wire("XREAD", "BLOCK", 0, "STREAMS", KEY, "99999-0"))
        .contains("beyond the end");
    assertThat(master.wire("XGROUP", "CREATE", KEY, "g", 99999)).contains("beyond the end");
  }

  @Test
  void shouldKeepAGroupAndItsPendingEntriesThroughAFailover() {
    replica.follow(master);
    master.text("XGROUP", "CREATE", KEY, "g", "$");
    List.of("acknowledged", "pending", "unread").forEach(key -> master.text("SET", key, 1));
    master.text("XACK", KEY, "g", master.readGroup(">", 2).getFirst().id());
    replica.catchUpWith(master);

    replica.promote();

    assertThat(keys(replica.readGroup("0", 10))).containsExactly("pending");
    assertThat(keys(replica.readGroup(">", 10))).containsExactly("unread");
  }

  @Test
  void aNewReplicaShouldReceiveAConsumerGroupThatHasNoLag() {
    master.text("XGROUP", "CREATE", KEY, "g", "$");
    master.text("SET", "old", 1);
    master.text("XACK", KEY, "g", master.readGroup(">", 1).getFirst().id());
    master.rewrite();
    replica.follow(master);
    Node.until(() -> replica.text("XINFO", "GROUPS", KEY).contains("lag, 0"));

    replica.promote();
    replica.text("SET", "new", 1);

    assertThat(keys(replica.readGroup(">", 10))).containsExactly("new");
  }

  @Test
  void shouldRewindAConsumerGroupToTheDivergencePoint() {
    replica.follow(master);
    master.text("XGROUP", "CREATE", KEY, "g", "$");
    diverge();
    assertThat(keys(master.readGroup(">", 10))).containsExactly("shared", "lost");

    master.follow(replica);
    master.promote();

    assertThat(keys(master.readGroup("0", 10))).doesNotContain("lost");
    assertThat(keys(master.readGroup(">", 10))).endsWith("kept1", "kept2");
  }

  @Test
  void consumerGroupsShouldNotAffectAStockReplica() {
    try (RealRedis stock = RealRedis.start()) {
      stock.client().text("REPLICAOF", "127.0.0.1", master.server.port());
      Node.until(() -> stock.client().text("INFO", "replication").contains("link_status:up"));
      master.text("XGROUP", "CREATE", KEY, "g", "$");
      master.text("SET", "a", 1);
      Node.until(() -> stock.client().text("GET", "a").equals("1"));

      assertThat(stock.client().text("DBSIZE")).isEqualTo("1");
      assertThat(stock.client().text("INFO", "stats")).contains("unexpected_error_replies:0");
    }
  }

  @Test
  void shouldIgnoreConsumerGroupStateSentByAClient() {
    String state = StreamState.MARKER + "2 x EMPTY\n";

    assertThat(master.text("PING", state)).isEqualTo(state);
  }
}
