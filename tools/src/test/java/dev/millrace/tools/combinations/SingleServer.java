package dev.millrace.tools.combinations;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;

/**
 * A deployment of a single server. A replica exists only temporarily, while the server is being
 * replaced.
 */
final class SingleServer extends Deployment {
  /** Ensures that a crash loses no acknowledged write. */
  private static final String DURABLE = "appendfsync always";

  SingleServer(Site site) {
    super(site);
  }

  @Override
  void start() throws IOException {
    startNode(newShard("main"), _ -> List.of(DURABLE));
  }

  @Override
  void addNode(Shard shard) throws IOException {
    Server master = shard.master();
    startNode(shard, _ -> List.of(DURABLE, "replicaof " + master.host + " " + master.port));
  }

  @Override
  void failOver(Shard shard) {
    Server master = shard.master();
    Server replica = shard.others(master).getFirst();
    master.run("FAILOVER", "TO", replica.host, replica.port);
    awaitSuccessor(shard, master);
    replica.run("CONFIG", "REWRITE");
  }

  @Override
  void assertAgreement() {
    assertThat(nodes()).allMatch(node -> node.info("master_failover_state").equals("no-failover"));
  }
}
