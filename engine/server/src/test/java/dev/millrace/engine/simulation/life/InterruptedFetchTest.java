package dev.millrace.engine.simulation.life;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.life.InterruptedFetch.Interruption;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Draw;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs seeds of {@link InterruptedFetch}. */
@Tag("slow")
class InterruptedFetchTest {
  private static final int DEFAULT_SEEDS = 10;

  /** Each interruption must meet a running fetch in one of so many runs. */
  private static final int RAREST = 12;

  @Test
  void l2_anInterruptedFetchShouldLoseAtMostTheFetchedPart() {
    runAll(0, DEFAULT_SEEDS);
  }

  @Test
  @Tag("long")
  void l2_anInterruptedFetchShouldLoseAtMostTheFetchedPartForMoreSeeds() {
    runAll(DEFAULT_SEEDS, 12 * DEFAULT_SEEDS);
  }

  private static void runAll(long defaultFirst, int defaultCount) {
    Long chosen = Long.getLong("millrace.seed");
    long first = chosen == null ? defaultFirst : chosen;
    int count = Integer.getInteger("millrace.seeds", chosen == null ? defaultCount : 1);
    Map<Interruption, Integer> counts = new EnumMap<>(Interruption.class);
    for (long seed = first; seed < first + count; seed++) {
      Draw draw = new Draw(new SplittableRandom(seed).split());
      List<Interruption> all = List.of(Interruption.values());
      Interruption interruption = all.get(Math.floorMod(seed, all.size()));
      World.run(
          seed,
          world ->
              new InterruptedFetch(world, draw)
                  .play(interruption)
                  .forEach(met -> counts.merge(met, 1, Integer::sum)));
    }
    System.out.println("The counts of " + count + " runs: " + counts);
    if (chosen == null) {
      for (Interruption each : Interruption.values()) {
        assertThat(counts.getOrDefault(each, 0))
            .as("the runs in which %s meets a fetch", each)
            .isGreaterThanOrEqualTo(Math.ceilDiv(count, RAREST));
      }
    }
  }
}
