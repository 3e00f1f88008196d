package dev.millrace.engine.cluster.migration;

import dev.millrace.engine.cluster.state.Cluster;
import dev.millrace.engine.cluster.state.Node;
import dev.millrace.engine.cluster.state.SlotArguments;
import dev.millrace.engine.cluster.state.SlotChanges;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandHandler;
import java.util.Locale;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * CLUSTER SETSLOT, from a client or in the replication stream of a Valkey master.
 *
 * <p>Owned by: executor thread.
 */
public final class SetSlotCommand implements CommandHandler {
  private final Cluster cluster;
  private final SlotChanges changes;
  private final BiConsumer<Call, OptionalInt> replyWhenDurable;
  private final Supplier<OpenSlotsFeed> feed;

  /**
   * Creates the command.
   *
   * @param replyWhenDurable also takes the slot for which the source has been asked, if any
   */
  public SetSlotCommand(
      Cluster cluster,
      BiConsumer<Call, OptionalInt> replyWhenDurable,
      Supplier<OpenSlotsFeed> feed) {
    this.cluster = cluster;
    changes = cluster.changes().slots();
    this.replyWhenDurable = replyWhenDurable;
    this.feed = feed;
  }

  @Override
  public void run(Call call) {
    if (call.client().isMasterOrInternal()) {
      String id = call.argc() > 4 ? call.text(4) : "";
      feed.get().masterSet(SlotArguments.slot(call, 2), call.text(3), id);
      call.reply().ok();
    } else {
      change(call);
    }
  }

  private void change(Call call) {
    changes.requireMaster();
    int slot = SlotArguments.slot(call, 2);
    OptionalInt requested = OptionalInt.empty();
    switch (call.text(3).toLowerCase(Locale.ROOT) + " " + call.argc()) {
      case "migrating 5" -> changes.setMigrating(slot, call.text(4));
      case "importing 5" -> changes.setImporting(slot, call.text(4));
      case "node 5" -> requested = assign(slot, call.text(4));
      case "stable 4" -> changes.setStable(slot);
      default ->
          throw new CommandError(
              "ERR Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP");
    }
    feed.get().changed(slot);
    replyWhenDurable.accept(call, requested);
  }

  /** Between shards with voters, only the source's release moves a slot. */
  private OptionalInt assign(int slot, String id) {
    Node self = cluster.nodes().self();
    Node source = cluster.slots().importingFrom(slot);
    boolean wasOwn = cluster.slots().owner(slot) == self;
    if (!wasOwn
        && id.equals(self.id())
        && source != null
        && cluster.requests().isNeededFor(source)) {
      cluster.requests().request(slot, source);
      return OptionalInt.of(slot);
    }
    changes.setOwner(slot, id);
    Node owner = Objects.requireNonNull(cluster.slots().owner(slot));
    if (wasOwn && owner != self) {
      cluster.releases().assigned(slot, owner);
    }
    return OptionalInt.empty();
  }
}
