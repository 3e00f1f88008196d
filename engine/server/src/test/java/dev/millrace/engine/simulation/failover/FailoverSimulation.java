package dev.millrace.engine.simulation.failover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Trace;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Draw;
import dev.millrace.engine.simulation.scenario.MutatingLoader;
import dev.millrace.engine.simulation.scenario.MutatingLoader.Mutation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The tests that every {@link FailoverMechanism} must pass. A subclass must be public. */
public abstract class FailoverSimulation implements LongFunction<String> {
  private static final int REPLICAS_MAX = 3;
  private static final List<Incident> INCIDENTS = List.of(Incident.values());
  private static final int DEFAULT_SEEDS = 2 * INCIDENTS.size();

  /** How often each kind of judgement was made. */
  private final Map<String, Integer> tally = new TreeMap<>();

  protected abstract FailoverMechanism newMechanism(World world, Draw draw);

  @Test
  protected void failoversShouldBeSafeAndTimely() {
    runAll(0, DEFAULT_SEEDS);
    assertThat(tally).containsKeys("promotion refused", "stale read refused");
    for (Disturbance disturbance : Disturbance.values()) {
      assertThat(tally).containsKey("writes resumed after disturbance " + disturbance);
    }
  }

  @Test
  @Tag("long")
  protected void failoversShouldBeSafeAndTimelyForMoreSeeds() {
    runAll(
        Long.getLong("millrace.seed", DEFAULT_SEEDS),
        Integer.getInteger(
            "millrace.seeds", System.getProperty("millrace.seed") == null ? 3 * DEFAULT_SEEDS : 1));
  }

  @Test
  protected void oneSeedGivesTheSameTraceTwice() {
    assertThat(run(0).digest()).isEqualTo(run(0).digest());
  }

  @Test
  @Tag("long")
  protected void shouldFindEvictionsThatARestartUndoes() throws ReflectiveOperationException {
    assertFinds(
        Incident.EVICTION,
        "has other keys",
        new Mutation(
            "engine.command.DeletionPropagation",
            "isLocalEviction",
            code -> code.iconst_0().ireturn()));
  }

  @Test
  @Tag("long")
  protected void shouldFindEvictionsThatPreventAPromotion() throws ReflectiveOperationException {
    assertFinds(
        Incident.EVICTION_OF_NEEDED_KEYS,
        "writes do not resume",
        new Mutation(
            "engine.command.DeletionPropagation",
            "isLocalEviction",
            code -> code.iconst_0().ireturn()));
  }

  @Test
  @Tag("long")
  protected void shouldFindARuleThatRefusesNothing() throws ReflectiveOperationException {
    assertFinds(
        Incident.CATCH_UP_BEYOND_LIMIT,
        "s old when the master",
        new Mutation("engine.promotion.PromotionRule", "holds", code -> code.iconst_0().ireturn()));
  }

  /**
   * Requires that a default seed of the incident fails with the given message once a method is
   * replaced.
   */
  protected void assertFinds(Incident incident, String failure, Mutation mistake)
      throws ReflectiveOperationException {
    LongFunction<?> mutated =
        (LongFunction<?>)
            new MutatingLoader(List.of(mistake))
                .loadClass(getClass().getName())
                .getConstructor()
                .newInstance();
    OptionalLong seed =
        LongStream.range(0, DEFAULT_SEEDS)
            .filter(each -> firstIncidentOf(each) == incident)
            .filter(each -> mutated.apply(each).toString().contains(failure))
            .findFirst();
    assertThat(seed).as("a seed that finds the mistake").isPresent();
    assertThat(apply(seed.getAsLong())).as("that seed without the mistake").isEmpty();
    System.out.println(mistake.methodName() + ": seed " + seed.getAsLong());
  }

  /** Runs a seed, and returns its failure, or an empty string. */
  @Override
  public String apply(long seed) {
    try {
      run(seed);
      return "";
    } catch (AssertionError failure) {
      return String.valueOf(failure.getMessage());
    }
  }

  private void runAll(long first, int count) {
    List<AssertionError> failures = new ArrayList<>();
    for (long seed = first; seed < first + count; seed++) {
      try {
        run(seed);
      } catch (AssertionError failure) {
        failure.printStackTrace(System.out);
        failures.add(failure);
      }
    }
    System.out.println("Judgements in " + count + " runs: " + tally);
    if (!failures.isEmpty()) {
      throw new AssertionError(
          failures.size() + " seeds failed; the first is the cause", failures.getFirst());
    }
  }

  private static Incident firstIncidentOf(long seed) {
    return INCIDENTS.get(Math.floorMod(seed, INCIDENTS.size()));
  }

  /**
   * Consecutive seeds begin with each incident in turn, the first time with the fewest replicas and
   * no random faults. Some add a second incident.
   */
  private Trace run(long seed) {

    Incident first = firstIncidentOf(seed);
    boolean isPlain = seed < INCIDENTS.size();
    return World.run(
        seed,
        world -> {
          Draw draw = new Draw(world.random().split());
          int replicas =
              isPlain || draw.oneIn(3)
                  ? first.replicasMin
                  : draw.between(first.replicasMin, REPLICAS_MAX);
          Shard shard = new Shard(world, newMechanism(world, draw.split()), draw, replicas);
          Incidents incidents =
              new Incidents(shard, draw, judgement -> tally.merge(judgement, 1, Integer::sum));
          Disturbance background =
              !isPlain && draw.oneIn(2) ? Disturbance.RANDOM_FAULTS : Disturbance.NONE;
          incidents.play(first, background);
          if (draw.oneIn(5)) {
            incidents.play(draw.of(INCIDENTS), background);
          }
        });
  }
}
