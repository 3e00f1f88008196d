package dev.millrace.engine.cluster.state.simulated;

import java.util.function.Consumer;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.condition.DisabledIfSystemProperty;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Simulates IP address reuse, volume loss, volume restores and node removal. Takes the same system
 * properties as {@link SimulationTest}.
 */
@Tag("slow")
class ReplacementSimulationTest {
  private static final long SEEDS = Long.getLong("cluster.seeds", 12);

  @SuppressWarnings("ImmutableEnumChecker") // Method references have no state.
  enum Scenario {
    NODES_FIND_EACH_OTHER_AT_SHUFFLED_ADDRESSES(Replacements::shuffleAddresses),
    TWO_NODES_FIND_EACH_OTHER_AFTER_AN_EXCHANGE(Replacements::exchangeTheOnlyKnownAddresses),
    A_REPLICA_REPLACES_A_MASTER_THAT_LOST_ITS_VOLUME(Replacements::loseVolume),
    A_RESTORED_SHARD_SERVES_ITS_NEWEST_DATA(Replacements::restoreShard),
    AN_INCOMPLETE_SHARD_WAITS_FOR_A_TAKEOVER(Replacements::restoreShardWithoutItsFormerMaster),
    DIVERGED_NODES_BOTH_KEEP_THEIR_WRITES(Replacements::restoreMasterBeforeItsReplicas),
    A_FORGOTTEN_SLOT_CAUSES_NO_REDIRECT_LOOP(Replacements::restoreFromBeforeSlotMove),
    A_RESTORED_MASTER_FOLLOWS_NO_NODE_INTO_ANOTHER_SHARD(
        Replacements::restoreAfterTheFormerMasterHasLeft),
    A_REPLACED_MASTER_RESOLVES_NO_EPOCH_COLLISION(Replacements::returnIntoAnEpochCollision),
    A_REMOVED_NODE_CAN_BE_ADDED_AT_ONCE(Replacements::addRemovedNode),
    A_FORGOTTEN_NODE_STAYS_OUT(Replacements::forgetRunningNode);

    private final Consumer<Replacements> steps;

    Scenario(Consumer<Replacements> steps) {
      this.steps = steps;
    }
  }

  @ParameterizedTest
  @EnumSource
  void shouldPassEachScenario(Scenario scenario) {
    simulate(scenario, 1, SEEDS / 4);
  }

  @ParameterizedTest
  @EnumSource
  @Tag("long")
  @DisabledIfSystemProperty(named = "cluster.seed", matches = ".+")
  void eachScenarioShouldPassInMoreRandomRuns(Scenario scenario) {
    simulate(scenario, SEEDS / 4 + 1, SEEDS);
  }

  private static void simulate(Scenario scenario, long firstSeed, long lastSeed) {
    Long only = Long.getLong("cluster.seed");
    (only == null ? LongStream.rangeClosed(firstSeed, lastSeed) : LongStream.of(only))
        .forEach(seed -> new Simulation(seed, Mistake.NONE).run(scenario.steps));
  }
}
