package dev.millrace.engine.integration.clients;

import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.Exchange;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Peak;
import dev.millrace.engine.testing.SharedConnection;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Tests that Lettuce gets the right replies on a shared connection, during a {@link Peak}. */
@Tag("server")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SharedConnectionTest {
  private static final int WAITS_PER_THREAD = 28;

  @AutoClose
  private final LiveServer master =
      LiveServer.start("--redis-version", "8.8", "--appendonly", "yes");

  @AutoClose private final LiveServer replica = LiveServer.start("--redis-version", "8.8");

  @BeforeEach
  void emptyAndSync() {
    replica.follow(master.port());
    master.client().text("FLUSHALL");
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> master.client().text("WAIT", 1, 100).equals("1"));
  }

  @Test
  void everyReplyOfAMasterShouldBelongToItsRequest() throws InterruptedException {
    check(master, Exchange.waitsOfAMaster(1));
  }

  @Test
  void everyReplyOfAReplicaShouldBelongToItsRequest() throws InterruptedException {
    check(replica, Exchange.waitsOfAReplica());
  }

  private void check(LiveServer server, List<Exchange> waits) throws InterruptedException {
    try (SharedConnection connection = new SharedConnection(server, master);
        Peak _ = new Peak(server, master)) {
      connection.checkRepliesBehind(waits, WAITS_PER_THREAD);
    }
  }
}
