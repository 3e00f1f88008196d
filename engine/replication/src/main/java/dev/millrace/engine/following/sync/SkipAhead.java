package dev.millrace.engine.following.sync;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.transfer.BaseOffer;
import dev.millrace.aof.transfer.ReplicationCounters;
import dev.millrace.backlog.Cooldown;
import dev.millrace.backlog.Environment;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.config.ReplicationSettings.SkipReplay;
import dev.millrace.engine.following.link.MasterConnection;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.following.link.MasterLinkSettings;
import dev.millrace.engine.following.queue.ReplayMeter;
import dev.millrace.engine.following.queue.Skipping;
import dev.millrace.engine.following.queue.StreamPace;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.persistence.SkipState;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.pipeline.ExecutorCalls;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets a replica that is far behind load its master's base, instead of executing the stream up to
 * that base (decision 0071). It applies the {@link SkipRule} and the {@link SkipObstacles}, and
 * keeps the {@link BaseFetch} and the {@link Skipping} of the stream in step.
 *
 * <p>Owned by: executor thread.
 */
public final class SkipAhead {
  private static final Logger LOG = LoggerFactory.getLogger(SkipAhead.class);

  /** For how long the replay is measured, before the base is asked for and while it arrives. */
  private static final long MEASURE_NANOS = TimeUnit.MILLISECONDS.toNanos(150);

  /** A base loads slowly until the JIT compiler has done its work. */
  private static final long PROBE_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

  private static final long ASK_AGAIN_MILLIS = 1000;

  /** Long, because each attempt may cancel a rewrite. A new connection tries at once. */
  private static final long RETRY_MILLIS = 600_000;

  private final Environment environment;
  private final Config config;
  private final Storage storage;
  private final SkipObstacles obstacles;
  private final Skipping skipping;
  private final ReplayMeter meter;
  private final KeyspaceSwap datasets;
  private final MasterLinkSettings settings;
  private final ReplicationCounters counters;
  private final ExecutorCalls executor;
  private final SecondDatasetRoom room;
  private final Cooldown sinceAsked = new Cooldown(ASK_AGAIN_MILLIS);
  private final Cooldown sinceFailure = new Cooldown(RETRY_MILLIS);

  /** Null unless its master can send a base. */
  private @Nullable MasterLink link;

  private @Nullable Attempt attempt;

  public SkipAhead(
      SkipObstacles obstacles,
      Skipping skipping,
      ReplayMeter meter,
      KeyspaceSwap datasets,
      MasterLinkSettings settings,
      ReplicationCounters counters,
      ExecutorCalls executor,
      SecondDatasetRoom room) {
    this.environment = executor.environment();
    this.config = obstacles.config();
    this.storage = obstacles.storage();
    this.obstacles = obstacles;
    this.skipping = skipping;
    this.meter = meter;
    this.datasets = datasets;
    this.settings = settings;
    this.counters = counters;
    this.executor = executor;
    this.room = room;
  }

  /** Called when the stream of a new connection begins. */
  public void streamBegins(MasterLink from, StreamPace.Master master) {
    link = master == StreamPace.Master.MILLRACE ? from : null;
    meter.restart(environment.nanoTime());
    sinceAsked.cancel();
    sinceFailure.cancel();
    if (isForced() && lagBytes() > 0) {
      ask(meter.read(environment.nanoTime()));
    }
  }

  /** Runs ten times a second. */
  public void tick() {
    Attempt current = attempt;
    if (current != null) {
      current.advance();
      return;
    }
    long nowNanos = environment.nanoTime();
    ReplayMeter.Reading replay = meter.read(nowNanos);
    if (link != null && replay.elapsedNanos() >= MEASURE_NANOS) {
      meter.restart(nowNanos);
      long nowMillis = environment.monotonicMillis();
      if (SkipRule.pays(replay, lagBytes(), 0)
          && sinceFailure.isOver(nowMillis)
          && sinceAsked.restartIfOver(nowMillis)) {
        ask(replay);
      }
    }
  }

  private boolean isForced() {
    return config.replication.replSkipReplay.value() == SkipReplay.ALWAYS;
  }

  private long lagBytes() {
    return obstacles.condition().age().lagBytes();
  }

  private long streamOffset() {
    return storage.store().stream().offset();
  }

  private void ask(ReplayMeter.Reading replay) {
    MasterLink from = link;
    SegmentedLog log = storage.store().log().log();
    if (from != null
        && log != null
        && attempt == null
        && !from.isClosed()
        && skipping.state() == SkipState.NONE
        && obstacles.ofServer() == null) {
      Attempt next = new Attempt(from, log, replay);
      attempt = next;
      skipping.ask(next);
      next.fetch.start();
    }
  }

  /** Whether the thread of an attempt may still use the AOF. */
  public boolean isUsingLog() {
    return attempt != null;
  }

  /** Ends the attempt at a shutdown, once the link is closed. Not for the executor thread. */
  public void stop() throws InterruptedException {
    Attempt current =
        executor.call(() -> Optional.ofNullable(attempt).map(Attempt::abandoned)).orElse(null);
    if (current != null) {
      current.fetch.awaitEnd();
    }
  }

  /** One base, from asking for it until its thread has ended. */
  private final class Attempt implements Skipping.Base, BaseFetch.Host {
    private final MasterLink from;
    private final ReplicaOf master = config.replication.replicaof.value();
    private final long startedNanos = environment.nanoTime();
    private final SegmentedLog log;
    private final ReplayMeter.Reading replay;
    private final BaseFetch fetch;
    private boolean isCancelled;
    private boolean isProbing;
    private long loadedBeforeProbe;

    Attempt(MasterLink from, SegmentedLog log, ReplayMeter.Reading replay) {
      this.from = from;
      this.log = log;
      this.replay = replay;
      EvictionPolicy policy = obstacles.keyspace().evictionPolicy();
      fetch =
          new BaseFetch(
              this,
              log,
              streamOffset(),
              bytes -> new RdbLoad(environment, config, policy, bytes),
              room);
    }

    void advance() {
      BaseFetch.Step step = fetch.step();
      if (step == BaseFetch.Step.ENDED) {
        ended();
      } else if (step == BaseFetch.Step.SWAPPED) {
        if (storage.lifeCycle().isLost()) {
          cancel();
        }
      } else if (!isCancelled) {
        String obstacle =
            from.history().wasLostAfter(startedNanos)
                ? "the link to the master has ended"
                : obstacles.ofServer();
        if (obstacle != null) {
          skipping.cancel(obstacle);
        } else if (step == BaseFetch.Step.OFFERED) {
          offered(fetch.offer());
        } else if (step != BaseFetch.Step.ASKING && skipping.state() == SkipState.LOADING) {
          probe(step);
        }
      }
    }

    private void offered(BaseOffer base) {
      if (skipping.state() == SkipState.ASKING) {
        long streamBytes = base.offset() - streamOffset();
        boolean pays = isForced() || SkipRule.pays(replay, streamBytes, base.bytes());
        if (streamBytes <= 0 || !pays) {
          skipping.decline();
          return;
        }
        if (!SkipObstacles.fitsOnDisk(log, base)) {
          fail("the disk has too little room");
          return;
        }
        skipping.load();
        boolean _ = storage.bases().cancel();
      }
      // An older base of our own must not join the AOF after this one.
      if (!storage.snapshots().isRunning()) {
        fetch.want();
      }
    }

    /** Skips only if the base arrives fast enough, and the executor still has work meanwhile. */
    private void probe(BaseFetch.Step step) {
      long nowNanos = environment.nanoTime();
      ReplayMeter.Reading beside = meter.read(nowNanos);
      if (streamOffset() >= offset()) {
        skipping.cancel("the stream has reached it first");
      } else if (step == BaseFetch.Step.WANTED) {
        return;
      } else if (isForced() || step == BaseFetch.Step.LOADED) {
        skipping.skip();
      } else if (!isProbing) {
        isProbing = true;
        loadedBeforeProbe = fetch.loadedBytes();
        meter.restart(nowNanos);
      } else if (beside.elapsedNanos() >= MEASURE_NANOS) {
        long loaded = fetch.loadedBytes();
        double rate = (loaded - loadedBeforeProbe) * 1e9 / beside.elapsedNanos();
        if (SkipRule.isLimitedByExecuting(beside)
            && SkipRule.pays(
                replay, offset() - streamOffset(), fetch.offer().bytes() - loaded, rate)) {
          skipping.skip();
        } else if (beside.elapsedNanos() >= PROBE_NANOS_MAX) {
          fail("it arrives too slowly to pay");
        }
      }
    }

    private void fail(String reason) {
      sinceFailure.start(environment.monotonicMillis());
      skipping.cancel(reason);
    }

    private void ended() {
      if (!equals(attempt)) {
        return;
      }
      attempt = null;
      meter.restart(environment.nanoTime());
      String failure = fetch.failure();
      if (failure != null) {
        sinceFailure.start(environment.monotonicMillis());
      }
      if (skipping.state() == SkipState.ADOPTING) {
        skipping.adopted();
        if (failure != null) {
          LOG.warn("The master's base has not joined the AOF, which stays valid: {}", failure);
        }
      } else if (failure != null) {
        skipping.cancel(failure);
      } else if (skipping.state() == SkipState.ASKING) {
        skipping.decline();
      }
    }

    Attempt abandoned() {
      skipping.cancel("the server is shutting down");
      cancel();
      return this;
    }

    @Override
    public long offset() {
      return fetch.offer().offset();
    }

    @Override
    public boolean isLoaded() {
      return fetch.step() == BaseFetch.Step.LOADED;
    }

    @Override
    public @Nullable String swap() {
      RdbLoad base = fetch.loaded();
      String refusal = obstacles.ofServer();
      refusal = refusal != null ? refusal : obstacles.ofBase(base, offset());
      refusal = refusal != null ? refusal : datasets.checkLibraries(base.libraries);
      if (refusal == null) {
        datasets.exchange(base.dataset, base.libraries);
        datasets.countAsChanged();
        fetch.swapped();
      } else {
        sinceFailure.start(environment.monotonicMillis());
      }
      return refusal;
    }

    @Override
    public boolean isAwaited() {
      return isForced();
    }

    @Override
    public void cancel() {
      isCancelled = true;
      fetch.cancel();
    }

    // Called on the fetch's thread.

    @Override
    public MasterConnection connect() throws IOException {
      return MasterConnection.forFetching(master, settings, counters);
    }

    @Override
    public void authenticate(MasterConnection connection) throws IOException {
      connection.authenticate(settings.user(), settings.password());
    }

    @Override
    public void loadLua() throws IOException {
      datasets.loadLua();
    }

    @Override
    public void stepped() {
      executor.submit(this::advance);
    }
  }
}
