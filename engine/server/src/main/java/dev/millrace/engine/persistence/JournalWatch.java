package dev.millrace.engine.persistence;

import dev.millrace.aof.FailureListener;
import dev.millrace.aof.JournalState;
import dev.millrace.engine.config.PersistenceSettings;
import dev.millrace.engine.pipeline.ReplyGate;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What follows when the journal fares otherwise than before: the executor looks whether writes can
 * go on, and a server that has promised to keep them stops if it cannot.
 *
 * <p>Threads: the journal's.
 */
final class JournalWatch implements FailureListener {
  private static final Logger LOG = LoggerFactory.getLogger(JournalWatch.class);

  private final PersistenceSettings settings;
  private final BooleanSupplier isNeededByClients;
  private final Runnable wake;
  private final Runnable onFatal;

  /**
   * Of one journal.
   *
   * @param isNeededByClients whether its AOF keeps what clients are promised
   * @param wake has the executor look
   */
  JournalWatch(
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
  public void journalIs(JournalState state, String why) {
    wake.run();
    ReplyGate.Until until = DiskLogSettings.repliesWait(settings);
    if (state == JournalState.FAILED
        && until != ReplyGate.Until.NOW
        && isNeededByClients.getAsBoolean()) {
      // What was promised cannot be kept, and the held replies must never leave.
      LOG.error(
          "Can't recover from AOF write error when {} ({}). Exiting...",
          until == ReplyGate.Until.DURABLE
              ? "the AOF fsync policy is 'always'"
              : "aof-write-before-reply is yes",
          why);
      onFatal.run();
    }
  }
}
