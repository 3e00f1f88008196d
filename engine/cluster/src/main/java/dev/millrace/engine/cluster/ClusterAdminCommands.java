package dev.millrace.engine.cluster;

import dev.millrace.engine.admin.clients.Waiting;
import dev.millrace.engine.cluster.state.Changes;
import dev.millrace.engine.cluster.state.Changes.Failover;
import dev.millrace.engine.cluster.state.Cluster;
import dev.millrace.engine.cluster.state.Settings;
import dev.millrace.engine.cluster.state.SlotArguments;
import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.protocol.ReplyWriter;
import io.netty.util.NetUtil;
import java.util.Locale;
import java.util.OptionalInt;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Parses and runs the CLUSTER subcommands that change the configuration.
 *
 * <p>Owned by: executor thread.
 */
final class ClusterAdminCommands {
  private static final long PATIENCE_MILLIS_MIN = 10_000;
  private static final String DEPOSED =
      "UNCOMMITTED Leadership lost; the change may or may not have been committed.";
  private static final String TIMED_OUT =
      "TRYAGAIN The change has not been committed in time, but may still happen. It needs this"
          + " shard's in-sync replicas and, to assign an imported slot, the source's leader";

  private final Cluster cluster;
  private final Settings settings;
  private final Changes changes;
  private final Supplier<Clients> clients;

  ClusterAdminCommands(Cluster cluster, Supplier<Clients> clients, Settings settings) {
    this.settings = settings;
    this.cluster = cluster;
    this.changes = cluster.changes();
    this.clients = clients;
  }

  /** Returns the handler of a mutating subcommand, or null for any other name. */
  @Nullable CommandHandler handlerFor(String subcommand) {
    return switch (subcommand) {
      case "addslots" -> commitThenOk(call -> changes.slots().addSlots(slots(call)));
      case "delslots" -> commitThenOk(call -> changes.slots().deleteSlots(slots(call)));
      case "addslotsrange" ->
          commitThenOk(call -> changes.slots().addSlots(SlotArguments.ranges(call, 2)));
      case "delslotsrange" ->
          commitThenOk(call -> changes.slots().deleteSlots(SlotArguments.ranges(call, 2)));
      case "flushslots" -> commitThenOk(call -> changes.slots().flushSlots());
      case "bumpepoch" -> this::bumpEpoch;
      case "set-config-epoch" ->
          commitThenOk(call -> changes.slots().setEpoch(call.longArgument(2)));
      case "meet" -> saveThenOk(this::meet);
      case "forget" -> saveThenOk(call -> changes.forget(call.text(2)));
      case "replicate" -> saveThenOk(call -> changes.replicate(call.text(2)));
      case "failover" -> saveThenOk(this::failover);
      case "reset" -> commitThenOk(this::reset);
      case "saveconfig" -> saveThenOk(call -> changes.save(_ -> {}));
      default -> null;
    };
  }

  /**
   * Wraps a handler that changes the cluster configuration. The wrapper replies OK once the change
   * is on disk.
   */
  private CommandHandler saveThenOk(CommandHandler change) {
    return call -> {
      change.run(call);
      replyWhenSaved(call, ReplyWriter::ok);
    };
  }

  /**
   * Replies only after the cluster config file is saved. For example, a resharding tool assigns a
   * slot to this node, waits for the reply, and then makes the old owner release the slot. If a
   * crash could still undo the assignment, the slot could end up with no owner.
   */
  private void replyWhenSaved(Call call, Consumer<ReplyWriter> done) {
    if (call.client().connection() == null) {
      changes.save(failure -> {});
      done.accept(call.reply());
    } else {
      Waiting waiting = Waiting.begin(clients.get(), call);
      save(waiting, done);
    }
    cluster.updateAndSave();
  }

  /** Like {@link #saveThenOk}, for a change of this node's slots or epoch. */
  private CommandHandler commitThenOk(CommandHandler change) {
    return call -> {
      change.run(call);
      replyWhenCommitted(call, ReplyWriter::ok);
    };
  }

  private void replyWhenCommitted(Call call, Consumer<ReplyWriter> done) {
    if (call.client().connection() == null || cluster.recordKeeper().isCommitted()) {
      replyWhenSaved(call, done);
    } else {
      Waiting waiting = Waiting.begin(clients.get(), call);
      whenCommitted(waiting, () -> true, () -> save(waiting, done));
      cluster.updateAndSave();
    }
  }

  private void save(Waiting waiting, Consumer<ReplyWriter> done) {
    changes.saveChanges(failure ->
        waiting.end(client -> {
          if (failure == null) {
            done.accept(client.reply());
          } else {
            client.reply().error("ERR error saving the cluster node config: " + failure);
          }
        }));
  }

  /**
   * Replies to SETSLOT. With voters, the commit makes a change of the shard's own slots durable, so
   * the reply does not wait for nodes.conf as well.
   *
   * @param requested the slot for which the command has asked the source, if any
   */
  void replyToSetSlot(Call call, OptionalInt requested) {
    if (call.client().connection() == null
        || (requested.isEmpty() && cluster.recordKeeper().isCommitted())) {
      replyWhenSaved(call, ReplyWriter::ok);
      return;
    }
    Waiting waiting = Waiting.begin(clients.get(), call);
    whenCommitted(
        waiting,
        () -> requested.stream().noneMatch(cluster.requests().requested()::get),
        () -> waiting.end(client -> replyToRequest(client.reply(), requested)));
    cluster.updateAndSave();
  }

  private void replyToRequest(ReplyWriter reply, OptionalInt requested) {
    if (requested.stream()
        .allMatch(slot -> cluster.slots().owner(slot) == cluster.nodes().self())) {
      reply.ok();
    } else {
      reply.error(
          "ERR The source has not released hash slot "
              + requested.getAsInt()
              + ": it still holds keys of it, or is not migrating it to this node");
    }
  }

  private void whenCommitted(Waiting waiting, BooleanSupplier isDecided, Runnable then) {
    cluster
        .recordKeeper()
        .await(
            isDecided,
            Math.max(PATIENCE_MILLIS_MIN, settings.nodeTimeout()),
            result -> {
              switch (result) {
                case COMMITTED -> then.run();
                case DEPOSED -> waiting.end(client -> client.reply().error(DEPOSED));
                case TIMED_OUT -> waiting.end(client -> client.reply().error(TIMED_OUT));
              }
            });
  }

  private static String lowerCaseArgument(Call call, int argument) {
    return call.text(argument).toLowerCase(Locale.ROOT);
  }

  private static int[] slots(Call call) {
    return IntStream.range(2, call.argc()).map(i -> SlotArguments.slot(call, i)).toArray();
  }

  private void bumpEpoch(Call call) {
    boolean bumped = changes.slots().bumpEpoch();
    long epoch = cluster.nodes().self().configEpoch();
    replyWhenCommitted(call, reply -> reply.simple((bumped ? "BUMPED " : "STILL ") + epoch));
  }

  private void meet(Call call) {
    String host = call.text(2);
    long port =
        call.longArgument(
            3, new CommandError("ERR Invalid TCP base port specified: " + call.text(3)));
    long busPort =
        call.argc() > 4
            ? call.longArgument(
                4, new CommandError("ERR Invalid TCP bus port specified: " + call.text(4)))
            : port + Address.BUS_PORT_OFFSET;
    byte[] address = NetUtil.createByteArrayFromIpAddressString(host);
    String ip = address == null ? "" : NetUtil.bytesToIpAddress(address);
    changes.meet(ip, port, busPort, host + ":" + call.text(3));
  }

  private void failover(Call call) {
    changes.failover(
        switch (call.argc() == 2
            ? ""
            : lowerCaseArgument(call, 2) + (call.argc() > 3 ? " …" : "")) {
          case "" -> Failover.AGREED;
          case "force" -> Failover.FORCED;
          case "takeover" -> Failover.TAKEN;
          default -> throw CommandError.SYNTAX;
        });
  }

  private void reset(Call call) {
    switch (call.argc() == 2
        ? "soft"
        : lowerCaseArgument(call, 2) + (call.argc() > 3 ? " …" : "")) {
      case "soft" -> changes.reset(false);
      case "hard" -> changes.reset(true);
      default -> throw CommandError.SYNTAX;
    }
  }
}
