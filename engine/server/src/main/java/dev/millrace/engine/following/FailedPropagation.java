package dev.millrace.engine.following;

import dev.millrace.engine.config.ReplicationSettings;
import dev.millrace.engine.config.ReplicationSettings.PropagationErrorBehavior;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A command of the master failed here, and the configuration may want no more of them.
 *
 * <p>Runs on: executor thread.
 */
final class FailedPropagation implements Runnable {
  private static final Logger LOG = LoggerFactory.getLogger(FailedPropagation.class);

  private final ReplicationSettings settings;
  private final Runnable fatal;

  /**
   * Asks the settings each time.
   *
   * @param fatal ends the server
   */
  FailedPropagation(ReplicationSettings settings, Runnable fatal) {
    this.settings = settings;
    this.fatal = fatal;
  }

  @Override
  public void run() {
    // Who may write here has parted from the master already.
    if (settings.replicaReadOnly.value()
        && settings.propagationErrorBehavior.value() != PropagationErrorBehavior.IGNORE) {
      LOG.error("This replica panicked sending an error to its master. Exiting...");
      fatal.run();
    }
  }
}
