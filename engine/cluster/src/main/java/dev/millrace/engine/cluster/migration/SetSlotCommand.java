package dev.millrace.engine.cluster.migration;

import dev.millrace.engine.cluster.state.SlotArguments;
import dev.millrace.engine.cluster.state.SlotChanges;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandHandler;
import java.util.Locale;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * CLUSTER SETSLOT, from a client or in the replication stream of a Valkey master.
 *
 * <p>Owned by: executor thread.
 */
public final class SetSlotCommand implements CommandHandler {
  private final CommandHandler fromClient;
  private final Supplier<OpenSlotsFeed> feed;

  /**
   * Creates the command.
   *
   * @param saved wraps a handler so that its reply waits until nodes.conf is saved
   */
  public SetSlotCommand(
      SlotChanges changes, UnaryOperator<CommandHandler> saved, Supplier<OpenSlotsFeed> feed) {
    this.feed = feed;
    this.fromClient = saved.apply(call -> change(changes, call));
  }

  @Override
  public void run(Call call) {
    if (call.client().isMasterOrInternal()) {
      String id = call.argc() > 4 ? call.text(4) : "";
      feed.get().masterSet(SlotArguments.slot(call, 2), call.text(3), id);
      call.reply().ok();
    } else {
      fromClient.run(call);
    }
  }

  private void change(SlotChanges changes, Call call) {
    changes.requireMaster();
    int slot = SlotArguments.slot(call, 2);
    switch (call.text(3).toLowerCase(Locale.ROOT) + " " + call.argc()) {
      case "migrating 5" -> changes.setMigrating(slot, call.text(4));
      case "importing 5" -> changes.setImporting(slot, call.text(4));
      case "node 5" -> changes.setOwner(slot, call.text(4));
      case "stable 4" -> changes.setStable(slot);
      default ->
          throw new CommandError(
              "ERR Invalid CLUSTER SETSLOT action or number of arguments. Try CLUSTER HELP");
    }
    feed.get().changed(slot);
  }
}
