package dev.millrace.engine.cluster.migration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.testing.LaterPeers;
import dev.millrace.engine.testing.LiveServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that an import refuses a stock master. The key {@code b} is in slot 3300. */
@Timeout(180)
@Tag("server")
@Tag("long")
class StockSourceTest {
  @ParameterizedTest
  @EnumSource(names = {"REDIS_8", "VALKEY_9"})
  void anImportShouldRefuseAStockSourceBeforeItCopiesAnything(LaterPeers stock) {
    try (TwoMasters cluster = new TwoMasters(stock::start, LiveServer::startLean)) {
      cluster.run("SET", "b", "kept");

      String id = TwoMasters.move(cluster.second, 3300, 3300);
      TwoMasters.awaitState(cluster.second, id, "failed");

      assertThat(cluster.second.client().text("CLUSTER", "MIGRATION", "STATUS", "ID", id))
          .contains("state, failed", "key by key with redis-cli --cluster reshard");
      assertThat(cluster.first.infoNumber("stats", "sync_full")).isZero();
      assertThat(cluster.first.client().text("GET", "b")).isEqualTo("kept");
    }
  }
}
