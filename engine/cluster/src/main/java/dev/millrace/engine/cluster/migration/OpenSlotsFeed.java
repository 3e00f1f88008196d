package dev.millrace.engine.cluster.migration;

import static dev.millrace.engine.rewrite.CommandWriter.ascii;

import dev.millrace.engine.cluster.state.Cluster;
import dev.millrace.engine.cluster.state.Node;
import dev.millrace.engine.cluster.state.OpenSlots;
import dev.millrace.engine.cluster.state.SlotTable;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.generic.SlotDeletion;
import dev.millrace.engine.plugin.Attachments;
import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.plugin.TaggedPing;
import dev.millrace.engine.replication.role.LinkStatus;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Replicates the MIGRATING and IMPORTING slot states ({@link OpenSlots}). The states travel in the
 * replication stream, so a replica knows a slot's state before it applies the first DEL of a
 * MIGRATE.
 *
 * <p>Each state is sent as the argument of a PING, which stock servers ignore. Replicating CLUSTER
 * SETSLOT, as Valkey does, would make a Redis replica log a critical error.
 *
 * <p>Owned by: executor thread.
 */
public final class OpenSlotsFeed {
  private static final String PREFIX = "millrace:setslot ";
  public static final TaggedPing MESSAGES = new TaggedPing(PREFIX);
  private static final String ALL_STABLE = PREFIX + "all stable";
  private static final Pattern ONE_SLOT = Pattern.compile(PREFIX + "(\\d{1,5}) (\\w+) ?(\\w*)");
  private static final byte[] PING = ascii("PING");

  private final Cluster cluster;
  private final PluginContext server;

  /** The slots announced to replicas as MIGRATING or IMPORTING. */
  private final BitSet announced = new BitSet();

  private final Attachments attachments;
  private boolean everAnnounced;
  private boolean sending;

  public OpenSlotsFeed(Cluster cluster, PluginContext server) {
    this.cluster = cluster;
    this.server = server;
    this.attachments = new Attachments(server.replication());
  }

  /** Called when CLUSTER SETSLOT has changed a slot on this master. */
  public void changed(int slot) {
    if (server.replication().replicas().anyEverAttached()) {
      announce(slot);
    }
  }

  /**
   * Resends all MIGRATING and IMPORTING states to a new replica, because an RDB does not contain
   * them.
   */
  public void tick() {
    LinkStatus link = server.role().link();
    if (link != null) {
      noteFullSync(link);
    }
    if (link != null || server.clients().pauses().holdsWrites()) {

      return;
    }
    if (attachments.hasNew()) {
      // A slot may have been closed in the replica's gap, before this node restarted or took over.
      if (everAnnounced || attachments.hasSentBaseFirst()) {
        send(ALL_STABLE);
      }
      announced.clear();
      for (int slot = 0; slot < SlotTable.SLOTS; slot++) {
        announce(slot);
      }
    }

    // The answer to a request closes a slot without a command.
    announced.stream()
        .filter(slot -> !cluster.slots().isOpen(slot))
        .boxed()
        .toList()
        .forEach(this::announce);
  }

  private void announce(int slot) {
    Node target = cluster.slots().migratingTo(slot);
    Node source = cluster.slots().importingFrom(slot);
    if (target != null) {
      send(PREFIX + slot + " migrating " + target.id());
    } else if (source != null) {
      send(PREFIX + slot + " importing " + source.id());
    } else if (announced.get(slot)) {
      send(PREFIX + slot + " stable");
    }
    announced.set(slot, target != null || source != null);
  }

  private void send(String message) {
    everAnnounced = true;
    sending = true;
    try {
      server.commands().run(0, List.of(PING, ascii(message)));
    } finally {
      sending = false;
    }
  }

  /**
   * Handles the special PING that replicates a slot's migration state ({@link #MESSAGES}). A
   * replica applies the state.
   *
   * <p>The master runs this PING on itself, and this method adds it to the replication stream like
   * a write. That keeps it in order with the other writes of a transaction.
   */
  public void ping(Call call) {
    if (sending) {
      call.effect(2).argument(PING).argument(call.address(1), call.length(1));
    } else {
      received(call.text(1));
    }
  }

  private void received(String message) {
    Matcher one = ONE_SLOT.matcher(message);
    if (message.equals(ALL_STABLE)) {
      cluster.openSlots().masterClosedAll();
    } else if (one.matches() && Integer.parseInt(one.group(1)) < SlotTable.SLOTS) {
      masterSet(Integer.parseInt(one.group(1)), one.group(2), one.group(3));
    }
  }

  /**
   * Handles CLUSTER SYNCSLOTS, with which a Redis or Valkey master tells its replicas about atomic
   * slot migrations.
   */
  public void syncSlots(Call call) {
    SlotDeletion.syncSlots(call);
    String arguments =
        IntStream.range(2, call.argc()).mapToObj(call::text).collect(Collectors.joining(" "));
    LinkStatus link = server.role().link();
    if (link == null) {
      // This command is being replayed from the AOF, so it may come from an earlier master. Apply
      // it only if it ends a slot import, not if it starts one.
      cluster.masterImports().removeIfEnded(arguments);
    } else {
      noteFullSync(link);
      cluster.masterImports().onSyncSlots(arguments);
      cluster.changes().save(_ -> {});
    }
  }

  private void noteFullSync(LinkStatus link) {
    Map<String, String> fields = link.takeFullSyncFields();
    if (fields != null) {
      cluster.masterImports().fullSynced(fields);
      cluster.changes().save(_ -> {});
    }
  }

  /** Applies a CLUSTER SETSLOT replicated from this node's master. */
  public void masterSet(int slot, String state, String id) {
    switch (state.toLowerCase(Locale.ROOT)) {
      case "migrating" -> cluster.openSlots().masterMigrates(slot, id);
      case "importing" -> cluster.openSlots().masterImports(slot, id);
      default -> cluster.openSlots().masterClosed(slot);
    }
  }
}
