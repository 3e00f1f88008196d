package dev.millrace.engine.persistence.stream;

import dev.millrace.aof.append.FailureListener;
import dev.millrace.aof.append.JournalState;
import dev.millrace.aof.core.FsyncPolicy;
import dev.millrace.engine.config.PersistenceSettings;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reacts to state changes of the AOF writer (the journal). Wakes the executor to recheck whether
 * writes can proceed. Stops the server at a failure under {@code appendfsync always}, as Redis
 * does.
 *
 * <p>Threads: journal thread.
 */
public final class JournalWatch implements FailureListener {
  private static final Logger LOG = LoggerFactory.getLogger(JournalWatch.class);

  private final PersistenceSettings settings;
  private final BooleanSupplier isNeededByClients;
  private final Runnable wake;
  private final Runnable onFatal;

  /**
   * Creates the listener.
   *
   * @param isNeededByClients whether clients rely on this AOF for durability
   * @param wake wakes the executor
   */
  public JournalWatch(
      PersistenceSettings settings,
      BooleanSupplier isNeededByClients,
      Runnable wake,
      Runnable onFatal) {
    this.settings = settings;
    this.isNeededByClients = isNeededByClients;
    this.wake = wake;
    this.onFatal = onFatal;
  }

  @Override
  public void onStateChange(JournalState state, String why) {
    wake.run();
    if (state == JournalState.FAILED
        && AofSettings.fsync(settings) == FsyncPolicy.ALWAYS
        && isNeededByClients.getAsBoolean()) {
      // Replies are waiting for their writes to reach the disk, which can no longer happen. Exit,
      // so that those writes are never acknowledged.
      LOG.error(
          "Can't recover from AOF write error when the AOF fsync policy is 'always' ({})."
              + " Exiting...",
          why);
      onFatal.run();
    }
  }
}
