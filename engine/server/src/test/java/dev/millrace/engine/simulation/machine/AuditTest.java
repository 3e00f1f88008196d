package dev.millrace.engine.simulation.machine;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.millrace.engine.persistence.stream.StreamStore;
import dev.millrace.engine.server.Insight;
import java.nio.channels.FileChannel;
import org.junit.jupiter.api.Test;

/** The audit reads a server's private state, and must notice when it no longer sees anything. */
class AuditTest {

  @Test
  void aWorldShouldEndByNamingAllThatAServerHasNotGivenBack() {
    assertThatThrownBy(() -> World.run(1, _ -> takeOneOfEach(SimulatedServer.start())))
        .hasMessageContainingAll(
            "holds: 1",
            "references to blocks: 1",
            "a pin at offset 0",
            "the open file /data/appendonlydir/appendonly.aof.manifest");
  }

  private static void takeOneOfEach(SimulatedServer server) throws Exception {
    server.client().text("SET", "k", "v");
    Node node = server.host.node().orElseThrow();
    StreamStore store = new Insight(node.server().orElseThrow()).storage().store();
    var _ = store.backlog().hold(0);
    var _ = store.backlog().openReader(0);
    var _ = store.aof().require().pin(0);
    var _ = FileChannel.open(node.files.getPath("/data/appendonlydir/appendonly.aof.manifest"));
  }

  @Test
  void aTimeoutShouldFailTheWorldIfTheLinkHasJustMovedBytes() {
    World.Scenario claimsATimeout =
        world -> {
          SimulatedServer master = SimulatedServer.start();
          SimulatedServer.start(master.replicaOf()).awaitLink();
          Node node = master.host.node().orElseThrow();
          SimulatedSocket link =
              node.network.openSockets().stream()
                  .filter(socket -> socket.remoteHost() != world.clients())
                  .findFirst()
                  .orElseThrow();
          String peer = link.remoteHost().address() + ":" + link.remote().getPort();
          world.log(node.program, "WARN Disconnecting timedout replica: " + peer);
        };

    assertThatThrownBy(() -> World.run(1, claimsATimeout)).hasMessageContaining("made progress");
  }
}
