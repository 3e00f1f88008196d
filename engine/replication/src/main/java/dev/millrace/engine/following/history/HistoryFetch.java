package dev.millrace.engine.following.history;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.ledger.RetentionLimit;
import dev.millrace.backlog.Cooldown;
import dev.millrace.engine.admin.FileJobs;
import dev.millrace.engine.admin.info.InfoWriter;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.DataAge;
import dev.millrace.engine.following.connection.LinkEnds;
import dev.millrace.engine.following.connection.MasterLinkSettings;
import dev.millrace.engine.following.delay.DelayAtStart;
import dev.millrace.engine.following.link.CurrentLink;
import dev.millrace.engine.following.link.LinkState;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.following.link.PositionProbe;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.persistence.stream.CurrentAof;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.replication.absent.Coverage;
import dev.millrace.engine.replication.absent.Coverage.FetchState;
import dev.millrace.engine.replication.resync.ReplicaLinks;
import java.util.EnumSet;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a {@link SegmentFetcher} while the AOF has a gap after a {@link BaseFirst} return, or the
 * {@link Coverage} shows that segments are missing, and reports on it. A fetcher is cancelled when
 * its master or AOF is replaced, and only a stop waits for it.
 *
 * <p>Owned by: executor thread.
 */
public final class HistoryFetch implements Periodic {
  private static final Logger LOG = LoggerFactory.getLogger(HistoryFetch.class);

  private static final long RETRY_MILLIS = 1000;

  /** Each attempt that adds no segment doubles the pause, up to this. */
  private static final long RETRY_MILLIS_MAX = 16_000;

  /** A replica counts as behind from this lag on, and until the next sample is due. */
  private static final long BEHIND_BYTES = 1 << 20;

  private final Cooldown sinceBehind = new Cooldown(PositionProbe.PERIOD_MILLIS);
  private final BaseFirst baseFirst;
  private final DataAge age;
  private final Config config;
  private final Storage storage;
  private final ReplicaLinks replication;
  private final CurrentLink link;
  private final MasterLinkSettings linkSettings;
  private final FileJobs jobs;
  private final BooleanSupplier keepsHistory;

  /** The states that the server log has reported since there was last nothing to fetch. */
  private final Set<FetchState> reported = EnumSet.noneOf(FetchState.class);

  /** The state while there is no reason to idle. */
  private FetchState state = FetchState.WAITING;

  /** How the last fetcher has ended. */
  private SegmentFetcher.Outcome last = SegmentFetcher.Outcome.STOPPED;

  private String reportedObstacle = "";
  private @Nullable SegmentFetcher fetcher;
  private @Nullable LinkEnds fetcherLink;
  private @Nullable MasterLink fetcherMaster;
  private long receivedBytes;
  private long retryAtMillis = Long.MIN_VALUE;
  private long pauseMillis = RETRY_MILLIS;

  /**
   * Begins with nothing to fetch.
   *
   * @param keepsHistory whether a promotion would continue the master's history
   */
  public HistoryFetch(
      Config config,
      Storage storage,
      ReplicaLinks replication,
      CurrentLink link,
      MasterLinkSettings linkSettings,
      FileJobs jobs,
      BaseFirst baseFirst,
      DataAge age,
      BooleanSupplier keepsHistory) {
    this.baseFirst = baseFirst;
    this.age = age;
    this.config = config;
    this.storage = storage;
    this.replication = replication;
    this.link = link;
    this.linkSettings = linkSettings;
    this.jobs = jobs;
    this.keepsHistory = keepsHistory;
  }

  @Override
  public void tick(long nowMillis) {
    replication.replicas().inherited().keepSegments(mayBePromoted());
    Coverage coverage = coverage();
    FetchState idle = reasonToIdle(coverage);
    reportObstacle(coverage);
    if (age.lagBytes() >= BEHIND_BYTES) {
      sinceBehind.start(nowMillis);
    }
    // A segment that has begun is completed, or a slow link might never carry one.
    long from = idle == null ? coverage.fetchFrom() : Coverage.NOTHING;
    if ((connection() != null || fetcher != null) && isLogUsable()) {
      from = Math.min(from, baseFirst.gapStart());
    }
    if (fetcher != null) {
      supervise(fetcher, coverage, idle, from, nowMillis);
    } else if (from != Coverage.NOTHING && (nowMillis >= retryAtMillis || isNewLink())) {
      start(from, nowMillis);
    }
    if (idle != null) {
      state = FetchState.WAITING;
    }
    if (idle == FetchState.NONE
        && fetcher == null
        && coverage.verdict() != Coverage.Verdict.UNKNOWN) {
      if (!reported.isEmpty() && coverage.verdict() == Coverage.Verdict.COMPLETE) {
        LOG.info("This replica can now serve every replica that its master can.");
      }
      reported.clear();
    }
  }

  private void reportObstacle(Coverage coverage) {
    String obstacle = coverage.obstacle();
    if (!obstacle.isEmpty() && !obstacle.equals(reportedObstacle) && mayBePromoted()) {
      LOG.warn("A promotion of this replica would cost another one a full sync: {}.", obstacle);
    }
    reportedObstacle = obstacle;
  }

  private Coverage coverage() {
    return replication.coverage(keepsHistory.getAsBoolean());
  }

  private boolean mayBePromoted() {
    return config.replication.replicaPriority.value() > 0 && !DelayAtStart.isEnabled(config);
  }

  /** The state in which no segment is begun; null if one may be. */
  private @Nullable FetchState reasonToIdle(Coverage coverage) {
    if (coverage.fetchBytes() == 0) {
      return FetchState.NONE;
    }
    if (!mayBePromoted()
        || !keepsHistory.getAsBoolean()
        || !config.persistence.appendonly.value()) {
      return FetchState.OFF;
    }
    boolean isReady = connection() != null && isLogUsable() && !storage.catchUp().isInProgress();
    return isReady ? null : FetchState.WAITING;
  }

  private @Nullable LinkEnds connection() {
    MasterLink open = link.get();
    return open == null || !open.isConnected() ? null : open.endpoints();
  }

  private boolean isLogUsable() {
    CurrentAof aof = storage.store().aof();
    return aof.isWriting()
        && storage.lifeCycle().isReadAtStart()
        && storage.lifeCycle().isCurrent(aof.current())
        && aof.baseBytes() > 0;
  }

  @SuppressWarnings("ReferenceEquality") // a LinkEnds object identifies one connection
  private boolean isNewLink() {
    return connection() != fetcherLink;
  }

  private boolean isBehind(long nowMillis) {
    return storage.catchUp().isInProgress() || !sinceBehind.isOver(nowMillis);
  }

  private void start(long from, long nowMillis) {
    SegmentedLog log = storage.store().aof().require();
    fetcherLink = connection();
    fetcherMaster = link.get();
    receivedBytes = 0;
    FetchPace pace =
        new FetchPace(log.environment(), Objects.requireNonNull(link.get())::receivedOffset);
    pace.yieldToStream(isBehind(nowMillis));
    fetcher =
        new SegmentFetcher(
            config.replication.replicaof.value(),
            linkSettings,
            replication.counters(),
            replication.history().id(),
            log,
            storage.writeTimes(),
            pace);
    fetcher.fetchFrom(from);
    fetcher.start(jobs);
  }

  private void supervise(
      SegmentFetcher running,
      Coverage coverage,
      @Nullable FetchState idle,
      long from,
      long nowMillis) {
    MasterLink open = link.get();
    boolean isSameHistory =
        open != null && open.equals(fetcherMaster) && open.state() != LinkState.SYNC;
    if ((idle == FetchState.OFF && from == Coverage.NOTHING) || !isSameHistory || !isLogUsable()) {
      running.cancel();
    } else if (connection() != null && isNewLink()) {
      // What has broken the link may have left the fetcher's connection hanging.
      fetcherLink = connection();
      running.disconnect();
    }
    running.fetchFrom(from);
    running.pace().yieldToStream(isBehind(nowMillis));
    baseFirst.receivedFrom(running.receivedFrom());
    if (running.pace().receivedBytes() > receivedBytes) {
      receivedBytes = running.pace().receivedBytes();
      baseFirst.received(running.hasAdded());
    }
    // Read first, so that no segment which it has added is missed below.
    SegmentFetcher.Outcome outcome = running.outcome();
    if (running.hasBegun() && idle == null) {
      state = FetchState.FETCHING;
      if (reported.add(state)) {
        LOG.info(
            "Fetching older AOF segments from the master, for replicas that are absent or lag.");
      }
    }
    if (outcome != null) {
      fetcher = null;
      baseFirst.receivedFrom(Long.MAX_VALUE);
      if (outcome.state() != FetchState.LIMITED) {
        String cause =
            outcome.cause().isEmpty() ? "the link to the master keeps breaking" : outcome.cause();
        boolean hasLostSegment = running.hasBegun() && !running.hasAdded();
        if (hasLostSegment || outcome.state() == FetchState.FAILING) {
          baseFirst.interrupted(cause, hasLostSegment);
        }
      }
      pauseMillis = running.hasAdded() ? RETRY_MILLIS : pauseMillis;
      ended(outcome, coverage, nowMillis);
    }
  }

  private void ended(SegmentFetcher.Outcome outcome, Coverage coverage, long nowMillis) {
    boolean isOtherLimit = outcome.limit() != null && outcome.limit() != last.limit();
    last = outcome;
    state = outcome.state();
    if (state == FetchState.WAITING) {
      return;
    }
    retryAtMillis = nowMillis + pauseMillis;
    pauseMillis = Math.min(2 * pauseMillis, RETRY_MILLIS_MAX);
    if (state == FetchState.LIMITED) {
      RetentionLimit limit = outcome.limit();
      boolean isRetention = limit == RetentionLimit.SIZE || limit == RetentionLimit.TIME;
      baseFirst.limited(causeForGap(limit), !isRetention);
    }
    if (reasonToIdle(coverage) == null && (reported.add(state) || isOtherLimit)) {
      LOG.warn(
          "Cannot fetch {} of older AOF segments from the master, retrying: {}. Until then, a"
              + " promotion of this replica costs another one a full sync.",
          InfoWriter.human(coverage.fetchBytes()),
          outcome.cause());
    }
  }

  private static String causeForGap(@Nullable RetentionLimit limit) {
    return switch (limit) {
      case null -> "the master's AOF does not hold it";
      case VOLUME -> "the volume has too little free space";
      case BAD_SEGMENT -> "a later segment here is missing or corrupt";
      case SIZE, MEMORY, TIME -> "keeping it would exceed " + limit.setting();
    };
  }

  /** Writes the INFO fields of a replica. */
  public void write(InfoWriter out) {
    if (link.isSet()) {
      Coverage coverage = coverage();
      FetchState idle = reasonToIdle(coverage);
      write(out, coverage, idle != null ? idle : state, last.cause());
    } else if (config.replication.replicaof.value().isSet()) {
      // The start is still loading the dataset.
      Coverage.UNKNOWN.write(out, FetchState.NONE);
    }
  }

  private static void write(InfoWriter out, Coverage coverage, FetchState shown, String cause) {
    coverage.write(out, shown);
    String reason =
        switch (shown) {
          case LIMITED, FAILING -> cause;
          case NONE, FETCHING, WAITING -> coverage.obstacle();
          case OFF -> "";
        };
    if (!reason.isEmpty()) {
      out.field("log_fetch_reason", reason.replaceAll("[^ -~]", "?"));
    }
  }

  /** Ends a running fetch without waiting for it. */
  public void cancel() {
    if (fetcher != null) {
      fetcher.cancel();
    }
  }
}
