package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Header;
import dev.millrace.engine.command.CommandError;
import java.util.BitSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The last step of an atomic slot migration: slot ownership passes from the source to the target.
 * The two nodes never accept writes to the slots at the same time. Two shards with voters use only
 * the pause, and then {@link SlotRequests}.
 *
 * <pre>
 *   target                                       source
 *   reserves epochs with a majority
 *                                   pause   ───► pauses writes to the slots, for one importer
 *   applies the source's last write,
 *   and waits for its own replicas
 *                                   reserve ───► learns the claim's epoch
 *   claims the slots with that epoch;
 *   writes wait here too            claim   ───► gives the slots up
 *   accepts writes                  ◄─── any packet that no longer lists them
 * </pre>
 *
 * <p>The target claims the slots with a {@linkplain EpochReservation reserved config epoch}, which
 * acts as a fencing token. If the source's write pause expires first, the source takes a greater
 * epoch, keeps the slots and resumes writes. No write is lost, because the target has not
 * acknowledged any yet.
 *
 * <p>A node takes part in only one handoff or manual failover at a time, because both operations
 * change its epoch.
 *
 * <p>Owned by: executor thread.
 */
public final class Handoffs {
  /** The longest write pause that an importing node may ask for in one request. */
  public static final long PAUSE_MILLIS_MAX = 1_000;

  private static final Logger LOG = LoggerFactory.getLogger(Handoffs.class);

  /** The result of the target's attempt to take ownership of the slots. */
  public enum Outcome {
    OWNED,
    /** Another master has the slots under a greater epoch. */
    LOST,
    /** This node has stopped leading its shard. Its successor learns the outcome. */
    UNKNOWN
  }

  private final World world;
  private final Host host;
  private final ClusterView known;
  private final Sender sender;
  private final DurableState durable;
  private Runnable resumeWrites = () -> {};
  private @Nullable SlotExport outgoing;
  private @Nullable EpochReservation reservation;
  private @Nullable SlotImport incoming;
  private @Nullable Runnable postponedFailover;

  Handoffs(World world, Host host, ClusterView known, Sender sender, DurableState durable) {
    this.world = world;
    this.host = host;
    this.known = known;
    this.sender = sender;
    this.durable = durable;
  }

  /** Sets the callback that resumes paused clients. */
  public void onResume(Runnable listener) {
    resumeWrites = listener;
  }

  /** Whether writes to any slot are paused. */
  public boolean isActive() {
    return outgoing != null || incoming != null;
  }

  /** Whether writes to a slot are paused. */
  public boolean isPaused(int slot) {
    return (outgoing != null && outgoing.slots.get(slot))
        || (incoming != null && incoming.slots.get(slot));
  }

  // Methods that run on the migration source

  /**
   * Pauses writes to the given slots for an importing node, or extends its existing pause.
   *
   * @param importer identifies the importer's connection
   */
  public void pause(long importer, BitSet slots, long millis) {
    SlotExport export = exportTo(importer);
    if (export == null || !export.slots.equals(slots)) {
      if (isActive() || sender.isPaused() || postponedFailover != null) {
        throw new CommandError("TRYAGAIN another slot migration or a failover is in progress");
      }
      slots.stream().forEach(this::requireStable);
      export = new SlotExport(importer, slots, host.offset(), known, sender, durable);
      outgoing = export;
    }
    export.extend(world.now() + Math.min(millis, PAUSE_MILLIS_MAX));
  }

  private void requireStable(int slot) {
    if (known.slots.owner(slot) != known.self()) {
      throw new CommandError("ERR slot " + slot + " is not owned by this node");
    }
    if (known.slots.migratingTo(slot) != null) {
      throw new CommandError("ERR slot " + slot + " is being migrated with MIGRATE");
    }
  }

  /**
   * Runs on the source of a slot migration. Keeps writes to the slots paused for longer, and allows
   * the target to take ownership with the given config epoch.
   */
  public void reserve(long importer, long epoch, long millis) {
    SlotExport export = exportTo(importer);
    if (export == null) {
      throw new CommandError("TRYAGAIN the write pause has expired");
    }
    export.reserve(epoch);
    export.extend(world.now() + Math.min(millis, PAUSE_MILLIS_MAX));
  }

  /** Ends the write pause requested by this importing node, if any. */
  public void resume(long importer) {
    SlotExport export = exportTo(importer);
    if (export != null) {
      export.end(this::exportEnded);
    }
  }

  /** Whether writes to these slots are paused, and have been since an offset in the given range. */
  boolean isPausedSince(BitSet slots, long earliestOffset, long latestOffset) {
    return outgoing != null
        && outgoing.isOpen()
        && outgoing.slots.equals(slots)
        && earliestOffset <= outgoing.startOffset
        && outgoing.startOffset <= latestOffset;
  }

  /** Ends the write pause of slots that this node has released ({@link SlotReleases}). */
  void released(BitSet slots) {
    if (outgoing != null && outgoing.slots.equals(slots)) {
      resume(outgoing.importer);
    }
  }

  private @Nullable SlotExport exportTo(long importer) {
    return outgoing != null && outgoing.importer == importer && outgoing.isOpen() ? outgoing : null;
  }

  private void exportEnded() {
    outgoing = null;
    resumeWrites.run();
  }

  // Methods that run on the migration target

  /**
   * Starts reserving config epochs for a slot handoff. Returns the epoch with which this node will
   * claim the slots.
   */
  public long reserveEpochs() {
    reservation = new EpochReservation(known, sender);
    reservation.announce();
    return reservation.claim;
  }

  /**
   * Whether the epochs for the next slot handoff are reserved, and a majority of the masters has
   * seen them.
   */
  public boolean hasEpochs() {
    return reservation != null && reservation.isGranted();
  }

  /**
   * Whether all replicas have acknowledged an offset. This includes failed replicas, because they
   * can return and be promoted.
   */
  public boolean isReplicated(long offset) {
    return host.replicasAt(offset) >= known.self().replicas().size();
  }

  /**
   * Claims ownership of fully imported slots. Writes to the slots wait until the outcome is known.
   *
   * @param copiedOffset the end of the imported data in this node's replication stream
   * @return false if nothing was claimed; {@code then} is not called in that case
   */
  public boolean claim(BitSet slots, Node source, long copiedOffset, Consumer<Outcome> then) {
    Node self = known.self();
    long epoch = reservation != null && reservation.isGranted() ? reservation.claim : 0;
    reservation = null;
    if (isActive()
        || sender.isPaused()
        || !self.isMaster()
        || !isReplicated(copiedOffset)
        || epoch <= Math.max(self.configEpoch, source.configEpoch)
        || slots.stream().anyMatch(slot -> known.slots.owner(slot) != source)) {
      return false;
    }
    known.hasReservedEpoch = true;
    self.configEpoch = epoch;
    slots.stream().forEach(slot -> known.slots.assign(slot, self));
    LOG.info("Claiming {} imported slots: configEpoch set to {}", slots.cardinality(), epoch);
    durable.saveBeforeSending();
    sender.broadcastPong();
    incoming = new SlotImport(slots, source, known, sender, world.now(), then);
    incoming.pingUnconfirmed();
    return true;
  }

  /** Called after a packet has been processed. */
  void onPacket(Header header) {
    Node from = incoming == null ? null : known.nodes.find(header.sender());
    if (incoming != null && from != null) {
      incoming.onPacket(from, header);
      decide(incoming);
    }
  }

  private void decide(SlotImport claim) {
    Outcome outcome = claim.outcome(world.now());
    if (outcome == null) {
      return;
    }
    incoming = null;
    known.hasReservedEpoch = false;
    if (outcome == Outcome.OWNED && !claim.isConfirmedBySource()) {
      known.raiseEpochTo(EpochReservation.override(claim.epoch));
      durable.saveBeforeSending();
      sender.broadcastPong();
    }
    claim.then.accept(outcome);
    resumeWrites.run();
  }

  // Methods that run on both source and target

  /** Postpones a replica's manual failover request until the current slot handoff has ended. */
  void postpone(Runnable failover) {
    postponedFailover = failover;
  }

  void tick() {
    if (reservation != null) {
      reservation.announce();
    }
    if (outgoing != null) {
      outgoing.expire(world.now(), this::exportEnded);
    }
    if (incoming != null) {
      incoming.pingUnconfirmed();
      decide(incoming);
    }
    Runnable failover = postponedFailover;
    if (failover != null && !isActive()) {
      postponedFailover = null;
      failover.run();
    }
  }
}
