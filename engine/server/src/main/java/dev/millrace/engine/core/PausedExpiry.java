package dev.millrace.engine.core;

import dev.millrace.engine.command.Clients;
import dev.millrace.engine.keyspace.ExpiryMode;
import java.util.function.BooleanSupplier;

/**
 * While clients are paused nothing leaves a master's dataset: what has expired is only hidden.
 *
 * <p>Owned by: executor thread.
 */
public final class PausedExpiry {
  private final Clients clients;
  private final Dataset dataset;
  private final Loading loading;
  private final BooleanSupplier isReplica;

  public PausedExpiry(
      Clients clients, Dataset dataset, Loading loading, BooleanSupplier isReplica) {
    this.clients = clients;
    this.dataset = dataset;
    this.loading = loading;
    this.isReplica = isReplica;
  }

  /** A pause begins or ends. */
  public void paused(boolean on) {
    if (!isReplica.getAsBoolean() && !loading.isBlocking()) {
      dataset.keyspace.expiryMode(on ? ExpiryMode.HIDE : ExpiryMode.DELETE);
    }
  }

  /** The dataset is loaded, and clients may have been paused meanwhile. */
  public void look() {
    paused(clients.isPaused(dataset.clock.getAsLong()));
  }
}
