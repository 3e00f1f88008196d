package dev.millrace.engine.cluster.simulation;

import dev.millrace.engine.simulation.machine.Trace;
import dev.millrace.engine.simulation.machine.World;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/** What a run does to the cluster. Public, because planted mistakes run in another class loader. */
@SuppressWarnings("ImmutableEnumChecker") // The lambdas have no state.
public enum Scenario implements LongFunction<Trace> {
  ANY_FAULTS(4, world -> new Elections(world).injectAnyFaults()),
  CRASHING_VOTERS(2, world -> new Elections(world).crashVoters()),
  HANDOVER(3, world -> new Elections(world).disturbHandover()),
  MIGRATIONS(1, world -> new Elections(world).crashDuringMigrations()),
  IMPORTS(3, world -> new SlotImports(world, 0).play()),
  IMPORTS_WITH_REPLICAS(1, world -> new SlotImports(world, 1).play()),
  IMPORT_WITH_A_LATE_AOF(2, world -> new SlotImports(world, 0).loseImporterWhoseAofLags()),
  IMPORT_WITH_SLOW_FSYNCS(1, world -> new SlotImports(world, 0).importOntoSlowDisk()),
  IMPORT_FROM_A_SILENT_SOURCE(2, world -> new SlotImports(world, 1).silenceSourceAtTheClaim()),
  SHUFFLED_ADDRESSES(Replacements::shuffleAddresses),
  EXCHANGED_ADDRESSES(Replacements::exchangeAddresses),
  LOST_VOLUME(Replacements::loseVolume),
  RESTORED_SHARD(Replacements::restoreShard),
  INCOMPLETE_SHARD(Replacements::restoreShardWithoutItsFormerMaster),
  DIVERGED_SHARD(Replacements::restoreMasterBeforeItsReplicas),
  FORGOTTEN_SLOT(Replacements::restoreFromBeforeSlotMove),
  MASTER_IN_ANOTHER_SHARD(Replacements::restoreAfterTheFormerMasterHasLeft),
  EPOCH_COLLISION(Replacements::returnIntoAnEpochCollision),
  REMOVED_NODE(Replacements::addRemovedNode),
  FORGOTTEN_NODE(Replacements::forgetRunningNode);

  /** The slow tier runs the seeds below this. */
  final int defaultSeeds;

  private final World.Scenario steps;

  Scenario(int defaultSeeds, World.Scenario steps) {
    this.defaultSeeds = defaultSeeds;
    this.steps = steps;
  }

  Scenario(Consumer<Replacements> steps) {
    this(1, world -> steps.accept(new Replacements(world)));
  }

  @Override
  public Trace apply(long seed) {
    return World.run(
        seed,
        world -> {
          // Give each scenario other clusters for the same seeds.
          world.random().nextBytes(new byte[Math.floorMod(name().hashCode(), 4096)]);
          steps.play(world);
        });
  }
}
