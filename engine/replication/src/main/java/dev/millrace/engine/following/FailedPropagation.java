package dev.millrace.engine.following;

import dev.millrace.engine.config.ReplicationSettings;
import dev.millrace.engine.config.ReplicationSettings.PropagationErrorBehavior;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies {@code propagation-error-behavior} when a replicated command fails.
 *
 * <p>Runs on: executor thread.
 */
final class FailedPropagation implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(FailedPropagation.class);

  private final ReplicationSettings settings;
  private final Runnable fatal;

  /**
   * Creates the handler, which reads the settings on each failure.
   *
   * @param fatal terminates the server
   */
  FailedPropagation(ReplicationSettings settings, Runnable fatal) {
    this.settings = settings;
    this.fatal = fatal;
  }

  @Override
  public void run() {
    // Exit only if this replica is read-only. On a writable replica, the command may have failed
    // because clients changed the data.
    if (settings.replicaReadOnly.value()
        && settings.propagationErrorBehavior.value() != PropagationErrorBehavior.IGNORE) {
      LOG.error("This replica panicked sending an error to its master. Exiting...");
      fatal.run();
    }
  }
}
