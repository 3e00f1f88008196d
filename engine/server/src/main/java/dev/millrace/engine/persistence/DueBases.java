package dev.millrace.engine.persistence;

import dev.millrace.aof.BaseInfo;
import dev.millrace.aof.JournalState;
import dev.millrace.aof.SegmentedLog;
import dev.millrace.backlog.Cooldown;
import dev.millrace.engine.admin.Persistence;
import dev.millrace.engine.config.PersistenceSettings;
import dev.millrace.engine.keyspace.Keyspace;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes a new base when the log has grown by enough since the last one, or when its first one has
 * failed.
 *
 * <p>Owned by: executor thread.
 */
final class DueBases {
  private static final Logger LOG = LoggerFactory.getLogger(DueBases.class);
  private static final long RETRY_MILLIS = 5_000;

  private final PersistenceSettings settings;
  private final DiskLog log;
  private final Keyspace keyspace;
  private final LongSupplier datasetOffset;
  private final Bases bases;
  private final BaseRequests requests;
  private final Persistence persistence;
  private final Cooldown retry = new Cooldown(RETRY_MILLIS);

  /**
   * Takes them for {@code log}.
   *
   * @param datasetOffset where the dataset stands in the stream
   */
  DueBases(
      PersistenceSettings settings,
      DiskLog log,
      Keyspace keyspace,
      LongSupplier datasetOffset,
      Bases bases,
      BaseRequests requests,
      Persistence persistence) {
    this.settings = settings;
    this.log = log;
    this.keyspace = keyspace;
    this.datasetOffset = datasetOffset;
    this.bases = bases;
    this.requests = requests;
    this.persistence = persistence;
  }

  /** Begins a base if one is due. No snapshot may be running. */
  void take(long nowMillis) {
    SegmentedLog open = log.log();
    // A base cannot be adopted before the journal has written the stream up to it.
    if (open == null
        || open.isInMemory()
        || !bases.canBegin()
        || requests.isToCome()
        || !retry.isOver(nowMillis)
        || log.state() != JournalState.RUNNING) {
      return;
    }
    if (settings.appendonly.value() && requests.isFirstBaseMissing()) {
      LOG.info("writing the first AOF base again: without it a restart cannot load the AOF");
      start(open, nowMillis);
      return;
    }
    long baseBytes = log.baseBytes();
    long total = log.bytesToRead(datasetOffset.getAsLong());
    BaseRule rule =
        new BaseRule(
            settings.autoAofRewritePercentage.value(), settings.autoAofRewriteMinSize.value());
    long duringBytes = bases.bytesDuringNewest(open);
    if (rule.isDue(baseBytes, duringBytes, total, keyspace.usedBytes(), open.roomBytes())) {
      LOG.info(
          "writing a new AOF base: a restart would read {} bytes, and the last base has {} bytes",
          total,
          baseBytes);
      start(open, nowMillis);
    }
  }

  private void start(SegmentedLog open, long nowMillis) {
    if (requests.mayTakeBase()) {
      requests.countOne();
      bases.take(open, new RetryLater(nowMillis), nowMillis);
    } else {
      // A delayed replica's is taken where a segment ends.
      persistence.takeBase();
    }
  }

  private final class RetryLater implements Bases.Listener {
    private final long startedMillis;

    RetryLater(long startedMillis) {
      this.startedMillis = startedMillis;
    }

    @Override
    public void adopted(BaseInfo base) {
      retry.cancel();
    }

    @Override
    public void failed(String reason) {
      retry.start(startedMillis);
    }
  }
}
