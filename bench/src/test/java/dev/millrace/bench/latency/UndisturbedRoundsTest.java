package dev.millrace.bench.latency;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import dev.millrace.bench.comparison.Sample;
import dev.millrace.bench.load.Run;
import dev.millrace.bench.servers.Saves;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class UndisturbedRoundsTest {
  /** A fake server whose background save finishes after a set number of polls. */
  private static final class FakeServer implements Saver {
    private final String title;
    private long snapshots;
    private int pollsUntilSaved;

    FakeServer(String title) {
      this.title = title;
    }

    @Override
    public String title() {
      return title;
    }

    @Override
    public Saves saves() {
      if (pollsUntilSaved > 0 && --pollsUntilSaved == 0) {
        snapshots++;
      }
      return new Saves(0, snapshots, pollsUntilSaved > 0);
    }
  }

  private final FakeServer ours = new FakeServer("ours");
  private final FakeServer peer = new FakeServer("peer");
  private final List<FakeServer> both = List.of(ours, peer);
  private final UndisturbedRounds<FakeServer> turns =
      new UndisturbedRounds<>(both, new SplittableRandom(1));
  private int attempts;

  /**
   * Returns a fake measurement. Its request count is 1 for the first call, 2 for the second and so
   * on, so that a test can tell which attempt was kept.
   */
  private Sample attempt() {
    return new Sample(new Run(++attempts, 1, 0), Map.of());
  }

  private List<String> firstOfEachRound(long seed) throws Exception {
    UndisturbedRounds<FakeServer> seeded =
        new UndisturbedRounds<>(both, new SplittableRandom(seed));
    List<String> firsts = new ArrayList<>();
    for (int round = 0; round < 20; round++) {
      List<String> order = new ArrayList<>();
      seeded.runRound(
          both,
          server -> {
            order.add(server.title());
            return attempt();
          });
      assertThat(order).containsExactlyInAnyOrder("ours", "peer");
      firsts.add(order.getFirst());
    }
    return firsts;
  }

  @Test
  void shouldMeasureServersInSeededRandomOrder() throws Exception {
    assertThat(firstOfEachRound(1))
        .contains("ours", "peer")
        .isEqualTo(firstOfEachRound(1))
        .isNotEqualTo(firstOfEachRound(2));
  }

  @Test
  void shouldRepeatABenchmarkRunThatOverlapsAnotherServersBgsave() throws Exception {
    Map<String, Sample> round =
        turns.runRound(
            List.of(ours),
            _ -> {
              assertThat(peer.pollsUntilSaved).as("a save at the start of a turn").isZero();
              switch (attempts) {
                case 0 -> peer.snapshots++;
                case 1 -> peer.pollsUntilSaved = 3;
                default -> {}
              }
              return attempt();
            });

    assertThat(round.values()).extracting(sample -> sample.run().requests()).containsExactly(3L);
    assertThat(turns.describe()).contains("another server saved: 2.", "own save: 0.");
  }

  @Test
  void shouldNotRepeatABenchmarkRunThatOverlapsTheServersOwnBgsave() throws Exception {
    turns.runRound(
        List.of(ours),
        server -> {
          server.snapshots++;
          return attempt();
        });

    assertThat(attempts).isOne();
    assertThat(turns.describe()).contains("another server saved: 0.", "own save: 1 of ours.");
  }

  @Test
  void shouldFailIfEveryBenchmarkRunOverlapsAnotherServersBgsave() {
    assertThatIOException()
        .isThrownBy(() ->
            turns.runRound(
                List.of(ours),
                _ -> {
                  peer.snapshots++;
                  return attempt();
                }))
        .withMessageContainingAll("turns of ours", "by peer");
  }
}
