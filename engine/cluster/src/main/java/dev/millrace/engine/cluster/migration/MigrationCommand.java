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
 * Implements CLUSTER MIGRATION. As in Redis 8.4, clients send IMPORT, STATUS and CANCEL to the
 * target node. HOLD and RESERVE are internal subcommands that the target sends to the source node
 * ({@link Handoffs}).
 *
 * <p>Owned by: executor thread.
 */
public final class MigrationCommand implements CommandHandler {
  /**
   * The highest config epoch that RESERVE accepts, low enough that later increments cannot
   * overflow.
   */
  private static final long EPOCH_MAX = Long.MAX_VALUE / 2;

  private final Cluster cluster;
  private final Imports imports;
  private final SplittableRandom random;

  /** Creates the handler, which serves both the source and the target of a migration. */
  public MigrationCommand(Cluster cluster, Imports imports, SplittableRandom random) {
    this.cluster = cluster;
    this.imports = imports;
    this.random = random;
  }

  @Override
  public void run(Call call) {
    switch (call.text(2).toLowerCase(Locale.ROOT)) {
      case "import" -> begin(call);
      case "status" -> imports.replyStatus(call, id(call));
      case "cancel" -> imports.cancel(call, id(call));
      case "hold" -> hold(call);
      case "reserve" -> reserve(call);
      default -> throw CommandError.SYNTAX;
    }
  }

  /**
   * Handles {@code IMPORT [REPLICA] first last …}. With REPLICA, the data is read from a replica to
   * offload the source master.
   */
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

  /**
   * Handles {@code HOLD millis first last …}: pauses writes to the slots, or resumes them if millis
   * is 0. Replies with the replication offset.
   */
  private void hold(Call call) {
    long millis = call.longArgument(3);
    BitSet slots = slots(call, 4);
    if (millis <= 0) {
      cluster.handoffs().resume(call.client().id());
    } else {
      cluster.handoffs().pause(call.client().id(), slots, millis);
    }
    cluster.updateAndSave();
    call.reply().integer(imports.offset());
  }

  /**
   * Handles {@code RESERVE millis epoch}: extends the write pause, and lets the target take over
   * the slots with that config epoch.
   */
  private void reserve(Call call) {
    long epoch = call.argc() == 5 ? call.longArgument(4) : -1;
    if (epoch < 0 || epoch > EPOCH_MAX) {
      throw CommandError.SYNTAX;
    }
    cluster.handoffs().reserve(call.client().id(), epoch, call.longArgument(3));
    call.reply().integer(epoch);
    cluster.updateAndSave();
  }
}
