package dev.millrace.engine.command;

import dev.millrace.engine.protocol.Request;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Knows why a command has to wait before it runs, and keeps the clients that do.
 *
 * <p>{@code CLIENT PAUSE} and the {@link Holder}s <em>pause the server</em>: the dataset stays as
 * it is, so expiry, eviction and a master's stream stop too. The disk, a slot handoff and {@code
 * MIGRATE} only delay some commands, for a time that the server bounds.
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
    MIGRATE
  }

  /** What pauses all writes until it releases them, whatever CLIENT UNPAUSE says. */
  public enum Holder {
    FAILOVER,
    CLUSTER,
    SHUTDOWN
  }

  /** Which commands wait for the disk; each value includes those before it. */
  public enum Held {
    NOTHING,
    /** Those that may change the dataset: a crash must not lose more of them. */
    DATA_WRITES,
    /** All that may append to the stream, PUBLISH included: there is no room for more. */
    ALL_WRITES;

    private boolean includes(Command write) {
      return this == ALL_WRITES
          || (this == DATA_WRITES
              && !write.has(CommandFlag.PUBSUB)
              && !write.has(CommandFlag.READONLY));
    }
  }

  private final Clients clients;
  private final List<Client> waiting = new ArrayList<>();
  private final ArrayDeque<Runnable> afterPause = new ArrayDeque<>();
  private final Set<Holder> holders = EnumSet.noneOf(Holder.class);
  private final MigratingKeys migratingKeys = new MigratingKeys();
  private HeldWrites handoffs = HeldWrites.NONE;
  private Held forDisk = Held.NOTHING;
  // CLIENT PAUSE; 0 once its end has been noticed.
  private long untilMillis;
  private boolean writesOnly;
  private Consumer<Boolean> onPause = _ -> {};

  Pauses(Clients clients) {
    this.clients = clients;
  }

  /** Sets what is notified when the server is paused or unpaused. Only while the server starts. */
  public void onPause(Consumer<Boolean> listener) {
    onPause = listener;
  }

  /** Sets what knows the writes that a slot handoff delays. Only while the server starts. */
  public void handoffs(HeldWrites writes) {
    handoffs = writes;
  }

  /** The keys that MIGRATE has locked. */
  public MigratingKeys migratingKeys() {
    return migratingKeys;
  }

  /** Why this request has to wait now; called before every command. */
  public Reason of(Client client, Request request, @Nullable Command command, long nowMillis) {
    // No write may run while expired keys are still only hidden: replicas would miss their DEL.
    expire(nowMillis);
    boolean mayWait = migratingKeys.any() || isSet() || forDisk != Held.NOTHING || handoffs.any();
    return mayWait && command != null ? examine(client, request, command, nowMillis) : Reason.NONE;
  }

  private Reason examine(Client client, Request request, Command command, long nowMillis) {
    if (migratingKeys.any() && migratingKeys.delays(client, request, command)) {
      return Reason.MIGRATE;
    }
    if (client.isReplica()) {
      return Reason.NONE;
    }
    if (ofReads(nowMillis) != Reason.NONE) {
      return Reason.CLIENT_PAUSE;
    }
    Command called = command.called(request);
    Command judged = called.judged(request);
    boolean mayWrite =
        judged.isWrite()
            || judged.has(CommandFlag.MAY_REPLICATE)
            || (command.has(Trait.RUNS_QUEUE) && client.transaction().queuesWrite());
    if (!mayWrite) {
      return Reason.NONE;
    }
    if (isPaused(nowMillis)) {
      return ofWrites(nowMillis);
    }
    if (forDisk.includes(judged)) {
      return Reason.DISK;
    }
    return handoffs.any() && handoffs.has(client, request, called)
        ? Reason.SLOT_HANDOFF
        : Reason.NONE;
  }

  /** Why the server is paused, so that every write waits. */
  public Reason ofWrites(long nowMillis) {
    if (holdsWrites()) {
      return holders.contains(Holder.SHUTDOWN) ? Reason.SHUTDOWN : Reason.FAILOVER;
    }
    return untilMillis > nowMillis ? Reason.CLIENT_PAUSE : Reason.NONE;
  }

  /** Why every read waits too. */
  public Reason ofReads(long nowMillis) {
    return untilMillis > nowMillis && !writesOnly ? Reason.CLIENT_PAUSE : Reason.NONE;
  }

  /** Whether the server is paused, for all commands or for writes. */
  public boolean isPaused(long nowMillis) {
    return holdsWrites() || untilMillis > nowMillis;
  }

  /** Whether a failover or a shutdown has paused writes, so that the stream must not grow. */
  public boolean holdsWrites() {
    return !holders.isEmpty();
  }

  /** How long CLIENT PAUSE still lasts. */
  public long remainingMillis(long nowMillis) {
    return Math.max(0, untilMillis - nowMillis);
  }

  /** Which commands wait for the disk. */
  public Held forDisk() {
    return forDisk;
  }

  /** Sets {@link #forDisk}; if fewer commands wait than before, their clients try again. */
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

  /** Ends a CLIENT PAUSE whose time is over. */
  public void expire(long nowMillis) {
    if (untilMillis != 0 && untilMillis <= nowMillis) {
      unpause();
    }
  }

  /** Pauses all writes for this holder, or releases them. */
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

  /** Suspends a client whose next command has to wait. */
  public void suspend(Client client) {
    clients.suspend(client, Hold.PAUSE);
    waiting.add(client);
  }

  /** Resumes all waiting clients; those that still have a reason to wait are suspended again. */
  public void retryWaiting() {
    for (Client client : waiting) {
      clients.resume(client);
    }
    waiting.clear();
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

  int waitingCount() {
    return waiting.size();
  }

  void forget(Client client) {
    waiting.remove(client);
  }
}
