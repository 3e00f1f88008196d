package dev.millrace.engine.cluster.migration;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.cluster.migration.TargetNode.Source;
import dev.millrace.engine.cluster.state.Cluster;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.following.connection.MasterLinkSettings;
import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.protocol.ReplyWriter;
import java.util.ArrayDeque;
import java.util.BitSet;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages slot migrations to this node for CLUSTER MIGRATION. Only one runs at a time.
 *
 * <p>Owned by: executor thread.
 */
public final class Imports {
  private static final Logger LOG = LoggerFactory.getLogger(Imports.class);

  /** The number of migrations retained for STATUS. */
  private static final int RETAINED_TASKS = 32;

  private static final int FIELDS = 12;
  private static final long STOP_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final Cluster cluster;
  private final PluginContext server;
  private final Environment environment;
  private final Supplier<SlotFinder> finders;
  private final MasterLinkSettings settings;
  private final Copies copies;
  private final Leftovers leftovers;
  private final Deque<Task> tasks = new ArrayDeque<>();

  /** Each import's thread and its end. A cancelled import may outlast the start of the next. */
  private final Map<Thread, CompletableFuture<Boolean>> threads = new ConcurrentHashMap<>();

  private @Nullable TargetNode current;

  /**
   * Starts with no migrations.
   *
   * @param copies tracks the slots being imported
   * @param finders supplies one finder per thread
   */
  public Imports(
      Cluster cluster, PluginContext server, Copies copies, Supplier<SlotFinder> finders) {
    this.cluster = cluster;
    this.server = server;
    environment = server.machine().environment();
    this.finders = finders;
    settings = new SourceSettings(server.machine(), server.config(), server.toServers());
    this.copies = copies;
    leftovers = new Leftovers(cluster, copies, server.executor());
    copies.onForget(this::failImportOf);
  }

  /**
   * Fails a running CLUSTER MIGRATION import if SETSLOT IMPORTING is used on one of its slots. The
   * import's writes would otherwise mix with the keys sent by MIGRATE.
   */
  private void failImportOf(int slot) {
    if (current != null
        && isBusy()
        && !current.hasClaimed()
        && tasks.getFirst().slots().get(slot)) {
      String why = "slot " + slot + " is being migrated with MIGRATE";
      LOG.warn("Migration of slots {} to this node failed: {}", tasks.getFirst().ranges(), why);
      tasks.getFirst().end(Stage.FAILED, why, environment.currentTimeMillis());
      end();
    }
  }

  /** This node's replication offset. */
  long offset() {
    return server.replication().offset();
  }

  /** Called ten times a second once the dataset is loaded. */
  public void tick() {
    Task last = tasks.peekFirst();
    if (current != null && last != null) {
      if (last.stage().isOver()) {
        end();
      } else if (!copies.isWritable() && !current.hasClaimed()) {
        cancel(last, "this node has become a replica");
      }
    }
    leftovers.tick();
  }

  /** Cleans up after a migration whose thread has ended or is about to. */
  private void end() {
    if (current != null) {
      current.end();
      current = null;
    }
    leftovers.moving(new BitSet());
  }

  private void cancel(Task task, String why) {
    task.end(Stage.CANCELED, why, environment.currentTimeMillis());
    end();
  }

  /**
   * Ends the imports and waits for their threads, which need the executor until they have ended.
   * Called on the shutdown thread.
   */
  public void stop() {
    threads.values().removeIf(CompletableFuture::isDone);
    if (!threads.isEmpty()) {
      server.executor().execute(() -> cancel(tasks.getFirst(), "the server is shutting down"));
    }
    for (Map.Entry<Thread, CompletableFuture<Boolean>> running : threads.entrySet()) {
      running.getKey().interrupt();
      try {
        boolean _ = environment.await(running.getValue(), STOP_NANOS);
      } catch (ExecutionException | TimeoutException e) {
        LOG.warn("A slot import has not ended before the shutdown: {}", e.toString());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private boolean isBusy() {
    return current != null && !tasks.getFirst().stage().isOver();
  }

  // Subcommands

  /**
   * Starts importing these slots and replies with the migration ID.
   *
   * @param fromReplica whether to read from a replica of the source, if it has one
   */
  void begin(Call call, BitSet slots, boolean fromReplica, Supplier<String> newId) {
    if (!copies.isWritable()) {
      throw new CommandError("ERR only a master can import slots");
    }
    if (isBusy()) {
      throw new CommandError(
          "ERR only one import can run at a time, and another is in progress: "
              + tasks.getFirst().id());
    }
    Config config = server.config();
    Source source = TargetNode.source(cluster, config, slots, fromReplica);
    if (source == null) {
      throw new CommandError("ERR all slots must belong to the same other master");
    }
    if (slots.stream().anyMatch(slot -> cluster.slots().importingFrom(slot) != null)) {
      // Refuse, because the import would first delete the keys that MIGRATE has already moved here.
      throw new CommandError("ERR a slot is being imported with MIGRATE; finish that move first");
    }
    if (slots.intersects(cluster.requests().requested())) {
      throw new CommandError("ERR an earlier move of these slots waits for the source's answer");
    }
    end();
    leftovers.moving(slots);
    Task task = new Task(newId.get(), slots, source.id(), environment.currentTimeMillis());
    tasks.addFirst(task);
    if (tasks.size() > RETAINED_TASKS) {
      tasks.removeLast();
    }
    TargetNode target = new TargetNode(cluster, server, copies, fromReplica);
    current = target;
    start(new Move(task, target, finders.get(), settings));
    call.reply().bulk(task.id());
  }

  private void start(Move move) {
    CompletableFuture<Boolean> ended = new CompletableFuture<>();
    Thread thread =
        environment.newVirtualThread(
            "slot-import",
            () -> {
              try {
                move.run();
              } finally {
                ended.complete(true);
              }
            });
    threads.values().removeIf(CompletableFuture::isDone);
    threads.put(thread, ended);
    thread.start();
  }

  /** Cancels one migration, or all if {@code id} is null, and replies with the count. */
  void cancel(Call call, @Nullable String id) {
    int canceled = 0;
    for (Task task : chosen(id)) {
      if (current != null && !current.hasClaimed() && !task.stage().isOver()) {
        cancel(task, "");
        canceled++;
      }
    }
    call.reply().integer(canceled);
  }

  private List<Task> chosen(@Nullable String id) {
    return tasks.stream().filter(task -> id == null || task.id().equals(id)).toList();
  }

  /** Replies with the status of one migration, or of all if {@code id} is null. */
  void replyStatus(Call call, @Nullable String id) {
    List<Task> selected = chosen(id);
    call.reply().array(selected.size());
    selected.forEach(task -> replyStatus(call.reply(), task));
  }

  private void replyStatus(ReplyWriter reply, Task task) {
    reply.map(FIELDS);
    field(reply, "id", task.id());
    field(reply, "slots", task.ranges());
    field(reply, "source", task.source());
    field(reply, "dest", cluster.nodes().self().id());
    field(reply, "operation", "import");
    field(reply, "state", task.stage().label());
    field(reply, "last_error", task.lastError());
    number(reply, "retries", task.retries());
    number(reply, "create_time", task.createdMillis());
    number(reply, "start_time", task.createdMillis());
    number(reply, "end_time", task.endedMillis());
    number(reply, "write_pause_ms", task.writesHeldMillis());
  }

  private static void field(ReplyWriter reply, String name, String value) {
    reply.bulk(name);
    reply.bulk(value);
  }

  private static void number(ReplyWriter reply, String name, long value) {
    reply.bulk(name);
    reply.integer(value);
  }
}
