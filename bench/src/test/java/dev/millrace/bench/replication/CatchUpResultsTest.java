package dev.millrace.bench.replication;

import static dev.millrace.bench.replication.PeakLoad.RANKING;
import static dev.millrace.bench.replication.PeakLoad.STREAM;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.bench.comparison.Figures;
import dev.millrace.bench.comparison.Lineup;
import dev.millrace.bench.replication.CatchUpResults.Link;
import dev.millrace.bench.replication.CatchUpResults.Setup;
import dev.millrace.bench.servers.Contender;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests the arithmetic of the catch-up's tables. */
class CatchUpResultsTest {
  private static final List<String> SERVERS = List.of("Ours", "Redis", "Valkey");

  private final CatchUpResults results =
      new CatchUpResults(new Lineup(List.of(server(0)), List.of(), List.of(server(1), server(2))));

  @Test
  void theMedianRateShouldBeComparedWithTheFasterPeers() {
    addRound(STREAM, Link.PLAIN, 1, 4, 8);
    addRound(STREAM, Link.PLAIN, 2, 4, 8);
    addRound(STREAM, Link.PLAIN, 9, 4, 8);
    addRound(RANKING, Link.PLAIN, 1, 10, 8);

    assertThat(results.markdown())
        .contains("| stream | 2.00 |", "| ranking | 8.00 |", "| geometric mean | 4.00 |");
  }

  @Test
  void tlsShouldBeComparedWithThePeersAndWithTheServersOwnPlainLink() {
    addRound(STREAM, Link.PLAIN, 2, 4, 8);
    addRound(STREAM, Link.TLS, 3, 12, 15);

    assertThat(results.markdown()).contains("| stream | 4.00 | 1.50 | 0.25 |");
  }

  @Test
  void aLoadThatAPeerFailedShouldHaveNoRatio() {
    addRound(STREAM, Link.PLAIN, 2, 4);

    assertThat(results.markdown())
        .contains("| stream | plain | Ours | 2.00 | 200 |")
        .doesNotContain("best peer");
  }

  @Test
  void aStockReplicaShouldBeComparedWithThePeersAndRareRewritesWithTheFirstServer() {
    addRound(STREAM, Link.PLAIN, 2, 8, 10);
    addRound(RANKING, Link.PLAIN, 2, 8, 10);
    add(STREAM, Link.PLAIN, "Ours with a stock replica", 5);
    add(STREAM, Link.PLAIN, "Redis, rare rewrites", 1);

    assertThat(results.markdown())
        .containsSubsequence(
            "| stream | 4.00 |",
            "### Ours with a stock replica",
            "| stream | 1.60 |",
            "| load | Ours / Redis, rare rewrites |")
        .endsWith("| stream | 0.50 |\n");
  }

  private void addRound(PeakLoad load, Link link, double... seconds) {
    for (int i = 0; i < seconds.length; i++) {
      add(load, link, SERVERS.get(i), seconds[i]);
    }
  }

  private void add(PeakLoad load, Link link, String server, double seconds) {
    results.add(
        new Setup(load.toString(), link, server),
        new Figures()
            .put(Outage.SECONDS, seconds, 2)
            .put(Outage.RATE, 400 / seconds, 1)
            .put(Outage.MASTER_CPU, seconds / 10, 2));
  }

  private static Contender server(int index) {
    return Contender.redis(SERVERS.get(index), "unused");
  }
}
