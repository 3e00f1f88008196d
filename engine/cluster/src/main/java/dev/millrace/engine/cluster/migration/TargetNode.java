package dev.millrace.engine.cluster.migration;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.cluster.state.Cluster;
import dev.millrace.engine.cluster.state.Handoffs.Outcome;
import dev.millrace.engine.cluster.state.Node;
import dev.millrace.engine.cluster.state.RecordKeeper;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.keyspace.SourceFacts;
import dev.millrace.engine.pipeline.ExecutorCalls;
import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.protocol.CommandLookup;
import dev.millrace.engine.protocol.RequestBuffer;
import dev.millrace.engine.replication.attached.Replica;
import java.util.BitSet;
import java.util.Comparator;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives the slot migration threads access to the importing node. Their work runs on the executor in
 * short steps, so that clients keep at least half of the executor's time.
 *
 * <p>Threads: any but the executor, unless noted otherwise.
 */
final class TargetNode {
  /** The back-off while the journal or replicas cannot keep up. */
  private static final long NO_ROOM_NANOS = 1_000_000;

  private static final long NO_ROOM = -1;

  private final boolean fromReplica;
  private final Cluster cluster;
  private final PluginContext server;
  private final ExecutorCalls executor;
  private final Copies copies;
  private volatile SourceFacts sourceFacts = SourceFacts.NONE;

  // These flags are for the executor thread only. "complete" means that the source's RDB and all
  // later writes were applied. "claimed" means that this node has announced that it owns the slots.
  // "ended" means that the migration is over.
  private boolean complete;
  private boolean claimed;
  private boolean ended;

  /**
   * Creates the target of one migration.
   *
   * @param fromReplica whether to read from a replica of the source, if it has one
   */
  TargetNode(Cluster cluster, PluginContext server, Copies copies, boolean fromReplica) {
    this.fromReplica = fromReplica;
    this.cluster = cluster;
    this.server = server;
    this.executor = new ExecutorCalls(server.executor());
    this.copies = copies;
  }

  /**
   * The master that slots are imported from.
   *
   * @param stream the node that serves the RDB and the stream: the master or one of its replicas
   */
  record Source(String id, ReplicaOf address, ReplicaOf stream) {}

  Environment environment() {
    return server.machine().environment();
  }

  Config config() {
    return server.config();
  }

  void sourceFacts(SourceFacts facts) {
    sourceFacts = facts;
  }

  CommandLookup lookup() {
    return server.commands().lookup();
  }

  /** Runs a query on the executor and waits for the result. */
  <T> T ask(Supplier<T> query) {
    return executor.query(() -> {
      requireActive();
      return query.get();
    });
  }

  /**
   * Whether this node has announced ownership of the slots, after which the import cannot be
   * cancelled. Executor thread.
   */
  boolean hasClaimed() {
    return claimed;
  }

  /** Ends the migration and rejects any further work for it. Executor thread. */
  void end() {
    ended = true;
  }

  /**
   * Finds the owner of these slots.
   *
   * @return null unless a single other master owns all of them
   */
  @Nullable Source sourceOf(BitSet slots) {
    return ask(() -> source(cluster, config(), slots, fromReplica));
  }

  /** Like {@link #sourceOf}, but called on the executor thread. */
  static @Nullable Source source(
      Cluster cluster, Config config, BitSet slots, boolean fromReplica) {
    Node owner = cluster.slots().owner(slots.nextSetBit(0));
    boolean one = slots.stream().allMatch(slot -> cluster.slots().owner(slot) == owner);
    if (owner == null || !one || owner == cluster.nodes().self()) {
      return null;
    }
    ReplicaOf address = address(owner, config);
    ReplicaOf stream =
        cluster.nodes().all().stream()
            .filter(node -> fromReplica && node.master() == owner && isReachable(node))
            .min(Comparator.comparing(Node::id))
            .map(node -> address(node, config))
            .orElse(address);
    return new Source(owner.id(), address, stream);
  }

  private static boolean isReachable(Node node) {
    return node.address().port() != 0 && !node.isFailing();
  }

  private static ReplicaOf address(Node node, Config config) {
    int port = node.address().portFor(config.tls.replication.value(), config.tls.cluster.value());
    return new ReplicaOf(node.address().ip(), port);
  }

  /** Submits a task to the executor without waiting for it. */
  void execute(Runnable work) {
    executor.submit(work);
  }

  /**
   * Whether imported writes may be applied now: the replication stream has room, and writes are not
   * paused. Executor thread.
   */
  boolean hasRoom() {
    return ended || (server.replication().hasRoom() && !server.clients().pauses().holdsWrites());
  }

  /**
   * Applies a batch of the source's writes. Executor thread.
   *
   * @throws CancellationException once this node has taken over the slots. The source then deletes
   *     the migrated keys, and those deletions must not be applied here.
   */
  void run(RequestBuffer batch) {
    requireActive();
    requireWritable();
    requireMemory();
    String failed = server.commands().runMigrated(batch, sourceFacts);
    if (failed != null) {
      complete = false;
      throw new IllegalStateException("this node cannot apply what the source sent: " + failed);
    }
  }

  private void requireWritable() {
    if (claimed) {
      throw new CancellationException("the slots have already been imported");
    }
    if (!copies.isWritable()) {
      complete = false;
      throw new IllegalStateException("this node has become a replica");
    }
  }

  private void requireActive() {
    if (ended) {
      throw new CancellationException("the migration has ended");
    }
  }

  private void requireMemory() {
    long limit = config().memory.maxmemory.value();
    if (limit != 0
        && server.keyspace().usedBytes() > limit
        && server.keyspace().evictionPolicy() == EvictionPolicy.NOEVICTION) {
      complete = false;
      throw new OutOfRoomException();
    }
  }

  /** Thrown when the imported keys exceed {@code maxmemory}. */
  static final class OutOfRoomException extends RuntimeException {
    private static final long serialVersionUID = 1;

    OutOfRoomException() {
      super("the slots do not fit within this node's maxmemory");
    }
  }

  /** Deletes all local keys of the slots in preparation for a full sync. */
  void begin(BitSet slots) {
    int[] filled =
        ask(() -> {
          requireWritable();
          complete = false;
          copies.mark(slots);
          return slots.stream().filter(slot -> server.keyspace().slots().keys(slot) > 0).toArray();
        });
    boolean[] more = new boolean[1];
    for (int i = filled.length - 1; i >= 0; i--) {
      int slot = filled[i];
      do {
        runSlice(() -> more[0] = copies.deleteSome(slot));
      } while (more[0]);
    }
    runSlice(() -> copies.mark(slots));
  }

  /** Records that the slots have been loaded from the source's RDB. */
  void markBaseLoaded() {
    boolean _ = ask(() -> complete = true);
  }

  /** Whether a client has flushed this node, deleting the imported keys. */
  boolean wasFlushed(BitSet slots) {
    return ask(() -> complete && !copies.areMarked(slots));
  }

  /**
   * Waits until this node can accept writes, and runs a short task on the executor. The calling
   * thread then sleeps for as long as the task took, which leaves half of the executor's time to
   * clients.
   */
  private void runSlice(Runnable work) {
    long nanos = ask(() -> timed(work));
    while (nanos == NO_ROOM) {
      environment().parkNanos(NO_ROOM_NANOS);
      nanos = ask(() -> timed(work));
    }
    environment().parkNanos(nanos);
  }

  private long timed(Runnable work) {
    if (!hasRoom()) {
      return NO_ROOM;
    }
    requireWritable();
    long start = environment().nanoTime();
    work.run();
    return environment().nanoTime() - start;
  }

  /**
   * Saves nodes.conf and waits for the save to finish. This is done before the slot handoff to keep
   * the write pause short.
   *
   * <p>The first save after an import is slow, because it waits behind the import's pending disk
   * writes. The handoff's own save, which happens while clients are paused, is then fast.
   */
  void saveNodeFile() {
    CompletableFuture<Void> saved = new CompletableFuture<>();
    ask(() -> {
      cluster.changes().save(failure -> saved.complete(null));
      return true;
    });
    saved.join();
  }

  /**
   * Starts reserving config epochs for the slot handoff. Returns the epoch with which this node
   * will take over the slots.
   */
  long reserveEpochs() {
    return ask(cluster.handoffs()::reserveEpochs);
  }

  boolean hasEpochs() {
    return ask(cluster.handoffs()::hasEpochs);
  }

  /**
   * Sends REPLCONF GETACK to this node's replicas, and returns the offset to wait for. That is the
   * offset before the GETACK, because a stock replica's ACK excludes the GETACK itself.
   */
  long requestAcks() {
    return ask(() -> {
      long written = server.replication().offset();
      if (!cluster.nodes().self().replicas().isEmpty()
          && !server.clients().pauses().holdsWrites()) {
        long _ = server.replication().requestAcks();
      }
      return written;
    });
  }

  /** Starts an fsync of the AOF, and returns the offset to wait for. */
  long requestFsync() {
    long offset = ask(server.replication()::offset);
    if (!isFsynced(offset)) {
      runSlice(server.replication()::requestFsync);
    }
    return offset;
  }

  /** True also if a restart would load no AOF. */
  boolean isFsynced(long offset) {
    long durable = ask(server.replication()::durableOffset);
    return durable < 0 || durable >= offset;
  }

  /** Whether the AOF is as safe up to an offset as {@code appendfsync} requires of new writes. */
  boolean hasStored(long offset) {
    return ask(() -> server.replication().hasStored(offset));
  }

  /** Whether all replicas have acknowledged an offset. */
  boolean isReplicated(long offset) {
    return ask(() -> cluster.handoffs().isReplicated(offset));
  }

  /** Whether a replica of this node is in a full sync. */
  boolean isSyncingReplica() {
    return ask(() ->
        server.replication().replicas().attached().stream()
            .anyMatch(replica -> replica.isServer() && replica.state() != Replica.State.ONLINE));
  }

  /** Whether the source must release the slots, because both shards have voters. */
  boolean mustRequest(Source from) {
    return ask(() -> {
      Node source = cluster.nodes().find(from.id());
      return source != null && cluster.requests().isNeededFor(source);
    });
  }

  /**
   * Asks the source for the imported slots. Does nothing unless they are fully copied.
   *
   * @param sourceOffset the offset of the source's stream up to which they are copied
   * @return a future for the outcome; null if no request was made
   */
  @Nullable CompletableFuture<Outcome> request(BitSet slots, Source from, long sourceOffset) {
    return ask(() -> {
      Node source = cluster.nodes().find(from.id());
      if (source == null || !isCopied(slots) || !cluster.requests().isNeededFor(source)) {
        return null;
      }
      claimed = true;
      cluster.requests().requestCopied(slots, source, sourceOffset);
      CompletableFuture<Outcome> decided = new CompletableFuture<>();
      cluster
          .recordKeeper()
          .await(
              () -> !slots.intersects(cluster.requests().requested()),
              RecordKeeper.NO_LIMIT,
              result -> {
                Outcome outcome = outcomeOf(result, slots);
                complete = false;
                claimed = outcome != Outcome.LOST;
                decided.complete(outcome);
              });
      return decided;
    });
  }

  private Outcome outcomeOf(RecordKeeper.Result result, BitSet slots) {
    if (result != RecordKeeper.Result.COMMITTED) {
      return Outcome.UNKNOWN;
    }
    Node self = cluster.nodes().self();
    return slots.stream().allMatch(slot -> cluster.slots().owner(slot) == self)
        ? Outcome.OWNED
        : Outcome.LOST;
  }

  private boolean isCopied(BitSet slots) {
    return complete && copies.areMarked(slots) && copies.isWritable();
  }

  /**
   * Tries to take ownership of the imported slots. Does nothing unless they are fully copied and
   * the migration source still owns them.
   *
   * @return a future for the outcome; null if no attempt was made
   */
  @Nullable CompletableFuture<Outcome> claim(BitSet slots, Source from, long copiedOffset) {
    return ask(() -> {
      Node source = cluster.nodes().find(from.id());
      if (source == null || !isCopied(slots)) {
        return null;
      }
      CompletableFuture<Outcome> decided = new CompletableFuture<>();
      claimed =
          cluster
              .handoffs()
              .claim(
                  slots,
                  source,
                  copiedOffset,
                  outcome -> {
                    complete = false;
                    claimed = outcome == Outcome.OWNED;
                    if (claimed && copies.isWritable()) {
                      copies.unmark(slots);
                    }
                    decided.complete(outcome);
                  });
      cluster.updateAndSave();
      return claimed ? decided : null;
    });
  }
}
