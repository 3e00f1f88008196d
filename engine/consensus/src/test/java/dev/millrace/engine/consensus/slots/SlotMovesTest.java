package dev.millrace.engine.consensus.slots;

import static org.assertj.core.api.Assertions.assertThatNoException;

import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Draw;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Moves slots there and back between shards with voters, in both ways, under writes and deletions
 * and with up to six faults in each move. It checks the rules of slot ownership in ARCHITECTURE.md.
 */
@Tag("slow")
class SlotMovesTest {
  private static final int DEFAULT_SEEDS = 16;

  /** Both hash to the first third of the slots. */
  private static final List<String> TAGS = List.of("b", "f");

  static LongStream defaultSeeds() {
    return LongStream.range(0, DEFAULT_SEEDS);
  }

  static LongStream moreSeeds() {
    Long chosen = Long.getLong("millrace.seed");
    long first = chosen == null ? DEFAULT_SEEDS : chosen;
    return LongStream.range(
        first, first + Long.getLong("millrace.seeds", chosen == null ? 100 : 1));
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("defaultSeeds")
  void l5_aMoveShouldLoseNoWriteAndLeaveEveryKeyReachable(long seed) {
    assertThatNoException().isThrownBy(() -> World.run(seed, SlotMovesTest::play));
  }

  @ParameterizedTest(name = "seed {0}")
  @MethodSource("moreSeeds")
  @Tag("long")
  void l5_aMoveShouldLoseNoWriteForMoreSeeds(long seed) {
    l5_aMoveShouldLoseNoWriteAndLeaveEveryKeyReachable(seed);
  }

  private static void play(World world) throws Exception {
    Draw draw = new Draw(world.random().split());
    Shards cluster =
        new Shards(
            world,
            draw.of(List.of(1_000, 3_000, 15_000)),
            "cluster-require-full-coverage " + draw.of("yes", "no"),
            "consensus-follower-reads yes");
    cluster.add("a", draw.oneIn(4) ? 3 : 2);
    cluster.add("b", 2);
    if (!draw.oneIn(3)) {
      cluster.add("c", draw.between(1, 2));
    }
    Faults faults = new Faults(cluster);
    cluster.create(cluster.all.size() - (draw.oneIn(3) ? 1 : 0));
    Clients clients = new Clients(cluster, TAGS);
    Mover mover = new Mover(cluster, faults::reached);
    List<Integer> slots = TAGS.stream().map(clients::slotOf).toList();
    Shard first = cluster.all.getFirst();
    for (int moves = 0; moves < 2; moves++) {
      Shard source = cluster.ownerOf(slots.getFirst());
      List<Shard> others = cluster.all.stream().filter(shard -> !shard.equals(source)).toList();
      Shard target = others.contains(first) && !draw.oneIn(4) ? first : draw.of(others);
      new Move(cluster, clients, faults, mover, source, target).play(slots, draw);
    }
  }

  private record Move(
      Shards cluster, Clients clients, Faults faults, Mover mover, Shard source, Shard target) {
    /** Moves the first slot, and in an import perhaps the others too. */
    void play(List<Integer> slots, Draw draw) throws Exception {
      int slot = slots.getFirst();
      boolean isImport = draw.oneIn(2);
      boolean isSourceFirst = draw.oneIn(6);
      List<Integer> imported =
          draw.oneIn(2)
              ? List.of(slot)
              : slots.stream().filter(each -> cluster.ownerOf(each).equals(source)).toList();
      faults.plan(isImport ? Step.IMPORT : Step.KEY_BY_KEY, source, target);
      clients.start(slots);
      // The operator may try again while the faults last, or leave the slot open.
      for (int tries = draw.of(List.of(1, 1, 4)); tries > 0; tries--) {
        boolean isDone =
            isImport
                ? mover.importSlots(imported, target)
                : isSourceFirst
                    ? mover.migrateSourceFirst(slot, source, target)
                    : mover.migrate(slot, source, target);
        if (isDone) {
          break;
        }
        cluster.world.sleep(draw.millis(1, 2_000));
      }
      faults.awaitEnd();
      mover.awaitImports();
      cluster.awaitHealthy();
      clients.stop();
      clients.survey();
      if (!isImport) {
        cluster.await(() -> {
          cluster.awaitHealthy();
          boolean isDone =
              cluster.ownerOf(slot).equals(target) || mover.migrate(slot, source, target);
          return isDone ? null : "the move cannot be finished";
        });
        cluster.awaitHealthy();
        clients.survey();
      }
      clients.requireNoLeftovers();
      clients.change(slot);
    }
  }
}
