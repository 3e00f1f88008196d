package dev.millrace.engine.cluster.state.simulated;

import dev.millrace.engine.cluster.state.Host;
import dev.millrace.engine.cluster.state.MasterData;
import dev.millrace.engine.cluster.state.MasterData.Finding;
import dev.millrace.engine.cluster.state.Node;
import dev.millrace.engine.cluster.state.SlotTable;
import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.cluster.wire.Body;
import dev.millrace.engine.promotion.PromotionRule;
import dev.millrace.engine.promotion.ReplicaFacts;
import dev.millrace.engine.promotion.ReplicaFacts.Content;
import dev.millrace.engine.simulation.InvariantViolation;
import dev.millrace.engine.simulation.Writes;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A model of the server behind a cluster node: it accepts client writes and replicates from its
 * master. Its data survives a crash.
 */
final class SimulatedServer implements Host {
  private static final int WRITE_MILLIS = 60;
  private static final int COPY_MILLIS = 50;
  private static final int FIRST_COPY_MILLIS = 1_000;
  private static final int LINK_TIMEOUT_MILLIS = 5_000;
  private static final int WRITE_BYTES = 100;
  private static final long NEVER = Long.MAX_VALUE / 2;

  /**
   * The server's data.
   *
   * @param dataset the ID of the last write applied, which stands for the whole contents of the
   *     dataset
   * @param slots the slots that have keys; immutable
   * @param counters the counters that {@link CountingWriters} increments, by slot; immutable
   */
  record Data(int dataset, long offset, BitSet slots, Map<Integer, Long> counters) {
    static final Data NONE = new Data(0, 0, new BitSet(), Map.of());
  }

  private final SimulatedNode node;
  private final Network network;
  private final Writes writes;
  private Data data = Data.NONE;

  /** The IP address of the master; empty if this server is a master. */
  private String masterIp = "";

  /** Incremented on each change of master, so that data from an earlier link is ignored. */
  private int linkGeneration;

  private long copiedMillis;
  private int lagMillis;
  private long stalledUntilMillis;
  private boolean holdsWrites;

  private boolean hasAcceptedWrites;

  SimulatedServer(SimulatedNode node, Writes writes) {
    this.node = node;
    this.network = node.network;
    this.writes = writes;
  }

  /** Starts as a replica of {@code ip}, or as a master if {@code ip} is empty. */
  void start(String ip) {
    InvariantViolation.unless(
        ip.isEmpty() || !hasAcceptedWrites,
        "%s has taken writes as a master, and is a replica after a crash",
        node);
    holdsWrites = false;
    follow(ip);
    generateWrites();
  }

  Data data() {
    return data;
  }

  void restore(Data older) {
    data = older;
    hasAcceptedWrites = false;
  }

  /** Whether the dataset contains the write. */
  boolean has(int write) {
    return writes.has(data.dataset, write);
  }

  int dataset() {
    return data.dataset;
  }

  boolean isMaster() {
    return masterIp.isEmpty();
  }

  boolean acceptsWrites() {
    return isMaster() && !holdsWrites;
  }

  /** The master of this server; null if this is a master or no node has the master's address. */
  @Nullable SimulatedNode master() {
    return network.at(masterIp);
  }

  /** Sets the replication lag. */
  void lag(int millis) {
    lagMillis = millis;
  }

  /** Stalls the replication link for {@code millis}, while the cluster bus keeps working. */
  void stall(int millis) {
    stalledUntilMillis = node.clock() + millis;
  }

  // Writes

  /**
   * Periodically tries a write to a random slot, which succeeds only if this node serves the slot.
   */
  private void generateWrites() {
    int slot = network.random.nextInt(SlotTable.SLOTS);
    if (isMaster()
        && node.cluster().slots().isServedHere(slot)
        && (!holdsWrites || network.injectedBug == Mistake.DEAF_MASTER)) {
      write(slot, true);
      hasAcceptedWrites = true;
    }
    node.after(1 + network.random.nextInt(WRITE_MILLIS), this::generateWrites);
  }

  /**
   * Applies a write to the slot.
   *
   * @param keys whether the slot contains any keys after the write
   */
  void write(int slot, boolean keys) {
    BitSet slots = (BitSet) data.slots.clone();
    slots.set(slot, keys);
    int bytes = 1 + network.random.nextInt(WRITE_BYTES);
    data = new Data(writes.write(data.dataset), data.offset + bytes, slots, data.counters);
  }

  long counter(int slot) {
    return data.counters.getOrDefault(slot, 0L);
  }

  void counter(int slot, long value) {
    Map<Integer, Long> counters = new HashMap<>(data.counters);
    counters.put(slot, value);
    data = new Data(writes.write(data.dataset), data.offset + 1, data.slots, counters);
  }

  // Replication

  private void follow(String ip) {
    masterIp = ip;
    hasAcceptedWrites = false;
    copiedMillis = 0;
    int link = ++linkGeneration;
    if (!isMaster()) {
      node.after(network.random.nextInt(FIRST_COPY_MILLIS), () -> copy(link));
    }
  }

  /** Copies the master's current data and schedules the next copy. */
  private void copy(int link) {
    if (link != linkGeneration) {
      return;
    }
    SimulatedNode from = master();
    if (from != null
        && node.clock() >= stalledUntilMillis
        && from.isResponsive()
        && network.connects(node, from)
        && mayCopy(from)) {
      Data masterData = from.server.data;
      long sentMillis = node.clock();
      network.timeline.after(
          network.latency() + lagMillis,
          () -> node.receive(() -> applyCopy(link, sentMillis, masterData)));
    }
    node.after(1 + network.random.nextInt(COPY_MILLIS), () -> copy(link));
  }

  /**
   * Whether this replica may sync from the given node. Mirrors the checks of {@code MasterGuard}.
   */
  private boolean mayCopy(SimulatedNode from) {
    Node master = node.self().master();
    if (master == null || !master.id().equals(from.self().id())) {
      return false;
    }
    if (!network.hasRestoredVolumes) {
      return true;
    }
    MasterData guard = node.cluster().masterData();
    SimulatedServer other = from.server;
    if (!other.isMaster() || guard.isMasterInDoubt()) {
      return false;
    }
    if (!other.has(data.dataset) && guard.mayHaveLeftShard()) {
      return false;
    }
    Finding loss = other.data.offset < data.offset ? Finding.BEHIND : Finding.DIVERGED;
    if (guard.checked(master.id(), other.has(data.dataset) ? Finding.INTACT : loss)) {
      copiedMillis = 0;
      return false;
    }
    return true;
  }

  private void applyCopy(int link, long sentMillis, Data copy) {
    if (link == linkGeneration && sentMillis > copiedMillis) {
      copiedMillis = sentMillis;
      data = copy;
    }
  }

  @Override
  public long offset() {
    SimulatedNode master = network.injectedBug == Mistake.BOASTFUL_REPLICA ? master() : null;
    return master == null ? data.offset : master.server.data.offset;
  }

  @Override
  public long replicasAt(long offset) {
    return network.nodes.stream()
        .map(other -> other.server)
        .filter(other -> other.masterIp.equals(node.ip()) && other.copiedMillis > 0)
        .filter(other -> other.data.offset >= offset)
        .count();
  }

  @Override
  public ReplicaFacts facts() {
    return new ReplicaFacts(
        Content.COMPLETE,
        ReplicaFacts.UNKNOWN,
        masterIdleMillis(),
        0,
        PromotionRule.NO_LIMIT,
        null);
  }

  private long masterIdleMillis() {
    if (isMaster()) {
      return 0;
    }
    return copiedMillis == 0 ? NEVER : node.clock() - copiedMillis;
  }

  @Override
  public boolean isLinkUp() {
    return !isMaster() && masterIdleMillis() < LINK_TIMEOUT_MILLIS;
  }

  @Override
  public boolean isFollowing() {
    return !isMaster();
  }

  @Override
  public void follow(Address address) {
    network.trace("follows " + address.ip());
    follow(address.ip());
  }

  @Override
  public void promote() {
    network.trace("takes writes");
    follow("");
  }

  // Keys

  @Override
  public long keys() {
    return data.slots.cardinality();
  }

  @Override
  public long keys(int slot) {
    return data.slots.get(slot) ? 1 : 0;
  }

  @Override
  public void drop(int slot) {
    write(slot, false);
  }

  /**
   * Does nothing. No keys are left over from a moved slot, because {@link #drop} deletes them
   * immediately.
   */
  @Override
  public void deleteCopies(int slot) {}

  @Override
  public void flush() {
    data = new Data(writes.write(data.dataset), data.offset, new BitSet(), Map.of());
  }

  @Override
  public void holdWrites(boolean held) {
    holdsWrites = held;
  }

  // Pub/Sub

  @Override
  public void leftShard(int slot) {}

  @Override
  public void deliver(Body.Message message, boolean toShard) {}

  @Override
  public String toString() {
    return (isMaster() ? "a master" : "a replica of " + master()) + " at write " + data.dataset;
  }
}
