package dev.millrace.engine.cluster.migration;

import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.cluster.state.Cluster;
import dev.millrace.engine.cluster.state.Handoffs;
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
 * CLUSTER MIGRATION as in Redis 8.4: IMPORT, STATUS and CANCEL on the target. The target sends HOLD
 * and RESERVE to the source ({@link Handoffs}).
 *
 * <p>Owned by: executor thread.
 */
public final class MigrationCommand implements CommandHandler {
  /** Leaves room, so that no later epoch overflows. */
  private static final long EPOCH_MAX = Long.MAX_VALUE / 2;

  private final Cluster cluster;
  private final Imports imports;
  private final SplittableRandom random = new SplittableRandom();

  /** Creates the handler, which serves both the source and the target of a migration. */
  public MigrationCommand(Cluster cluster, Imports imports) {
    this.cluster = cluster;
    this.imports = imports;
  }

  @Override
  public void run(Call call) {
    switch (call.text(2).toLowerCase(Locale.ROOT)) {
      case "import" -> begin(call);
      case "status" -> imports.tell(call, id(call));
      case "cancel" -> imports.cancel(call, id(call));
      case "hold" -> hold(call);
      case "reserve" -> reserve(call);
      default -> throw CommandError.SYNTAX;
    }
  }

  /** IMPORT [REPLICA] first last …: REPLICA reads from a replica to offload the source master. */
  private void begin(Call call) {
    boolean fromReplica = call.text(3).equalsIgnoreCase("replica");
    BitSet slots = slots(call, fromReplica ? 4 : 3);
    imports.begin(call, slots, fromReplica, () -> ReplicationId.random(random).toString());
  }

  /** Parses {@code ID id}, or returns null for {@code ALL}. */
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

  /** HOLD millis first last …: pauses writes, or resumes them with 0; replies with the offset. */
  private void hold(Call call) {
    long millis = call.longArgument(3);
    BitSet slots = slots(call, 4);
    if (millis <= 0) {
      cluster.handoffs().resume(call.client().id());
    } else {
      cluster.handoffs().pause(call.client().id(), slots, millis);
    }
    cluster.settle();
    call.reply().integer(imports.offset());
  }

  /** RESERVE millis epoch: extends the pause, and allows a claim with that epoch. */
  private void reserve(Call call) {
    long epoch = call.argc() == 5 ? call.longArgument(4) : -1;
    if (epoch < 0 || epoch > EPOCH_MAX) {
      throw CommandError.SYNTAX;
    }
    cluster.handoffs().reserve(call.client().id(), epoch, call.longArgument(3));
    call.reply().integer(epoch);
    cluster.settle();
  }
}
