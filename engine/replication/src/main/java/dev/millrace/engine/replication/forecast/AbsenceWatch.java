package dev.millrace.engine.replication.forecast;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.ledger.RetentionLimit;
import dev.millrace.aof.resync.ResyncDecision;
import dev.millrace.aof.resync.ResyncPolicy;
import dev.millrace.aof.resync.ResyncSources;
import dev.millrace.engine.admin.info.InfoText;
import dev.millrace.engine.admin.info.InfoWriter;
import dev.millrace.engine.replication.absent.AbsentReplica;
import dev.millrace.engine.replication.absent.AbsentReplicas;
import dev.millrace.engine.replication.absent.Grace;
import dev.millrace.engine.replication.absent.InheritedReplicas;
import dev.millrace.engine.replication.absent.Outlook;
import dev.millrace.engine.replication.absent.ReplicasFile;
import dev.millrace.engine.replication.absent.ReplicasOnDisk;
import dev.millrace.engine.replication.resync.PromotableStockReplicas;
import dev.millrace.engine.replication.resync.ReplicaLinks;
import dev.millrace.engine.replication.role.Role;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Monitors disconnected replicas ({@link AbsentReplicas}), reports them in INFO, and persists the
 * list across restarts. Logs a warning when a replica will soon need a full sync. Logs another once
 * a partial resync is no longer possible.
 *
 * <p>Owned by: executor thread. {@link #restore} runs before the executor starts, and {@link
 * #close} after it has stopped.
 */
public final class AbsenceWatch {
  private static final Logger LOG = LoggerFactory.getLogger(AbsenceWatch.class);
  private static final long SECOND_MILLIS = 1000;

  // Replicas are checked once a second, and also whenever the stream has grown by this much. In a
  // write burst, a replica's offset can drop out of the retained stream within one second.
  private static final long CHECK_BYTES = 256 << 10;

  // A promoted server knows the offsets that replicas had a moment ago. Those that were connected
  // get this long to connect again, before the server log calls any of them lost.
  private static final long PROMOTION_MILLIS = 3000;

  private final ReplicaLinks replication;
  private final AbsentReplicas absent;
  private final InheritedReplicas inherited;
  private final ReplicasOnDisk disk;
  private final BooleanSupplier isLogKept;
  private final LongSupplier backlogBytes;
  private final OutageWindow window;

  private long replicaUntilMillis = Long.MIN_VALUE;
  private boolean hadStockSentinel;
  private long checkedMillis;
  private long checkedOffset;
  private long tickMillis;

  /**
   * Watches the replicas of {@code replication}.
   *
   * @param isLogKept whether the AOF survives a restart; replica positions are saved only if it
   *     does
   * @param backlogBytes {@code repl-backlog-size}
   */
  public AbsenceWatch(
      ReplicaLinks replication,
      OutageWindow window,
      ReplicasOnDisk disk,
      BooleanSupplier isLogKept,
      LongSupplier backlogBytes) {
    this.replication = replication;
    this.absent = replication.replicas().absent();
    this.inherited = replication.replicas().inherited();
    this.window = window;
    this.disk = disk;
    this.isLogKept = isLogKept;
    this.backlogBytes = backlogBytes;
  }

  /**
   * Loads the replicas that were saved before the restart, and lists them as disconnected. The AOF
   * then keeps the writes that they need. Call before the journal thread starts, because that
   * thread writes and deletes AOF files. Does I/O.
   */
  public void restore(long nowMillis) {
    if (!isLogKept.getAsBoolean()) {
      disk.discardSaved();
      return;
    }
    window.restore();
    ReplicasFile.Content found = disk.read();
    hadStockSentinel = found.hasStockSentinel();
    recallStockSentinel(nowMillis);
    found.replicas().forEach(absent::add);
    for (AbsentReplica replica : absent.all()) {
      if (replica.reported() != Outlook.State.LOST) {
        absent.grant(Grace.of(replica, replication.offset(), nowMillis));
      }
    }
    inherited.restore(found, replication.offset(), nowMillis);
    replication.claims().restore(nowMillis);
    replication.claims().update(nowMillis);
  }

  /**
   * Restarts the disconnected replicas' grace periods after loading, because no replica can
   * reconnect while the dataset loads.
   */
  public void loaded(long nowMillis) {
    replication.claims().restartGraces(nowMillis);
    window.loaded(nowMillis);
    recallStockSentinel(nowMillis);
  }

  /** A stock replica may return before the Sentinel that watched the previous process. */
  private void recallStockSentinel(long nowMillis) {
    if (hadStockSentinel) {
      replication.stockReplicas().sawSentinel(nowMillis);
    }
  }

  /** Runs the periodic checks, ten times a second. */
  public void tick(Role role, long nowMillis) {
    tickMillis = nowMillis;
    window.tick(role, nowMillis);
    // Take the role from the configuration, not the link: a replica that is shutting down has
    // already closed its link.
    boolean isMaster = !role.master().isSet();
    if (isMaster) {
      // A replica may also become a master by being started as one.
      replication.promoted();
    } else {
      replicaUntilMillis = nowMillis;
    }
    replication.claims().update(nowMillis);
    boolean isSteppingDown = inherited.isOwnList() && !isMaster;
    boolean isJustPromoted = isMaster && nowMillis < replicaUntilMillis + PROMOTION_MILLIS;
    if (!isSteppingDown && !isJustPromoted && !absent.all().isEmpty() && isCheckDue(nowMillis)) {
      checkedMillis = nowMillis;
      checkedOffset = replication.offset();
      ResyncSources sources = replication.resyncs().expectedSources();
      absent.update(replica -> report(replica, outlook(replica, sources, nowMillis), sources));
    }
    if (isLogKept.getAsBoolean()) {
      disk.update(state());
      window.save();
    }
  }

  private ReplicasOnDisk.State state() {
    return new ReplicasOnDisk.State(
        inherited.isOwnList(),
        replication.stockReplicas().remembersSentinel(tickMillis),
        absent.all(),
        replication.replicas().positions(),
        inherited.all());
  }

  private boolean isCheckDue(long nowMillis) {
    return nowMillis - checkedMillis >= SECOND_MILLIS
        || replication.offset() - checkedOffset >= CHECK_BYTES;
  }

  private Outlook outlook(AbsentReplica replica, ResyncSources sources, long nowMillis) {
    SegmentedLog log = replication.aof().current();
    PromotableStockReplicas stock = replication.stockReplicas();
    // The AOF serves such a replica for seconds at most, so only the backlog counts for it.
    boolean isPromotable = stock.includes(replica, nowMillis);
    long onDiskFrom =
        log != null && replication.gapReaders().isAwaited(replica.offset())
            ? log.retention().firstOffset()
            : replica.offset();
    return Outlook.of(
        replica,
        sources,
        isPromotable ? stock::decideCautiously : ResyncPolicy::decide,
        log == null || isPromotable ? null : log.retention().headroom(onDiskFrom, sources.end()),
        replication.claims().graceOf(replica, sources.end(), nowMillis),
        backlogBytes.getAsLong(),
        window.bytesPerSecond(nowMillis));
  }

  /** Logs a warning if the replica has come close to needing a full sync, or now needs one. */
  private static AbsentReplica report(
      AbsentReplica replica, Outlook outlook, ResyncSources sources) {
    Outlook.State state = outlook.stateAfter(replica.reported());
    if (state == replica.reported()) {
      return replica;
    }
    if (state == Outlook.State.LOST) {
      LOG.warn(
          "Absent replica {} can no longer resume and will need a full sync: it has missed {} ({}).{}",
          replica.address().text(),
          InfoWriter.human(outlook.missedBytes()),
          InfoText.label(outlook.rule()),
          advice(replica, outlook, sources));
    } else if (replica.reported() == Outlook.State.RESUMABLE) {
      LOG.warn(
          "Absent replica {} will soon need a full sync: it has missed {} and can miss {} more{}."
              + " To keep more of the AOF for it, {}.",
          replica.address().text(),
          InfoWriter.human(outlook.missedBytes()),
          InfoWriter.human(outlook.remainingBytes()),
          outlook.remainingSeconds() == Outlook.UNLIMITED
              ? ""
              : ", and stay away for about " + outlook.remainingSeconds() + " more seconds",
          remedy(outlook));
    }
    return replica.withReported(state);
  }

  private static String advice(AbsentReplica replica, Outlook lost, ResyncSources sources) {
    boolean isBeforeLog = lost.rule() == ResyncDecision.Rule.BEFORE_LOG;
    if (isBeforeLog && replica.offset() < sources.logBeganAt()) {
      return " This server's AOF began after its offset: with a full sync, with CONFIG SET appendonly yes, or after a promotion with appendonly no.";
    }
    if (isBeforeLog && sources.logLimit() == RetentionLimit.BAD_SEGMENT) {
      return " A segment that it needs is missing or corrupt.";
    }
    return isBeyondRetention(lost) ? " To keep more in future, " + remedy(lost) + "." : "";
  }

  /**
   * Whether the replica needs a full sync because of a retention limit, as opposed to a diverged
   * history.
   */
  private static boolean isBeyondRetention(Outlook outlook) {
    return outlook.rule() == ResyncDecision.Rule.BEFORE_LOG || !outlook.setting().isEmpty();
  }

  private static String remedy(Outlook outlook) {
    if (outlook.rule() == ResyncDecision.Rule.BEFORE_BACKLOG) {
      return "set appendonly yes";
    }
    if (outlook.rule() == ResyncDecision.Rule.STALE_STOCK_REPLICA) {
      return "set " + outlook.setting() + " no, provided that no stock replica can be promoted";
    }
    return outlook.setting().isEmpty()
        ? "free space on the volume, which is a tighter limit than aof-retention-size"
        : "raise " + outlook.setting();
  }

  /** Writes the INFO fields about disconnected replicas, and how long any could stay away. */
  public void writeInfo(InfoWriter out, long nowMillis) {
    window.writeInfo(out);
    List<AbsentReplica> all = absent.all();
    out.field("absent_replicas", all.size());
    ResyncSources sources = replication.resyncs().expectedSources();
    for (int i = 0; i < all.size(); i++) {
      AbsentReplica replica = all.get(i);
      Outlook outlook = outlook(replica, sources, nowMillis);
      out.field(
          "absent_replica" + i,
          String.join(
              ",",
              "ip=" + replica.address().host(),
              "port=" + replica.address().port(),
              "state=" + InfoText.label(outlook.state()),
              "offset=" + replica.offset(),
              "absent_seconds=" + Math.max(0, nowMillis - replica.sinceMillis()) / SECOND_MILLIS,
              "missed_bytes=" + outlook.missedBytes(),
              "left_bytes=" + outlook.remainingBytes(),
              "left_seconds=" + outlook.remainingSeconds(),
              "setting=" + outlook.setting()));
    }
  }

  /**
   * Saves the list of replicas now, if it outlives a restart.
   *
   * @param then called with the error, or with null once the list is on disk
   */
  public void save(Consumer<@Nullable String> then) {
    if (isLogKept.getAsBoolean()) {
      disk.update(state());
      disk.save(then);
    } else {
      then.accept(null);
    }
  }

  /** Saves the replicas' final offsets, and the history of writes. Does I/O. */
  public void close() {
    if (isLogKept.getAsBoolean()) {
      disk.close(state());
      window.close();
    }
  }
}
