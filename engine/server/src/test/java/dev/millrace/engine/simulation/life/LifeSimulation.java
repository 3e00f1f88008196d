package dev.millrace.engine.simulation.life;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Draw;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The tests that every {@link Deployment} must pass. */
public abstract class LifeSimulation {
  private static final int DEFAULT_SEEDS = 12;

  /** Each part of a plan, and each kind of return, must occur in one of so many runs. */
  private static final int RAREST = 20;

  /** How many runs have reached each of them. */
  private final Map<Enum<?>, Integer> counts = new LinkedHashMap<>();

  private boolean hasArbiters;

  protected abstract Deployment newDeployment(World world) throws Exception;

  /** The observers of one run, besides the {@link AbsentList}. */
  protected List<Observer> newObservers(World world, Draw draw) throws Exception {
    return List.of();
  }

  @Test
  protected void l5_aNodeThatReturnsShouldCostNoData() throws Exception {
    runAll(0, DEFAULT_SEEDS);
  }

  @Test
  @Tag("long")
  protected void l5_aNodeThatReturnsShouldCostNoDataForMoreSeeds() throws Exception {
    runAll(DEFAULT_SEEDS, 10 * DEFAULT_SEEDS);
  }

  private void runAll(long defaultFirst, int defaultCount) throws Exception {
    Long chosen = Long.getLong("millrace.seed");
    long first = chosen == null ? defaultFirst : chosen;
    int count = Integer.getInteger("millrace.seeds", chosen == null ? defaultCount : 1);
    Stream.of(
            Event.values(),
            Plan.Persistence.values(),
            Plan.Role.values(),
            Plan.Absence.values(),
            Life.Return.values())
        .flatMap(Stream::of)
        .forEach(each -> counts.put(each, 0));
    List<Long> failed = new ArrayList<>();
    for (long seed = first; seed < first + count; seed++) {
      Draw draw = new Draw(new SplittableRandom(seed).split());
      Plan plan = Plan.of(seed, draw);
      try {
        List<Observer> observers = new ArrayList<>(List.of(new AbsentList()));
        World.run(seed, world -> play(world, plan, draw, observers));
        for (Observer observer : observers) {
          observer.conclude();
        }
      } catch (AssertionError failure) {
        System.out.println("Seed " + seed + ", " + plan + "\n" + failure.getMessage());
        failed.add(seed);
      }
    }
    if (!hasArbiters) {
      counts.remove(Event.ARBITER_RESTART);
    }
    System.out.println("The counts of " + count + " runs: " + counts);
    assertThat(failed).as("failed seeds").isEmpty();
    if (chosen == null) {
      int floor = Math.ceilDiv(count, RAREST);
      counts.forEach((part, runs) ->
          assertThat(runs).as("the runs that reach %s", part).isGreaterThanOrEqualTo(floor));
    }
  }

  private void play(World world, Plan plan, Draw draw, List<Observer> observers) throws Exception {
    world.trace(plan.toString());
    observers.addAll(newObservers(world, draw.split()));
    Deployment deployment = newDeployment(world);
    new Life(world, deployment, plan, draw, observers)
        .play()
        .forEach(part -> counts.merge(part, 1, Integer::sum));
    hasArbiters |= !deployment.arbiters().isEmpty();
  }
}
