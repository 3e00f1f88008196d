package dev.millrace.engine.cluster.migration;

import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.cluster.state.Cluster;
import dev.millrace.engine.cluster.state.SlotArguments;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandHandler;
import java.util.BitSet;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * CLUSTER MIGRATION as in Redis 8.4: IMPORT, STATUS and CANCEL, for the master that gets the slots.
 * HOLD is what that one asks of the master that has them.
 *
 * <p>Owned by: executor thread.
 */
public final class MigrationCommand implements CommandHandler {
  private final Cluster cluster;
  private final Imports imports;
  private final HeldSlots held;
  private final SplittableRandom random = new SplittableRandom();

  /** Reads for both sides of a move. */
  public MigrationCommand(Cluster cluster, Imports imports, HeldSlots held) {
    this.cluster = cluster;
    this.imports = imports;
    this.held = held;
  }

  @Override
  public void run(Call call) {
    switch (call.text(2).toLowerCase(Locale.ROOT)) {
      case "import" -> begin(call);
      case "status" -> imports.tell(call, id(call));
      case "cancel" -> imports.cancel(call, id(call));
      case "hold" -> hold(call);
      default -> throw CommandError.SYNTAX;
    }
  }

  /** IMPORT [REPLICA] first last …: REPLICA spares the slots' master the reading. */
  private void begin(Call call) {
    boolean fromReplica = call.text(3).equalsIgnoreCase("replica");
    BitSet slots = slots(call, fromReplica ? 4 : 3);
    imports.begin(call, slots, fromReplica, () -> ReplicationId.random(random).toString());
  }

  /** The ID after the word for it, or null for ALL. */
  private static @Nullable String id(Call call) {
    String word = call.text(3).toLowerCase(Locale.ROOT);
    if (word.equals("all") && call.argc() == 4) {
      return null;
    }
    if (word.equals("id") && call.argc() == 5) {
      return call.text(4);
    }
    throw CommandError.SYNTAX;
  }

  private static BitSet slots(Call call, int from) {
    BitSet slots = new BitSet();
    IntStream.of(SlotArguments.ranges(call, from)).forEach(slots::set);
    return slots;
  }

  /** Holds writes to slots for so many milliseconds; answers where the stream stands. */
  private void hold(Call call) {
    long millis = call.longArgument(3);
    BitSet slots = slots(call, 4);
    if (millis <= 0) {
      held.release();
    } else {
      slots.stream().forEach(this::requireToBeOurs);
      held.hold(slots, Math.min(millis, HeldSlots.MILLIS_MAX));
    }
    call.reply().integer(imports.offset());
  }

  private void requireToBeOurs(int slot) {
    boolean ours = cluster.slots().owner(slot) == cluster.nodes().self();
    if (!ours || cluster.slots().movingTo(slot) != null) {
      throw new CommandError(
          "ERR slot " + slot + " is not owned by this node, or is being migrated with MIGRATE");
    }
  }
}
