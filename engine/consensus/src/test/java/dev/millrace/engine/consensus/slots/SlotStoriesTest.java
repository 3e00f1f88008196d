package dev.millrace.engine.consensus.slots;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.consensus.slots.Faults.Blow;
import dev.millrace.engine.consensus.slots.Faults.Cut;
import dev.millrace.engine.simulation.disk.SimulatedDisk;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Chosen orders of events in a slot move, in the simulation of {@link SlotMovesTest}. */
@Tag("slow")
class SlotStoriesTest {
  private static final Duration OUTAGE = Duration.ofSeconds(3);

  private interface Script {
    void play(Story story) throws Exception;
  }

  /** Plays a script, and then requires that every key is there, without an operator's help. */
  private static void play(Script script) {
    World.run(
        Long.getLong("millrace.seed", 1),
        world -> {
          Story story = new Story(world);
          script.play(story);
          story.settle();
        });
  }

  @Test
  void aDeposedLeaderThatWakesShouldNotTakeItsShardBack() {
    play(story -> {
      story.moveHalf();
      story.faults.strike(Blow.FREEZE_LEADER_AND_DELAY_VOTERS, story.source, OUTAGE);
    });
  }

  @Test
  void l5_aClientShouldNotBeSentToTheTargetBeforeTheKeysRemovalHasCommitted() {
    play(story -> {
      story.open();
      story.faults.begin(Cut.LEADER_FROM_FOLLOWERS_AND_VOTERS, story.source, OUTAGE);
      var _ =
          story.world.spawn(
              "MIGRATE",
              () ->
                  story
                      .source
                      .leader()
                      .call(
                          ("MIGRATE "
                                  + story.target.leader().host.address()
                                  + " 6379  0 500 KEYS {b}0 {b}1")
                              .split(" ", -1)));
      story.world.sleep(Duration.ofMillis(100));
      story.clients.tryToOverwrite(story.slot, story.source.leader());
      story.world.sleep(Duration.ofMillis(100));
      story.faults.strike(Blow.KILL_LEADER, story.source, OUTAGE);
    });
  }

  @ParameterizedTest
  @EnumSource(names = {"NONE", "KILL_LEADER", "REWRITE_AND_CRASH_ALL"})
  void l5_aDeletedKeyShouldNotReturnFromTheCopyOfAFailedMigrate(Blow blow) {
    play(story -> {
      story.delayMigrate();
      story.world.sleep(Duration.ofSeconds(21));
      story.clients.delete(story.slot);
      story.faults.strike(blow, story.source, OUTAGE);
      story.settle();

      assertThat(story.mover.migrate(story.slot, story.source, story.target)).isTrue();
    });
  }

  @Test
  void l5_aDelayedMigrateShouldNotOverwriteALaterValue() {
    play(story -> {
      story.delayMigrate();
      assertThat(story.mover.migrate(story.slot, story.source, story.target)).isTrue();
      story.clients.change(story.slot);
      story.world.sleep(Duration.ofSeconds(21));
    });
  }

  @Test
  void aMigrateThatEndsOnAFollowerShouldSayThatItHasCopiedItsKeys() {
    play(story -> {
      story.open();
      Service leader = story.source.leader();
      story.cluster.require(leader, "CONFIG SET consensus-follower-reads yes");
      story.faults.delayNextRestore(Duration.ofMillis(200));
      String command = "MIGRATE " + story.target.leader().host.address() + " 6379 {b}0 0 9000";
      StringBuilder reply = new StringBuilder();
      var _ = story.world.spawn("MIGRATE", () -> reply.append(leader.call(command.split(" ", -1))));
      story.world.sleep(Duration.ofMillis(100));
      var _ =
          story.world.spawn(
              "takeover", () -> story.faults.strike(Blow.HAND_OVER, story.source, OUTAGE));
      story.world.sleep(OUTAGE);

      assertThat(reply).contains("copied but not deleted");
    });
  }

  @Test
  void l5_aSuccessorThatHasNotHeardOfAMoveShouldNotTakeTheSlotBack() {
    play(story -> {
      // The move then takes no new epoch, so that of the successor is the greatest.
      story.cluster.require(story.target.leader(), "CLUSTER BUMPEPOCH");
      story.world.sleep(OUTAGE);
      story.faults.begin(Cut.FOLLOWERS_FROM_BUS, story.source, OUTAGE);
      assertThat(story.mover.migrate(story.slot, story.source, story.target)).isTrue();
      story.faults.strike(Blow.KILL_LEADER, story.source, OUTAGE);
    });
  }

  @Test
  void aSlotShouldBeServedIfItsTargetIsDeposedWhileItIsAssigned() {
    play(story -> {
      story.moveAllKeys();
      story.faults.begin(Cut.FOLLOWERS_FROM_BUS, story.target, OUTAGE);
      story.faults.begin(Cut.LEADER_FROM_FOLLOWERS_AND_VOTERS, story.target, OUTAGE);
      boolean _ = story.assignOn(story.target) && story.assignOn(story.source);
    });
  }

  @Test
  void l5_keysThatAreDeletedAfterAnImportShouldNotReturnWithTheSlot() {
    play(story -> {
      story.faults.begin(Cut.LEADER_FROM_BUS, story.source, OUTAGE);
      var _ =
          story.world.spawn(
              "import", () -> story.mover.importSlots(List.of(story.slot), story.target));
      story.world.sleep(Duration.ofMillis(600));
      story.faults.strike(Blow.KILL_LEADER, story.source, OUTAGE);
      story.settle();
      assertThat(story.cluster.ownerOf(story.slot)).isEqualTo(story.target);
      story.clients.change(story.slot);
      assertThat(
              story.mover.migrate(
                  story.slot, /* source= */ story.target, /* target= */ story.source))
          .isTrue();
    });
  }

  @Test
  void aFollowerShouldKnowTheOpenSlotsAfterARewriteAndARestart() {
    play(story -> {
      story.moveHalf();
      story.faults.strike(Blow.REWRITE_AND_CRASH_ALL, story.source, OUTAGE);
    });
  }

  @Test
  void aForcedTakeoverShouldKeepTheOpenSlots() {
    play(story -> {
      story.moveHalf();
      Service leader = story.source.leader();
      Service follower = story.source.followers().getFirst();
      story.cluster.require(follower, "BGREWRITEAOF");
      story.world.sleep(Duration.ofSeconds(1));
      story.source.nodes().forEach(Service::kill);
      follower.start();
      story.world.sleep(Duration.ofSeconds(2));
      story.cluster.order(follower, "MILLRACE CONSENSUS TAKEOVER FORCE");
      story.world.await("the takeover", OUTAGE, () -> story.source.leader() == follower);
      leader.start();
      story.settle();
      assertThat(story.mover.migrate(story.slot, story.source, story.target)).isTrue();
    });
  }

  @Test
  void aTargetThatIsTakenOverShouldReopenASlotThatItsRecordLacks() {
    play(story -> {
      Service follower = story.target.followers().getFirst();
      follower.kill();
      story.world.sleep(OUTAGE);
      story.open();
      story.forceTakeover(story.target, follower);

      assertThat(story.mover.moveKeys(story.slot, story.source, story.target, 2)).isTrue();
    });
  }

  @Test
  void l5_aSourceThatIsTakenOverShouldNotTakeBackASlotWhoseReleaseItLacks() {
    play(story -> {
      story.moveAllKeys();
      Service follower = story.source.followers().getFirst();
      follower.kill();
      story.world.sleep(OUTAGE);
      story.cluster.require(story.target.leader(), "CLUSTER BUMPEPOCH");
      assertThat(story.assignOn(story.target)).isTrue();
      // The successor hears the greatest epoch from a third node, but not the target's claim.
      story.faults.begin(Cut.SHARD_FROM_BUS, story.target, Duration.ofSeconds(8));
      story.forceTakeover(story.source, follower);
      story.settle();

      assertThat(story.cluster.ownerOf(story.slot)).isEqualTo(story.target);
    });
  }

  @Test
  void theRunbookShouldRebuildAShardFromItsData() {
    play(story -> {
      Service node = story.source.leader();
      story.source.nodes().forEach(Service::kill);
      story.cluster.all.remove(story.source);
      for (Service other : story.cluster.nodes()) {
        for (Service lost : story.source.nodes()) {
          story.cluster.order(other, "CLUSTER FORGET " + story.cluster.idOf(lost));
        }
      }
      Files.delete(node.disk.mount().getPath("/data/nodes.conf"));
      Files.delete(node.disk.mount().getPath("/data/appendonlydir/consensus.node"));
      node.start();
      story.world.sleep(OUTAGE);

      story.cluster.require(
          node, "CLUSTER ADDSLOTSRANGE 0 %d %d 5460".formatted(story.slot - 1, story.slot + 1));
      story.cluster.meet(node, story.target.leader());
      story.world.sleep(OUTAGE);
      story.cluster.order(node, "MILLRACE CONSENSUS TAKEOVER FORCE");
      story.cluster.all.add(new Shard("source", List.of(node), story.cluster.register));
    });
  }

  /** A follower that was stopped has not heard of the slot; one that cannot replicate has. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aForcedTakeoverShouldKeepASlotThatItsRecordLacks(boolean hasHeard) {
    play(story -> {
      // Further moves to the target then take no new epoch.
      assertThat(story.mover.importSlots(List.of(1), story.target)).isTrue();
      story.cluster.awaitHealthy();
      Service leader = story.target.leader();
      Service follower = story.target.followers().getFirst();
      if (hasHeard) {
        story.cluster.require(follower, "CONFIG SET masteruser unknown masterauth wrong");
        story.cluster.require(follower, "CLIENT KILL TYPE master");
      } else {
        follower.kill();
      }
      story.world.sleep(OUTAGE);
      assertThat(story.mover.migrate(2, story.source, story.target)).isTrue();
      story.world.sleep(OUTAGE);
      story.target.nodes().forEach(Service::kill);
      follower.start();
      story.world.sleep(Duration.ofSeconds(2));
      story.cluster.order(follower, "MILLRACE CONSENSUS TAKEOVER FORCE");
      story.world.await("the takeover", OUTAGE, () -> story.target.leader() == follower);
      if (hasHeard) {
        story.world.sleep(OUTAGE.multipliedBy(2));
        assertThat(Shards.text(follower, "CLUSTER INFO")).contains("cluster_state:ok");
      }
      leader.start();
      story.settle();
      assertThat(story.cluster.ownerOf(2)).isEqualTo(story.target);
    });
  }

  @Test
  void aLeaderWithATruncatedAofShouldKeepTheSlotsOfItsFile() {
    play(story -> {
      assertThat(story.mover.importSlots(List.of(1), story.target)).isTrue();
      story.cluster.awaitHealthy();
      Service leader = story.target.leader();
      SimulatedDisk earlier = leader.disk.snapshot();
      assertThat(story.mover.migrate(2, story.source, story.target)).isTrue();
      story.world.sleep(OUTAGE);
      story.target.nodes().forEach(Service::kill);
      byte[] table = leader.disk.read("/data", "nodes.conf");
      leader.disk.restore(earlier);
      Files.write(leader.disk.mount().getPath("/data/nodes.conf"), table);
      leader.start();
      story.world.sleep(Duration.ofSeconds(2));
      story.cluster.order(leader, "MILLRACE CONSENSUS TAKEOVER FORCE");
      story.world.sleep(OUTAGE);
      story.target.nodes().forEach(Service::start);
      story.settle();
      assertThat(story.cluster.ownerOf(2)).isEqualTo(story.target);
    });
  }

  @Test
  void l5_aForcedTakeoverShouldNotTakeBackASlotThatOnlyItsTableHas() {
    play(story -> {
      Service leader = story.source.leader();
      Service follower = story.source.followers().getFirst();
      story.faults.begin(Cut.FOLLOWERS_FROM_BUS, story.source, Duration.ofSeconds(12));
      assertThat(story.mover.migrate(story.slot, story.source, story.target)).isTrue();
      story.world.sleep(OUTAGE);
      story.source.nodes().forEach(Service::kill);
      follower.start();
      story.world.sleep(Duration.ofSeconds(2));
      story.cluster.order(follower, "MILLRACE CONSENSUS TAKEOVER FORCE");
      story.faults.awaitEnd();
      story.world.sleep(OUTAGE);
      leader.start();
      story.settle();
      assertThat(story.cluster.ownerOf(story.slot)).isEqualTo(story.target);
    });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void everyNodeShouldHearOfASlotsNewOwnerAtOnce(boolean isImport) {
    play(story -> {
      if (isImport) {
        assertThat(story.mover.importSlots(List.of(story.slot), story.target)).isTrue();
      } else {
        story.moveAllKeys();
        assertThat(story.assignOn(story.target)).isTrue();
      }
      story.world.sleep(Duration.ofMillis(100));

      for (Service node : story.cluster.nodes()) {
        assertThat(Shards.text(node, "CLUSTER NODES").lines())
            .filteredOn(line -> line.startsWith(story.cluster.idOf(story.target.leader())))
            .singleElement()
            .asString()
            .contains(" " + story.slot + " ");
      }
    });
  }

  @Test
  void l5_aSourceThatStillHasKeysShouldRefuseToReleaseTheSlot() {
    play(story -> {
      story.moveHalf();
      Service target = story.target.leader();
      String command = "CLUSTER SETSLOT " + story.slot + " NODE " + story.cluster.idOf(target);
      assertThat(story.cluster.order(target, command))
          .asString()
          .contains("ERR The source has not released hash slot " + story.slot);
    });
  }

  @Test
  void aSlotThatIsAssignedOnOnlyOneSideShouldMove() {
    for (boolean isOnSource : List.of(true, false)) {
      play(story -> {
        story.moveAllKeys();
        assertThat(story.assignOn(isOnSource ? story.source : story.target)).isTrue();
        story.settle();
        assertThat(story.cluster.ownerOf(story.slot)).isEqualTo(story.target);
      });
    }
  }

  /** These are the commands of redis-cli --cluster fix if the target has most of the keys. */
  @Test
  void l5_aSourceShouldKeepItsKeysIfAnOperatorGivesTheSlotToTheTargetByForce() {
    play(story -> {
      story.moveHalf();
      Service source = story.source.leader();
      Service target = story.target.leader();
      String id = story.cluster.idOf(target);
      for (String order : List.of("SETSLOT %d STABLE", "DELSLOTS %d", "ADDSLOTS %d", "BUMPEPOCH")) {
        story.cluster.require(target, "CLUSTER " + order.replace("%d", "" + story.slot));
      }
      story.cluster.awaitHealthy();
      story.cluster.require(source, "CLUSTER DELSLOTS " + story.slot);
      story.cluster.require(source, "CLUSTER SETSLOT " + story.slot + " NODE " + id);
      story.cluster.require(source, "CLUSTER SETSLOT " + story.slot + " IMPORTING " + id);
      assertThat(story.mover.moveKeys(story.slot, story.source, story.target, 9)).isTrue();
      story.cluster.require(source, "CLUSTER SETSLOT " + story.slot + " STABLE");
    });
  }

  @Test
  void theRunbookShouldFinishAMoveWhoseSourceIsLost() {
    World.run(
        1,
        world -> {
          Story story = new Story(world);
          story.moveAllKeys();
          story.source.nodes().forEach(Service::kill);
          assertThat(story.assignOn(story.target)).isFalse();
          story.cluster.all.remove(story.source);
          for (Service node : story.cluster.nodes()) {
            for (Service lost : story.source.nodes()) {
              story.cluster.order(node, "CLUSTER FORGET " + story.cluster.idOf(lost));
            }
          }
          story.cluster.require(story.target.leader(), "CLUSTER ADDSLOTSRANGE 0 5460");
          story.settle();
          assertThat(story.mover.importSlots(List.of(story.slot), story.plain)).isTrue();
          story.settle();
        });
  }

  @ParameterizedTest
  @CsvSource({"source, false", "source, true", "target, false", "target, true"})
  void l5_aSlotShouldStayOpenIfAFormerLeaderIsForgottenBeforeItsSuccessorIsHeard(
      String replaced, boolean failsOver) {
    play(story -> {
      story.moveHalf();
      Shard shard = replaced.equals("source") ? story.source : story.target;
      Shard other = replaced.equals("source") ? story.target : story.source;
      Service former = shard.leader();
      story.faults.begin(Cut.SHARD_FROM_BUS, other, OUTAGE.multipliedBy(3));
      former.wipe();
      story.world.await("the election", OUTAGE, () -> shard.leader() != former);
      // A successor then finds the forgotten node in its record.
      if (failsOver) {
        other.leader().kill();
      }
      Service last = other.leader();
      for (Service node : story.cluster.nodes()) {
        story.cluster.order(node, "CLUSTER FORGET " + story.cluster.idOf(former));
      }
      if (failsOver) {
        story.world.sleep(OUTAGE);
        last.start();
      }
      former.start();
    });
  }

  @Test
  void aMoveShouldNotNeedTheVoters() {
    play(story -> {
      story.cluster.voter.freeze();
      assertThat(story.mover.migrate(story.slot, story.source, story.target)).isTrue();
      assertThat(story.mover.importSlots(List.of(story.slot), story.source)).isTrue();
      story.cluster.voter.thaw();
    });
  }

  @Test
  void l5_aSlotThatAMasterWithoutVotersHasTakenShouldStayThereAfterAFailover() {
    play(story -> {
      assertThat(story.mover.importSlots(List.of(story.slot), story.plain)).isTrue();
      story.settle();
      story.clients.change(story.slot);
      assertThat(story.mover.migrate(story.slot, story.plain, story.source)).isTrue();
      story.settle();
      story.moveAllKeys(story.plain);
      // The source's leader never hears the claim, so its record stays out of date.
      story.faults.begin(Cut.LEADER_FROM_BUS, story.source, OUTAGE);
      story.mover.setSlot(Step.ASSIGN_FIRST, story.plain, story.slot, "NODE", story.plain);
      story.faults.strike(Blow.KILL_LEADER, story.source, OUTAGE);
      story.settle();
      assertThat(story.cluster.ownerOf(story.slot)).isEqualTo(story.plain);
    });
  }

  @Test
  void l5_aSuccessorShouldBelieveItsFileAboutAClaimOfAMasterWithoutVoters() {
    play(story -> {
      story.moveAllKeys(story.plain);
      Duration cut = Duration.ofSeconds(25);
      story.faults.begin(Cut.LEADER_FROM_BUS, story.source, cut);
      story.mover.setSlot(Step.ASSIGN_FIRST, story.plain, story.slot, "NODE", story.plain);
      story.world.sleep(Duration.ofMillis(200));
      story.faults.begin(Cut.FOLLOWERS_FROM_BUS, story.source, cut);
      story.faults.strike(Blow.REWRITE_AND_CRASH_ALL, story.source, OUTAGE);
    });
  }

  @Test
  void l5_aSlotShouldReturnFromTheMiddleOfLeftoversThatAreNotDeletedYet() {
    play(story -> {
      List<Integer> range = List.of(story.slot - 1, story.slot, story.slot + 1);
      // The source deletes nothing until the target's follower has heard of the move.
      story.faults.begin(Cut.FOLLOWERS_FROM_BUS, story.target, Duration.ofSeconds(8));
      assertThat(story.mover.importSlots(range, story.target)).isTrue();
      assertThat(
              story.mover.open(story.slot, /* source= */ story.target, /* target= */ story.source))
          .isTrue();
      assertThat(
              story.mover.moveKeys(
                  story.slot, /* source= */ story.target, /* target= */ story.source, 2))
          .isTrue();
      story.faults.strike(Blow.KILL_LEADER, story.source, OUTAGE);
      story.world.sleep(Duration.ofSeconds(8));
    });
  }

  @Test
  void aShardThatIsResetShouldNotGetItsSlotsBackFromItsRecord() {
    World.run(
        1,
        world -> {
          Shards cluster = new Shards(world, 1_000);
          Shard shard = cluster.add("a", 2);
          Faults faults = new Faults(cluster);
          cluster.create(1);
          cluster.require(shard.leader(), "CLUSTER RESET");
          Service leader = shard.leader();
          shard.followers().forEach(Service::kill);
          world.sleep(OUTAGE);
          faults.strike(Blow.KILL_LEADER, shard, Duration.ofMillis(100));
          world.await(
              "the election",
              OUTAGE,
              () -> Shards.text(leader, "INFO consensus").contains("state:leading"));
          assertThat(Shards.text(leader, "CLUSTER INFO")).contains("cluster_slots_assigned:0");
          cluster.require(leader, "CLUSTER ADDSLOTSRANGE 0 16383");
        });
  }

  /** Two shards of two nodes with voters, a master without voters, and a slot with keys. */
  private static final class Story {
    final World world;
    final Shards cluster;
    final Shard source;
    final Shard target;
    final Shard plain;
    final Faults faults;
    final Clients clients;
    final Mover mover;
    final int slot;

    Story(World world) throws Exception {
      this.world = world;
      cluster = new Shards(world, 3_000);
      source = cluster.add("source", 2);
      target = cluster.add("target", 2);
      plain = cluster.addPlain("plain");
      faults = new Faults(cluster);
      cluster.create(3);
      clients = new Clients(cluster, List.of("b"));
      mover = new Mover(cluster, _ -> {});
      slot = clients.slotOf("b");
    }

    void open() {
      assertThat(mover.open(slot, source, target)).isTrue();
    }

    /** Sends a MIGRATE that times out, and whose keys arrive after 20 seconds. */
    void delayMigrate() {
      open();
      faults.delayNextRestore(Duration.ofSeconds(20));
      String command =
          "MIGRATE %s 6379  0 500 REPLACE KEYS {b}0 {b}1".formatted(target.leader().host.address());
      assertThat(cluster.order(source.leader(), command)).asString().contains("IOERR");
    }

    void moveHalf() {
      open();
      assertThat(mover.moveKeys(slot, source, target, 2)).isTrue();
    }

    void moveAllKeys() {
      moveAllKeys(target);
    }

    void moveAllKeys(Shard to) {
      assertThat(mover.open(slot, source, to)).isTrue();
      assertThat(mover.moveKeys(slot, source, to, Integer.MAX_VALUE)).isTrue();
    }

    boolean assignOn(Shard shard) {
      return mover.setSlot(Step.ASSIGN_FIRST, shard, slot, "NODE", target);
    }

    /** Takes a shard over on a follower that was stopped, and starts the others afterwards. */
    void forceTakeover(Shard shard, Service follower) throws Exception {
      shard.nodes().forEach(Service::kill);
      follower.start();
      world.sleep(Duration.ofSeconds(2));
      cluster.order(follower, "MILLRACE CONSENSUS TAKEOVER FORCE");
      world.await("the takeover", OUTAGE, () -> shard.leader() == follower);
      faults.awaitEnd();
      world.sleep(OUTAGE);
      shard.followers().forEach(Service::wipe);
      for (Service lost : shard.followers()) {
        cluster
            .nodes()
            .forEach(node -> cluster.order(node, "CLUSTER FORGET " + cluster.idOf(lost)));
      }
      shard.followers().forEach(Service::start);
      cluster.awaitHealthy();
    }

    void settle() throws Exception {
      faults.awaitEnd();
      mover.awaitImports();
      cluster.awaitHealthy();
      clients.stop();
      clients.survey();
    }
  }
}
