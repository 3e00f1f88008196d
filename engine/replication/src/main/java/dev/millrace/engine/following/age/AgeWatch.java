package dev.millrace.engine.following.age;

import dev.millrace.backlog.Cooldown;
import dev.millrace.engine.admin.FileJobs;
import dev.millrace.engine.admin.info.InfoWriter;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.CatchUp;
import dev.millrace.engine.core.DataAge;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.following.connection.LinkEnds;
import dev.millrace.engine.following.connection.MasterLinkSettings;
import dev.millrace.engine.following.link.CurrentLink;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.following.link.PositionProbe;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.pipeline.ExecutorCalls;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.promotion.ReplicaFacts;
import dev.millrace.engine.replication.absent.InheritedReplicas;
import dev.millrace.engine.replication.attached.Replicas;
import dev.millrace.engine.replication.forecast.WriteRate;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a replica's {@link DataAge} and {@link CatchUp} up to date by running a {@link
 * PositionProbe} while the master link is up. Also persists the age, and reports it in INFO and in
 * the server log. The probe's lists of replicas go to the {@link InheritedReplicas}.
 *
 * <p>Owned by: executor thread.
 */
public final class AgeWatch implements Periodic, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AgeWatch.class);
  private static final long SAVE_MILLIS = 2000;
  private static final long WARN_AGAIN_MILLIS = 3_600_000;

  /** The staleness state that was last written to the server log. */
  private enum Reported {
    CURRENT,
    STALE
  }

  private final Config config;
  private final ReplicaCondition condition;
  private final DataAge age;
  private final Storage storage;
  private final CurrentLink link;
  private final MasterLinkSettings linkSettings;
  private final Executor executor;
  private final LongSupplier clockMillis;
  private final AgeFile file;
  private final CatchUp catchUp;
  private final Replicas replicas;
  private final Cooldown saveCooldown = new Cooldown(SAVE_MILLIS);
  private final WriteRate catchUpRate = new WriteRate();
  private @Nullable ProbeSession session;
  private double catchUpBytesPerSecond;
  private Reported reported = Reported.CURRENT;
  private volatile boolean isCurrent;

  public AgeWatch(
      Config config,
      ReplicaCondition condition,
      Storage storage,
      Replicas replicas,
      CurrentLink link,
      MasterLinkSettings linkSettings,
      ExecutorCalls calls,
      FileJobs jobs,
      LongSupplier clockMillis) {
    this.config = config;
    this.condition = condition;
    this.age = condition.age();
    this.catchUp = storage.catchUp();
    this.storage = storage;
    this.replicas = replicas;
    this.link = link;
    this.linkSettings = linkSettings;
    this.clockMillis = clockMillis;
    this.executor = calls::submit;
    this.file = new AgeFile(jobs, config.persistence.logDirectory(), executor, clockMillis);
  }

  /**
   * Restores the replica's {@link DataAge}, and whether it has synced, from the file saved before
   * the restart. Runs on the startup thread.
   */
  public void start(boolean isReplicaWithAof) {
    DataAge.Saved saved = file.read();
    if (saved == null || !isReplicaWithAof) {
      return;
    }
    if (!saved.marks().isEmpty()) {
      age.restore(saved);
    }
    // The file may have outlived its AOF, or a promotion.
    if (storage
        .store()
        .position()
        .history()
        .covers(saved.id(), storage.store().stream().offset())) {
      condition.synced();
    }
  }

  /**
   * Records the offset that the master reported during the handshake. Does nothing if the given
   * link is no longer the current master link.
   */
  public void onHandshakeSample(MasterLink from, DataAge.Sample sample) {
    if (link.is(from)) {
      update();
      age.onHandshakeSample(sample);
      catchUp.onHandshakeSample(sample);
      // The sample may show that the replica is stale, and the stream follows in the same round.
      update();
    }
  }

  /**
   * Passes the replica's current offsets to {@link DataAge}, and starts or stops the {@link
   * PositionProbe}. Called after each executor loop iteration.
   */
  @SuppressWarnings("ReferenceEquality") // a LinkEnds object identifies one connection
  public void update() {
    MasterLink open = link.get();
    LinkEnds connection = open == null ? null : open.endpoints();
    if (session != null && session.connection != connection) {
      session.probe.close();
      session = null;
    }
    if (open == null) {
      catchUp.masterUnset();
      return;
    }
    long received = storage.store().stream().offset();
    long applied = storage.store().position().offset();
    age.updatePosition(storage.store().position().history(), received, applied);
    catchUp.update(received, applied);
    storage
        .writeTimes()
        .lateReceipts()
        .update(connection != null, age.lagMillis(), age.lagBytes(), clockMillis.getAsLong());
    if (session != null) {
      session.probe.received(received);
    } else if (connection != null) {
      catchUpRate.restart();
      catchUpBytesPerSecond = 0;
      replicas.linked(clockMillis.getAsLong());
      session = new ProbeSession(open, connection);
      session.probe.received(received);
      session.probe.start();
      // A crash right after the sync must find the file.
      save();
    }
  }

  @Override
  public void tick(long nowMillis) {
    if (saveCooldown.restartIfOver(nowMillis)) {
      save();
      report();
      isCurrent = link.isConnected() && age.lagMillis() < CatchUp.CAUGHT_UP_MILLIS;
    }
  }

  /** Whether the link was up at the last check, and the replica not known to lag. Any thread. */
  public boolean isCurrent() {
    return isCurrent;
  }

  /**
   * Saves the data age to its file, if the AOF is enabled. Servers without an AOF may share a
   * directory, and would overwrite each other's file.
   */
  private void save() {
    if (config.persistence.appendonly.value()) {
      file.save(condition.hasSynced() ? age.toSave(storage.durability().durableOffset()) : null);
    }
  }

  private void report() {
    if (!link.isSet()) {
      reported = Reported.CURRENT;
    } else if (age.isStale() && link.isConnected() && reported != Reported.STALE) {
      reported = Reported.STALE;
      LOG.warn(
          "This replica is stale: its data is {}, which exceeds replica-max-staleness. Until it has"
              + " caught up it {}may be skipped by a failover. CONFIG SET replica-max-staleness 0"
              + " turns this off.",
          ReplicaFacts.describeAge(age.lagMillis()),
          config.replication.replicaServeStaleData.value()
              ? ""
              : "refuses reads (replica-serve-stale-data is no) and ");
    } else if (reported == Reported.STALE
        && age.lagMillis() < CatchUp.CAUGHT_UP_MILLIS
        && !age.isStale()) {
      reported = Reported.CURRENT;
      LOG.info("This replica no longer counts as stale.");
    }
  }

  /** Writes the INFO fields about data age and lag. Call {@link #update} first. */
  public void write(InfoWriter out) {
    out.field("master_data_age_ms", age.millis());
    out.field("master_data_stale", age.isStale());
    out.field("master_lag_bytes", age.lagBytes());
    out.field("master_catch_up_seconds", catchUpSeconds());
  }

  /**
   * Estimates the seconds needed to catch up at the current rate; -1 if the lag is unknown or not
   * shrinking.
   */
  private long catchUpSeconds() {
    long lagMillis = age.lagMillis();
    if (session == null || lagMillis == DataAge.UNKNOWN) {
      return -1;
    }
    if (lagMillis < CatchUp.CAUGHT_UP_MILLIS) {
      return 0;
    }
    boolean isCatchingUp = catchUpBytesPerSecond > 0 && age.lagBytes() > 0;
    return isCatchingUp ? (long) Math.ceil(age.lagBytes() / catchUpBytesPerSecond) : -1;
  }

  /** Saves the final data age at shutdown, after the master link has closed. */
  public void stop() {
    update();
    save();
  }

  @Override
  public void close() {
    if (session != null) {
      session.probe.close();
    }
    file.close();
  }

  private String listOwnReplicas() {
    return replicas.listForMaster(
        linkSettings.ownAddress(),
        storage.store().position().history().id(),
        clockMillis.getAsLong());
  }

  /**
   * Runs a {@link PositionProbe} for the lifetime of one connection to the master. Results that
   * arrive after that connection has ended are ignored.
   */
  private final class ProbeSession implements PositionProbe.Listener {
    final LinkEnds connection;
    final PositionProbe probe;
    private final Cooldown warnCooldown = new Cooldown(WARN_AGAIN_MILLIS);
    private volatile String ownList = listOwnReplicas();

    /** Whether the last sample came from the server that the link is connected to. */
    private boolean reachesMaster = true;

    ProbeSession(MasterLink open, LinkEnds connection) {
      this.connection = connection;
      this.probe =
          new PositionProbe(config.replication.replicaof.value(), linkSettings, open, this);
    }

    @Override
    public void sampled(DataAge.Sample sample) {
      ifCurrent(() -> {
        reachesMaster = age.sampled(sample);
        if (!reachesMaster) {
          fail("the server there has another replication ID");
          return;
        }
        catchUp.sampled(sample);
        long nowMillis = TimeUnit.NANOSECONDS.toMillis(sample.askedNanos());
        long lead = sample.askedOffset() - sample.position().end();
        catchUpRate.sample(lead, nowMillis);
        catchUpBytesPerSecond = catchUpRate.bytesPerSecond(lead, nowMillis);
      });
    }

    @Override
    public String ownList() {
      return ownList;
    }

    @Override
    public void listed(@Nullable String list, String masterHost) {
      ifCurrent(() -> {
        ownList = listOwnReplicas();
        if (reachesMaster) {
          replicas.inherited().learn(list, masterHost, clockMillis.getAsLong());
        }
      });
    }

    @Override
    public void failed(String cause) {
      ifCurrent(() -> fail(cause));
    }

    @Override
    public void unreachable() {
      ifCurrent(age::masterUnreachable);
    }

    private void fail(String cause) {
      age.samplingFailed();
      replicas.inherited().outdated();
      if (warnCooldown.restartIfOver(clockMillis.getAsLong())) {
        LOG.warn(
            "Cannot ask the master for its offset on a second connection: {}. The age of this"
                + " replica's data becomes unknown, and only the state of the link then protects"
                + " against stale data. Check the master's maxclients, and that masteruser may"
                + " run INFO.",
            cause);
      }
    }

    private void ifCurrent(Runnable work) {
      executor.execute(() -> {
        update();
        if (this.equals(session)) {
          work.run();
        }
      });
    }
  }
}
