package dev.millrace.engine.core;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.keyspace.ExpiryMode;
import java.util.function.BooleanSupplier;

/**
 * Suspends expiry on a master while clients are paused: expired keys are hidden instead of deleted.
 *
 * <p>If the pause starts during a script or transaction, expiry is suspended only after that script
 * or transaction ends. Its remaining commands may write to an expired key, and replicas must
 * receive a DEL for the key before that write.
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
   * Suspends or resumes expiry, depending on whether clients are paused now. Call this after
   * loading a dataset, for example: if a pause started during the load, expiry has not been
   * suspended yet.
   */
  public void refresh() {
    paused(core.clients().pauses().isPaused(core.dataset().clock.getAsLong()));
  }
}
