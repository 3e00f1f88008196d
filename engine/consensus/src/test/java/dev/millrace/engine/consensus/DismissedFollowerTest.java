package dev.millrace.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.consensus.LibraryClients.Discovery;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

@Timeout(300)
@Tag("server")
@Tag("long")
class DismissedFollowerTest {
  private static final Duration LIMIT = Duration.ofSeconds(5);
  private static final Duration SETUP = Duration.ofSeconds(60);

  private final int voterPort = ServerProcess.freePort();
  private final List<LiveServer> nodes = new ArrayList<>();

  @AfterEach
  void stop() {
    nodes.forEach(LiveServer::close);
  }

  @ParameterizedTest
  @EnumSource
  void clientLibrariesShouldReadAgainSoonAfterADismissal(
      Discovery discovery, @TempDir Path directory) throws Exception {
    try (VoterProcess _ =
            new VoterProcess(
                voterPort, VoterProcess.address(voterPort), "--consensus-follower-reads", "yes");
        LibraryClients readers = new LibraryClients(directory)) {
      LiveServer leader = addNode(discovery);
      if (discovery == Discovery.CLUSTER) {
        leader.client().text("CLUSTER", "ADDSLOTSRANGE", 0, 16383);
      }
      awaitReply(leader, "OK", "SET", "k", "v");
      // The readers start while there is one follower, so that they all choose it.
      LiveServer follower = addNode(discovery);
      if (discovery == Discovery.CLUSTER) {
        awaitReply(leader, ":" + follower.port(), "CLUSTER", "SLOTS");
      }
      readers.readOnFollowers(
          discovery == Discovery.CLUSTER ? leader.port() : voterPort, discovery);
      long started = System.nanoTime();
      await().atMost(SETUP).untilAsserted(() -> assertThat(readers.stuckSince(started)).isEmpty());
      awaitReply(follower, "cmdstat_get:", "INFO", "commandstats");
      LiveServer _ = addNode(discovery);

      Files.createFile(readers.idleMarker());
      follower.connect().text("CLIENT", "PAUSE", 300_000, "WRITE");
      awaitReply(leader, "consensus_members:2", "INFO", "consensus");
      long dismissed = System.nanoTime();
      awaitReply(follower, "consensus_members:2", "INFO", "consensus");
      Files.delete(readers.idleMarker());

      long deadline = dismissed + LIMIT.toNanos();
      TimeUnit.NANOSECONDS.sleep(deadline - System.nanoTime());
      assertThat(readers.stuckSince(dismissed)).isEmpty();
      Thread.sleep(LIMIT);
      assertThat(readers.failedSince(deadline)).isEmpty();
      assertThat(readers.stuckSince(deadline)).isEmpty();
    }
  }

  private LiveServer addNode(Discovery discovery) {
    List<String> options = new ArrayList<>(List.of("--consensus-follower-reads", "yes"));
    options.addAll(List.of("--consensus-voters", VoterProcess.address(voterPort)));
    options.addAll(List.of("--consensus-timeout", "3000"));
    if (discovery == Discovery.CLUSTER) {
      options.addAll(
          List.of("--cluster-enabled", "yes", "--cluster-port", "" + ServerProcess.freePort()));
    }
    nodes.add(LiveServer.start(options.toArray(String[]::new)));
    awaitReply(nodes.getLast(), "consensus_in_sync:1", "INFO", "consensus");
    return nodes.getLast();
  }

  private static void awaitReply(LiveServer node, String part, Object... command) {
    await()
        .atMost(SETUP)
        .ignoreExceptions()
        .untilAsserted(() -> {
          try (RespClient client = RespClient.connect(node.port())) {
            assertThat(client.wire(command)).contains(part);
          }
        });
  }
}
