package dev.millrace.engine.consensus.slots;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.machine.Host;
import dev.millrace.engine.simulation.machine.Service;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** An operator who moves slots, and sends each command to the leader that was elected last. */
final class Mover {
  private static final int KEYS_PER_MIGRATE = 4;
  private static final Duration IMPORT_PATIENCE = Duration.ofSeconds(15);

  private final Shards cluster;
  private final Consumer<Step> onStep;

  Mover(Shards cluster, Consumer<Step> onStep) {
    this.cluster = cluster;
    this.onStep = onStep;
  }

  /** Moves a slot as redis-cli does. Returns false at the first error. */
  boolean migrate(int slot, Shard source, Shard target) {
    return open(slot, source, target)
        && moveKeys(slot, source, target, Integer.MAX_VALUE)
        && setSlot(Step.ASSIGN_FIRST, target, slot, "NODE", target)
        && setSlot(Step.ASSIGN_SECOND, source, slot, "NODE", target);
  }

  /** The same, but assigns the slot on the source first, as a script may. */
  boolean migrateSourceFirst(int slot, Shard source, Shard target) {
    return open(slot, source, target)
        && moveKeys(slot, source, target, Integer.MAX_VALUE)
        && setSlot(Step.ASSIGN_FIRST, source, slot, "NODE", target)
        && setSlot(Step.ASSIGN_SECOND, target, slot, "NODE", target);
  }

  boolean open(int slot, Shard source, Shard target) {
    return setSlot(Step.SET_IMPORTING, target, slot, "IMPORTING", source)
        && setSlot(Step.SET_MIGRATING, source, slot, "MIGRATING", target);
  }

  boolean setSlot(Step step, Shard shard, int slot, String state, Shard other) {
    onStep.accept(step);
    String command = "CLUSTER SETSLOT " + slot + " " + state + " " + cluster.idOf(other.leader());
    return cluster.order(shard.leader(), command) instanceof Reply.Status;
  }

  /** Sends at most this many MIGRATE commands. */
  boolean moveKeys(int slot, Shard source, Shard target, int commands) {
    for (int sent = 0; sent < commands; sent++) {
      String query = "CLUSTER GETKEYSINSLOT " + slot + " " + KEYS_PER_MIGRATE;
      if (!(cluster.order(source.leader(), query) instanceof Reply.Items(List<Reply> found))) {
        return false;
      }
      if (found.isEmpty()) {
        return true;
      }
      onStep.accept(sent == 0 ? Step.MIGRATE : Step.HALF_MIGRATED);
      List<String> keys = found.stream().map(key -> ((Reply.Text) key).text()).toList();
      Reply reply = send(keys, source, target, "");
      if (reply instanceof Reply.Failure(String error) && error.contains("BUSYKEY")) {
        reply = send(keys, source, target, "REPLACE ");
      }
      if (reply instanceof Reply.Failure) {
        return false;
      }
    }
    return true;
  }

  private Reply send(List<String> keys, Shard source, Shard target, String options) {
    String command =
        "MIGRATE %s %d  0 500 %sKEYS %s"
            .formatted(target.leader().host.address(), Host.PORT, options, String.join(" ", keys));
    return cluster.order(source.leader(), command);
  }

  /** Imports slots. Returns whether the import has completed in time. */
  boolean importSlots(List<Integer> slots, Shard target) {
    onStep.accept(Step.BEGIN_IMPORT);
    Service node = target.leader();
    String ranges = slots.stream().map(slot -> slot + " " + slot).collect(Collectors.joining(" "));
    if (!(cluster.order(node, "CLUSTER MIGRATION IMPORT " + ranges)
        instanceof Reply.Text(String id))) {
      return false;
    }
    long endNanos = cluster.world.nanos() + IMPORT_PATIENCE.toNanos();
    String status;
    do {
      cluster.world.sleep(Duration.ofMillis(100));
      status = node.call("CLUSTER", "MIGRATION", "STATUS", "ID", id).toString();
    } while (isRunning(status) && cluster.world.nanos() < endNanos);
    return status.contains("text=completed");
  }

  /** Waits until no node imports slots. */
  void awaitImports() {
    for (Service node : cluster.nodes()) {
      cluster.await(() -> {
        String status = node.call("CLUSTER", "MIGRATION", "STATUS", "ALL").toString();
        return isRunning(status) ? node + " still imports: " + status : null;
      });
    }
  }

  private static boolean isRunning(String status) {
    return Stream.of("copying", "following", "taking-over")
        .anyMatch(state -> status.contains("text=" + state + "]"));
  }
}
