package dev.millrace.engine.core;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.keyspace.ExpiryMode;
import java.util.function.BooleanSupplier;

/**
 * Suspends expiry on a master while clients are paused: expired keys are hidden instead of deleted.
 *
 * <p>If a script or transaction is running when the pause starts, expiry continues until it ends.
 * It may still write to an expired key, and replicas must receive that key's DEL first.
 *
 * <p>Owned by: executor thread.
 */
public final class PausedExpiry {
  private final Core core;
  private final BooleanSupplier isReplica;
  private boolean deferred;

  public PausedExpiry(Core core, BooleanSupplier isReplica) {
    this.core = core;
    this.isReplica = isReplica;
  }

  /** Called when a pause starts or ends. */
  public void paused(boolean on) {
    deferred = on && isAmidUnit();
    if (!deferred && !isReplica.getAsBoolean() && !core.loading().isBlocking()) {
      core.dataset().keyspace.expiryMode(on ? ExpiryMode.HIDE : ExpiryMode.DELETE);
    }
  }

  private boolean isAmidUnit() {
    Client current = core.dataset().call.current();
    return core.scripts().engine().isRunning() || (current != null && current.isExecuting());
  }

  /** Called after each command or transaction. */
  public void unitEnded() {
    if (deferred) {
      look();
    }
  }

  /**
   * Rechecks the pause state, for example after a load during which clients may have been paused.
   */
  public void look() {
    paused(core.clients().pauses().isPaused(core.dataset().clock.getAsLong()));
  }
}
