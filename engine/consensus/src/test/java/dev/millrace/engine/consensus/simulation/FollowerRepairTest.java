package dev.millrace.engine.consensus.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.config.ConsensusSettings.DismissSlow;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Info;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class FollowerRepairTest {
  private static long fullSyncs(Service node) throws IOException {
    return Long.parseLong(Info.of((Reply.Text) node.call("INFO", "stats")).text("sync_full"));
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void l5_followersOnWhichAWriteHasFailedShouldBecomeElectableAgain(int nodes) {
    Layout layout = new Layout(nodes, Duration.ZERO, false, false, 0, DismissSlow.DEGRADED);
    World.run(
        Long.getLong("millrace.seed", 1),
        world -> {
          Episodes run = new Episodes(world, layout);
          run.users.awaitService(Episodes.FAILOVER);
          for (Service node : run.sites.nodes) {
            run.sites.configure(node, "enable-debug-command yes");
          }
          new Elections(run).restartInTurn();
          Service leader = run.sites.leader();
          long fullSyncs = fullSyncs(leader);
          leader.call("SET", "text", "abc");

          leader.call("DEBUG", "REPLICATE", "INCR", "text");

          world.sleep(Duration.ofSeconds(5));
          run.sites.awaitWhole();
          assertThat(fullSyncs(leader)).isEqualTo(fullSyncs + nodes - 1);
          run.loseNode(leader, Episodes.Failure.KILL);
        });
  }
}
