package dev.millrace.engine.command;

import dev.millrace.engine.protocol.Request;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.EnumSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a command must wait before it runs. There are two kinds of wait.
 *
 * <p>The whole server is <em>paused</em> during {@code CLIENT PAUSE}, a failover or a shutdown (see
 * {@link Holder}). The dataset must not change during a pause, so expiry, eviction and replication
 * from a master stop too.
 *
 * <p>Individual commands are <em>delayed</em> by disk backpressure, a slot handoff or {@code
 * MIGRATE}. These delays last for a bounded time.
 *
 * <p>Owned by: executor thread.
 */
public final class Pauses {
  /** Why a command waits. */
  public enum Reason {
    NONE,
    SHUTDOWN,
    FAILOVER,
    CLIENT_PAUSE,
    DISK,
    SLOT_HANDOFF,
    SLOT_ARRIVAL,
    MIGRATE
  }

  /**
   * A subsystem that can pause all writes. Only that subsystem can end its pause; CLIENT UNPAUSE
   * cannot.
   */
  public enum Holder {
    FAILOVER,
    CLUSTER,
    SHUTDOWN
  }

  /**
   * Which commands must wait when the disk cannot keep up. The constants are ordered from least to
   * most restrictive.
   */
  public enum Held {
    NOTHING,
    /**
     * Delays commands that may modify the dataset. Used when too much data is waiting to be written
     * to the AOF, to limit how much a crash can lose.
     */
    DATA_WRITES,
    /**
     * Delays all commands that may be replicated, including PUBLISH. Used when the replication
     * backlog or a running snapshot has no buffer space left.
     */
    ALL_WRITES;

    private boolean includes(Command write) {
      return this == ALL_WRITES
          || (this == DATA_WRITES
              && !write.has(CommandFlag.PUBSUB)
              && !write.has(CommandFlag.READONLY));
    }
  }

  private static final byte[] REPLCONF = "replconf".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] POSITION = "position".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] OTHER_REPLICAS = "other-replicas".getBytes(StandardCharsets.US_ASCII);

  private final ClientScheduler scheduler;
  private final ArrayDeque<Runnable> afterPause = new ArrayDeque<>();
  private final Set<Holder> holders = EnumSet.noneOf(Holder.class);
  private final MigratingKeys migratingKeys = new MigratingKeys();
  private HeldWrites handoffs = HeldWrites.NONE;
  private Held forDisk = Held.NOTHING;
  // The deadline of CLIENT PAUSE, or 0 if there is none. A past deadline stays here until expire()
  // clears it.
  private long untilMillis;
  private boolean writesOnly;
  private Consumer<Boolean> onPause = _ -> {};

  Pauses(ClientScheduler scheduler) {
    this.scheduler = scheduler;
  }

  /** Sets the listener for pausing and unpausing. Call only during startup. */
  public void onPause(Consumer<Boolean> listener) {
    onPause = listener;
  }

  /**
   * Sets the check that decides which writes must wait while a hash slot is handed off to another
   * shard. Call only during startup.
   */
  public void handoffs(HeldWrites writes) {
    handoffs = writes;
  }

  /** The keys that MIGRATE has locked. */
  public MigratingKeys migratingKeys() {
    return migratingKeys;
  }

  /**
   * Returns the reason why this request must wait, or NONE if it may run now. Called before every
   * command.
   */
  public Reason of(Client client, Request request, @Nullable Command command, long nowMillis) {
    // End a timed-out CLIENT PAUSE before any write runs, because a paused server hides expired
    // keys without propagating a DEL. A write to such a key would find no value here, but would
    // find the old value on the replicas.
    expire(nowMillis);
    boolean mayWait = migratingKeys.any() || isSet() || forDisk != Held.NOTHING || handoffs.any();
    return mayWait && command != null ? examine(client, request, command, nowMillis) : Reason.NONE;
  }

  private Reason examine(Client client, Request request, Command command, long nowMillis) {
    if (migratingKeys.any() && migratingKeys.delays(client, request, command)) {
      return Reason.MIGRATE;
    }
    if (client.isReplica() || isProbe(request)) {
      return Reason.NONE;
    }
    if (ofReads(nowMillis) != Reason.NONE) {
      return Reason.CLIENT_PAUSE;
    }
    Command called = command.resolveSubcommand(request);
    if (handoffs.any() && handoffs.awaitsSlot(client, request, called)) {
      return Reason.SLOT_ARRIVAL;
    }
    Command effective = called.resolveFlags(request);
    boolean mayWrite =
        effective.isWrite()
            || effective.has(CommandFlag.MAY_REPLICATE)
            || (command.has(Trait.RUNS_QUEUE) && client.transaction().queuesWrite());
    if (!mayWrite) {
      return Reason.NONE;
    }
    if (isPaused(nowMillis)) {
      return ofWrites(nowMillis);
    }
    if (forDisk.includes(effective)) {
      return Reason.DISK;
    }
    return handoffs.any() && handoffs.mustWait(client, request, called)
        ? Reason.SLOT_HANDOFF
        : Reason.NONE;
  }

  /** A replica whose {@code REPLCONF position} had to wait would take its data for stale. */
  private static boolean isProbe(Request request) {
    return request.argc() == 3
        && request.is(0, REPLCONF)
        && (request.is(1, POSITION) || request.is(1, OTHER_REPLICAS));
  }

  /** The reason why all writes are paused, or NONE. */
  public Reason ofWrites(long nowMillis) {
    if (holdsWrites()) {
      return holders.contains(Holder.SHUTDOWN) ? Reason.SHUTDOWN : Reason.FAILOVER;
    }
    return untilMillis > nowMillis ? Reason.CLIENT_PAUSE : Reason.NONE;
  }

  /** Returns the reason why reads are paused, or NONE. Only CLIENT PAUSE ALL pauses reads. */
  public Reason ofReads(long nowMillis) {
    return untilMillis > nowMillis && !writesOnly ? Reason.CLIENT_PAUSE : Reason.NONE;
  }

  /** Whether the server is paused, for all commands or for writes. */
  public boolean isPaused(long nowMillis) {
    return holdsWrites() || untilMillis > nowMillis;
  }

  /**
   * Whether a failover or a shutdown has paused writes. The replication stream must not grow during
   * such a pause.
   */
  public boolean holdsWrites() {
    return !holders.isEmpty();
  }

  /** The remaining duration of CLIENT PAUSE. */
  public long remainingMillis(long nowMillis) {
    return Math.max(0, untilMillis - nowMillis);
  }

  /** Returns which commands are currently delayed by disk backpressure. */
  public Held forDisk() {
    return forDisk;
  }

  /**
   * Sets which commands are delayed by disk backpressure. If the backpressure has eased, retries
   * the waiting clients.
   */
  public void forDisk(Held next) {
    boolean isLess = next.compareTo(forDisk) < 0;
    forDisk = next;
    if (isLess) {
      retryWaiting();
    }
  }

  /** CLIENT PAUSE: a longer pause replaces a shorter one, and ALL replaces WRITE. */
  public void pause(long endMillis, boolean onlyWrites, long nowMillis) {
    boolean already = untilMillis > nowMillis;
    writesOnly = onlyWrites && (!already || writesOnly);
    untilMillis = already ? Math.max(untilMillis, endMillis) : endMillis;
    onPause.accept(true);
  }

  /** CLIENT UNPAUSE. */
  public void unpause() {
    untilMillis = 0;
    onPause.accept(holdsWrites());
    retryWaiting();
  }

  /** Ends CLIENT PAUSE if its deadline has passed. */
  public void expire(long nowMillis) {
    if (untilMillis != 0 && untilMillis <= nowMillis) {
      unpause();
    }
  }

  /** Starts or ends a write pause on behalf of the given subsystem. */
  public void holdWrites(Holder holder, boolean held) {
    if (held) {
      holders.add(holder);
    } else {
      holders.remove(holder);
    }
    onPause.accept(isSet());
    if (!holdsWrites()) {
      retryWaiting();
    }
  }

  /** Resumes all waiting clients; those that still have a reason to wait are suspended again. */
  public void retryWaiting() {
    scheduler.releasePaused();
    while (!isSet() && !afterPause.isEmpty()) {
      afterPause.remove().run();
    }
  }

  /** Runs work that changes the dataset: now, or when the server is no longer paused. */
  public void whenUnpaused(Runnable work) {
    if (isSet()) {
      afterPause.add(work);
    } else {
      work.run();
    }
  }

  private boolean isSet() {
    return holdsWrites() || untilMillis != 0;
  }
}
