package dev.millrace.engine.following.vetting;

import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.DataAge;
import dev.millrace.engine.following.age.AgeWatch;
import dev.millrace.engine.following.connection.MasterConnection;
import dev.millrace.engine.following.connection.StockMaster;
import dev.millrace.engine.following.link.MasterHistory;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.following.link.PositionQuery;
import dev.millrace.engine.keyspace.SourceFacts;
import dev.millrace.engine.pipeline.ExecutorCalls;
import dev.millrace.engine.promotion.LostDataRule.Start;
import dev.millrace.engine.promotion.LostDataRule.Verdict;
import dev.millrace.engine.value.ModuleTypes;
import java.io.IOException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Queries a master before PSYNC, to learn three things: its replication offset, its {@link
 * SourceFacts}, and its replication IDs. The offset is used to compute the age of our data, and the
 * IDs show whether a sync would discard writes.
 *
 * <p>Runs on: the master link thread; the threads of an old and a new link may overlap.
 */
public final class MasterVetting {
  private static final Logger LOG = LoggerFactory.getLogger(MasterVetting.class);
  private static final int INFO_BYTES_MAX = 1 << 20;

  /**
   * What one handshake revealed about the master.
   *
   * @param history the master's replication IDs; null if it does not report them
   * @param isLoading whether it is still loading: its IDs may yet change, and it will refuse PSYNC
   */
  private record Findings(
      MasterLink link,
      DataAge.@Nullable Sample sample,
      boolean isMillrace,
      @Nullable SourceFacts stockFacts,
      @Nullable MasterHistory history,
      boolean isLoading) {}

  private final AgeWatch ageWatch;
  private final SyncSpace space;
  private final FormerDataset former;
  private final LostMaster lostMaster;
  private final Config config;
  private final Supplier<SourceFacts> datasetFacts;
  private final ExecutorCalls executor;
  private volatile @Nullable Findings latest;
  private volatile @Nullable Findings accepted;
  private volatile @Nullable MasterLink linkToMillrace;

  public MasterVetting(
      AgeWatch ageWatch,
      SyncSpace space,
      FormerDataset former,
      LostMaster lostMaster,
      Config config,
      Supplier<SourceFacts> datasetFacts,
      ExecutorCalls executor) {
    this.ageWatch = ageWatch;
    this.space = space;
    this.former = former;
    this.lostMaster = lostMaster;
    this.config = config;
    this.datasetFacts = datasetFacts;
    this.executor = executor;
  }

  /**
   * Queries the master before a rollback and PSYNC.
   *
   * @return the master's history; null if it does not report it
   * @throws IOException with the reason if PSYNC must not be sent yet
   */
  public @Nullable MasterHistory beforePsync(
      MasterLink link, long ownOffset, MasterConnection connection)
      throws IOException, InterruptedException {
    space.require(link);
    PositionQuery query = new PositionQuery(connection, executor.environment());
    DataAge.Sample sample = query.sample(ownOffset);
    identified(link, query.isAnsweredByMillrace());
    // The bases of a Millrace master already hold the facts of its stream.
    SourceFacts stockFacts = null;
    if (!query.isAnsweredByMillrace()) {
      StockMaster master = new StockMaster(connection, config);
      stockFacts = ModuleTypes.factsOf(master);
      if (master.contradicts(datasetFacts.get().auxFields())) {
        LOG.info(
            "The master's modules or their settings need a full sync to take effect: {}",
            stockFacts.auxFields());
        link.requireFullSync();
      }
    }
    MasterHistory sampled = sample == null ? null : MasterHistory.ofId(sample.position().id());
    boolean isLoading =
        sampled != null
            && former.isAtRiskFrom(sampled)
            && connection.request("PING").startsWith("-LOADING");
    MasterHistory history = MasterHistory.query(connection);
    Findings findings =
        new Findings(link, sample, query.isAnsweredByMillrace(), stockFacts, history, isLoading);
    if (!link.isClosed()) {
      latest = findings;
    }
    if (!isLoading) {
      refuseIfFailoverExpected(findings, history == null ? sampled : history, connection);
    }
    return history;
  }

  private void refuseIfFailoverExpected(
      Findings findings, @Nullable MasterHistory master, MasterConnection connection)
      throws IOException, InterruptedException {
    MasterLink link = findings.link;
    if (!executor.call(() -> lostMaster.mayWait(link))) {
      return;
    }
    String refusal;
    if (master == null) {
      refusal = executor.call(() -> lostMaster.lastingReason(link));
    } else {
      Verdict verdict = judge(findings, master, connection);
      refusal = executor.call(() -> lostMaster.refusalOfMaster(link, master, verdict));
    }
    if (refusal != null) {
      throw new IOException(refusal);
    }
  }

  private Verdict judge(Findings findings, MasterHistory master, MasterConnection connection)
      throws IOException, InterruptedException {
    // Redis and Valkey lose their IDs even when they restart from an AOF, and so does a Millrace
    // that takes over their files.
    Findings before = accepted;
    boolean keepsIds = findings.isMillrace && before != null && before.isMillrace;
    String info = findings.history == null ? null : connection.requestText(INFO_BYTES_MAX, "INFO");
    return former.judge(master, info == null ? Start.UNKNOWN : Start.of(info, keepsIds));
  }

  /**
   * Saves our dataset to a file if it still has writes that the master lacks, because a full sync
   * will discard them. Saving it after PSYNC would hold up the transfer of the master's snapshot.
   *
   * @throws IOException with the reason if PSYNC must not be sent yet
   */
  public void afterRollback(MasterLink link) throws IOException, InterruptedException {
    Findings findings = findingsOf(link);
    if (findings != null && findings.history != null && !findings.isLoading) {
      former.saveIfAtRisk(link, findings.history);
    }
  }

  /**
   * Called when the master starts a full sync with replication ID {@code id}. Saves our dataset if
   * {@link #afterRollback} could not tell that this is necessary.
   *
   * @param bytes how much of the master's base is still to come, or -1 if that is unknown
   * @return what is known of the master's history
   * @throws IOException with the reason if the dataset must not be replaced yet
   */
  public MasterHistory beforeFullSync(MasterLink link, ReplicationId id, long bytes)
      throws IOException, InterruptedException {
    MasterHistory master = historyOf(link, id);
    former.saveIfAtRisk(link, master);
    space.prepare(link, bytes);
    accepted(link);
    return master;
  }

  /**
   * The history of the link's master, whose current ID is {@code id}. It has only that ID unless
   * the handshake found more.
   */
  public MasterHistory historyOf(MasterLink link, ReplicationId id) {
    Findings findings = findingsOf(link);
    MasterHistory reported = findings == null ? null : findings.history;
    return reported != null && reported.history().id().equals(id)
        ? reported
        : MasterHistory.ofId(id);
  }

  private @Nullable Findings findingsOf(MasterLink link) {
    Findings findings = latest;
    return findings != null && findings.link == link ? findings : null;
  }

  /** Makes {@link #beforePsync} wait for disk space. Returns the error to report. */
  public IOException outOfSpace(MasterLink link, IOException cause) {
    return space.ranOut(link, cause);
  }

  /** The facts that a full sync adds to a stock master's RDB; null for a Millrace master. */
  public @Nullable SourceFacts stockFactsOf(MasterLink link) {
    Findings findings = findingsOf(link);
    return findings == null ? null : findings.stockFacts;
  }

  /** Whether the link's latest handshake found a Millrace master. */
  public boolean isMillrace(MasterLink link) {
    return link.equals(linkToMillrace);
  }

  /**
   * Queries the target of a FAILOVER, for which {@link #beforePsync} is not called.
   *
   * @return whether it has any fact to record, whatever the dataset's facts are
   */
  public boolean beforeFailover(MasterLink link, MasterConnection connection) throws IOException {
    identified(link, PositionQuery.isMillrace(connection));
    return new StockMaster(connection, config).revealsFacts();
  }

  private void identified(MasterLink link, boolean isMillrace) {
    if (!link.isClosed()) {
      linkToMillrace = isMillrace ? link : null;
    }
  }

  /**
   * Called when the master accepts PSYNC. Tells {@link AgeWatch} the offset that the master
   * reported during the handshake. That has to wait until now, because a master that is still
   * loading reports an unreliable offset.
   */
  public void accepted(MasterLink link) {
    Findings findings = findingsOf(link);
    if (findings != null) {
      accepted = findings;
      DataAge.Sample sample = findings.sample;
      if (sample != null) {
        executor.submit(() -> ageWatch.onHandshakeSample(link, sample));
      }
    }
  }
}
