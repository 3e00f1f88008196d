package dev.millrace.engine.following.history;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.resync.BaseFirstTerms;
import dev.millrace.aof.retention.LogRetention;
import dev.millrace.backlog.Cooldown;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.admin.info.InfoWriter;
import dev.millrace.engine.config.ReplicationSettings.SkipReplay;
import dev.millrace.engine.following.link.CurrentLink;
import dev.millrace.engine.following.link.LinkState;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.replication.attached.Replicas;
import dev.millrace.engine.replication.forecast.WriteRate;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The replica's side of a return with the base first (decision 0071). It offers the master its
 * {@link BaseFirstTerms}, and owns the {@link BaseFirstState} from the master's answer until the
 * {@link HistoryFetch} has closed the gap.
 *
 * <p>Owned by: executor thread.
 */
public final class BaseFirst implements Periodic {
  private static final Logger LOG = LoggerFactory.getLogger(BaseFirst.class);

  /** For how long readers wait for a fetch that makes no progress. */
  private static final long STALL_MILLIS = 60_000;

  /** From then on, only a segment that has been added counts as progress. */
  private static final int LOST_SEGMENTS_MAX = 3;

  /** Why the replica would take a base first. */
  private enum Occasion {
    RECONNECT,
    /** It has left a healthy link, and must go on serving its dataset. */
    LAG,
    /** A base has proved unusable, so the next connection gets a plain partial resync. */
    NONE,
    /** It keeps its link, because its master has no base to send that it could use. */
    ONLY_RECONNECT
  }

  private final BaseFirstObstacles obstacles;
  private final Storage storage;
  private final CurrentLink link;
  private final Replicas replicas;

  private final Runnable onSwap;
  private final LongSupplier clockMillis;
  private final Cooldown sinceProgress = new Cooldown(STALL_MILLIS);
  private final WriteRate rate = new WriteRate();
  private BaseFirstState state = BaseFirstState.NONE;
  private long skippedBytes;
  private long baseFrom;
  private long gapStart = BaseFirstTerms.NO_GAP;

  /** The bytes that the present phase has yet to receive. */
  private long leftBytes;

  /** Why the state is {@code INCOMPLETE}. */
  private String cause = "";

  /** Why the attempts since the last progress have failed; empty if none has. */
  private String failure = "";

  /** How many attempts in a row have lost the segment that they had begun. */
  private int lostSegments;

  private Occasion occasion = Occasion.RECONNECT;
  private @Nullable MasterLink lastLink;

  private long receivedFrom = Long.MAX_VALUE;

  /**
   * Begins without a return.
   *
   * @param onSwap runs when a base has replaced the dataset
   */
  public BaseFirst(
      BaseFirstObstacles obstacles,
      CurrentLink link,
      Replicas replicas,
      Runnable onSwap,
      LongSupplier clockMillis) {
    this.obstacles = obstacles;
    this.storage = obstacles.storage();
    this.link = link;
    this.replicas = replicas;

    this.onSwap = onSwap;
    this.clockMillis = clockMillis;
  }

  /** The options of REPLCONF that precede a PSYNC to a Millrace master. */
  public List<String> options() {
    List<String> options = new ArrayList<>();
    List<OffsetRange> gaps = gaps();
    if (!gaps.isEmpty()) {
      options.addAll(List.of(BaseFirstTerms.GAP_OPTION, Long.toString(gaps.getFirst().start())));
    }
    if (mayAsk()) {
      options.addAll(List.of(BaseFirstTerms.OPTION, terms().text()));
    }
    return options;
  }

  private boolean mayAsk() {
    return occasion != Occasion.NONE && obstacle() == null && obstacles.ofClients() == null;
  }

  /** Never during a fetch: a link that is slower than the writes would carry base after base. */
  boolean mayLeaveLink() {
    return occasion == Occasion.RECONNECT && state == BaseFirstState.NONE && mayAsk();
  }

  void leftLink() {
    occasion = Occasion.LAG;
  }

  /** Why the dataset must not be flushed to make room for a base; null if it may be. */
  public @Nullable String obstacleToFlush() {
    return occasion == Occasion.LAG
        ? "the master's base does not fit beside the dataset"
        : obstacle();
  }

  BaseFirstTerms terms() {
    LogRetention retention = storage.store().aof().require().retention();
    boolean hasReaders = retention.isFollowed() || replicas.anyNeedsStream();
    return new BaseFirstTerms(
        obstacles.config().replication.replSkipReplay.value() == SkipReplay.ALWAYS,
        retention.roomBytes() / 2,
        hasReaders ? retention.claimableBytes() : Long.MAX_VALUE);
  }

  /** Why no base may replace the dataset now; null if one may. */
  public @Nullable String obstacle() {
    return obstacles.ofServer();
  }

  /** This server's replication IDs, which a base that comes first does not change. */
  public ReplicationHistory history() {
    return storage.store().position().history();
  }

  /** Called when the master announces its base. Returns whether that may be received. */
  public boolean begins(long baseOffset) {
    baseFrom = storage.store().stream().offset();
    if (baseOffset <= baseFrom || obstacle() != null) {
      failed();
      return false;
    }
    LOG.info(
        "Successful partial resynchronization with master. Its base at offset {} comes first, and"
            + " the {} that this replica has missed from offset {} follow once it is current",
        baseOffset,
        InfoWriter.human(baseOffset - baseFrom),
        baseFrom);
    progressed();
    return true;
  }

  /** Called when a base has proved unusable. */
  public void failed() {
    occasion = Occasion.NONE;
  }

  /** Called when the base at this offset has become the dataset. */
  public void loaded(long baseOffset) {
    skippedBytes += baseOffset - baseFrom;
    onSwap.run();
    LOG.info(
        "The master's base has replaced the dataset, so {} bytes were not executed",
        baseOffset - baseFrom);
    lostSegments = 0;
    progressed();
    tick(clockMillis.getAsLong());
  }

  /** Called when the stream of a new connection begins. Its master may have what another lacked. */
  public void streamBegins(MasterLink from, boolean isMillrace) {
    occasion =
        isMillrace && occasion != Occasion.NONE ? Occasion.RECONNECT : Occasion.ONLY_RECONNECT;
    if (!from.equals(lastLink) || lostSegments < LOST_SEGMENTS_MAX) {
      lostSegments = from.equals(lastLink) ? lostSegments : 0;
      progressed();
    }
    lastLink = from;
    tick(clockMillis.getAsLong());
  }

  /** The offset from which the stream is to be fetched, or {@code NO_GAP}. */
  long gapStart() {
    return gapStart;
  }

  /** Whether the gaps of the AOF, if any, are expected to close. */
  public boolean isFetchExpected() {
    return cause.isEmpty();
  }

  /**
   * Called when the fetch has received more.
   *
   * @param hasAdded whether this attempt has added a segment
   */
  void received(boolean hasAdded) {
    lostSegments = hasAdded ? 0 : lostSegments;
    if (lostSegments < LOST_SEGMENTS_MAX) {
      progressed();
    }
  }

  /** See {@link SegmentFetcher#receivedFrom}. */
  void receivedFrom(long offset) {
    receivedFrom = offset;
  }

  /** Called when an attempt at the fetch has ended early. */
  void interrupted(String why, boolean hasLostSegment) {
    failure = why;
    lostSegments += hasLostSegment ? 1 : 0;
  }

  private void progressed() {
    failure = "";
    sinceProgress.start(clockMillis.getAsLong());
    cause = "";
  }

  /** Called when the fetch cannot go on. It is no fault if retention would not keep the rest. */
  void limited(String why, boolean isFault) {
    if (state == BaseFirstState.FETCHING && cause.isEmpty()) {
      LOG.atLevel(isFault ? Level.WARN : Level.INFO)
          .log(
              "This replica's AOF lacks {} of what it had missed: {}. Its dataset is complete, and"
                  + " what precedes offset {} can be restored until retention deletes it.",
              InfoWriter.human(leftBytes),
              why,
              gapStart);
      cause = why;
    }
  }

  @Override
  public void tick(long nowMillis) {
    MasterLink open = link.get();
    // A replica has no link yet while it loads its own files.
    boolean isReplica = obstacles.config().replication.replicaof.value().isSet();
    List<OffsetRange> gaps = isReplica ? gaps() : List.of();
    if (gaps.isEmpty() || open == null || !sinceProgress.wasStarted()) {
      progressed();
    } else if (sinceProgress.isOver(nowMillis)) {
      limited(
          "the fetch has made no progress for a minute"
              + (failure.isEmpty() ? "" : " (" + failure + ")"),
          true);
    }
    if (open != null && open.isBaseFirst() && open.state() == LinkState.SYNC && !isSwapped()) {
      enter(BaseFirstState.LOADING, Math.max(0, open.rdbBytes() - open.rdbBytesRead()));
    } else if (gaps.isEmpty()) {
      enter(BaseFirstState.NONE, 0);
    } else {
      enter(
          isFetchExpected() ? BaseFirstState.FETCHING : BaseFirstState.INCOMPLETE,
          Math.max(
              1,
              gaps.stream()
                  .mapToLong(gap -> Math.clamp(receivedFrom, gap.start(), gap.end()) - gap.start())
                  .sum()));
    }
    gapStart = gaps.isEmpty() ? BaseFirstTerms.NO_GAP : gaps.getFirst().start();
    rate.sample(-leftBytes, nowMillis);
    if (open != null) {
      open.acks().gap(isFetchExpected() ? gapStart : BaseFirstTerms.NO_GAP);
    }
  }

  private boolean isSwapped() {
    return storage.store().stream().offset() > baseFrom;
  }

  private List<OffsetRange> gaps() {
    SegmentedLog log = storage.store().aof().current();
    return log == null ? List.of() : log.gaps();
  }

  private void enter(BaseFirstState next, long left) {
    if (left > leftBytes) {
      rate.restart();
    }
    leftBytes = left;
    if (next == state) {
      return;
    }
    SegmentedLog log = storage.store().aof().current();
    if (next == BaseFirstState.FETCHING) {
      LOG.info(
          "Fetching the {} that this replica has missed, behind the live stream",
          InfoWriter.human(left));
    } else if (next == BaseFirstState.NONE
        && log != null
        && log.held().start() <= gapStart
        && state != BaseFirstState.LOADING
        && log.gaps().isEmpty()) {
      LOG.info("This replica has fetched all that it had missed, and its AOF is complete");
    } else if (next == BaseFirstState.NONE && !gaps().isEmpty()) {
      LOG.warn(
          "This server is now a master, and its AOF lacks what it had missed from offset {} to {}. Restores and replicas cannot use that part unless it becomes a replica again.",
          gaps().getFirst().start(),
          gaps().getLast().end());
    }
    state = next;
    rate.restart();
  }

  /** Writes the INFO fields of a replica. */
  public void write(InfoWriter out) {
    long nowMillis = clockMillis.getAsLong();
    tick(nowMillis);
    double bytesPerSecond =
        state == BaseFirstState.INCOMPLETE ? 0 : rate.bytesPerSecond(-leftBytes, nowMillis);
    out.field("repl_skip_state", state.name().toLowerCase(Locale.ROOT));
    out.field("repl_skipped_bytes", skippedBytes);
    out.field("repl_skip_left_bytes", leftBytes);
    out.field(
        "repl_skip_left_seconds",
        state == BaseFirstState.NONE
            ? 0
            : bytesPerSecond > 0 ? (long) Math.ceil(leftBytes / bytesPerSecond) : -1);
    if (state == BaseFirstState.INCOMPLETE) {
      out.field("repl_skip_reason", cause.replaceAll("[^ -~]", "?"));
    }
  }
}
