package dev.millrace.engine.core;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.keyspace.ExpiryMode;
import java.util.function.BooleanSupplier;

/**
 * Stops a master from deleting expired keys while clients are paused. The keys are only hidden.
 *
 * <p>If a pause starts inside a script or transaction, deletion continues until that script or
 * transaction ends. Otherwise one of its commands could write to an expired key without replicas
 * first receiving a DEL for the key.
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
    deferred = on && isInScriptOrTransaction();
    if (!deferred && !isReplica.getAsBoolean() && !core.loading().isBlocking()) {
      core.dataset().keyspace.expiryMode(on ? ExpiryMode.HIDE : ExpiryMode.DELETE);
    }
  }

  private boolean isInScriptOrTransaction() {
    Client current = core.dataset().call.current();
    return core.scripts().engine().isRunning() || (current != null && current.isExecuting());
  }

  /** Called after each command or transaction. */
  public void unitEnded() {
    if (deferred) {
      refresh();
    }
  }

  /**
   * Suspends key expiry if clients are paused now, and resumes it otherwise. Call this after
   * loading a dataset, because {@link #paused} does not change the expiry mode during a blocking
   * load.
   */
  public void refresh() {
    paused(core.clients().pauses().isPaused(core.dataset().clock.getAsLong()));
  }
}
