package dev.millrace.engine.following;

import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.core.DataAge;
import dev.millrace.engine.following.link.MasterConnection;
import dev.millrace.engine.following.link.MasterHistory;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.following.link.PositionQuery;
import dev.millrace.engine.keyspace.JsonDialect;
import dev.millrace.engine.pipeline.ExecutorCalls;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Queries a master before PSYNC. The replica learns the master's replication offset (to compute the
 * data age), its JSON dialect, and whether it shares a replication ID with us.
 *
 * <p>Runs on: the master link thread; the threads of an old and a new link may overlap.
 */
final class MasterVetting {
  /**
   * What one handshake revealed about the master.
   *
   * @param history the master's replication IDs; queried only if its current ID is not one of ours
   */
  private record Findings(
      MasterLink link,
      DataAge.@Nullable Sample sample,
      boolean isMillrace,
      JsonDialect dialect,
      @Nullable MasterHistory history) {}

  private final AgeWatch ageWatch;
  private final FormerDataset former;
  private final MasterDialect dialect;
  private final ExecutorCalls executor;
  private volatile @Nullable Findings latest;
  private volatile @Nullable Findings accepted;

  MasterVetting(
      AgeWatch ageWatch, FormerDataset former, MasterDialect dialect, ExecutorCalls executor) {
    this.ageWatch = ageWatch;
    this.former = former;
    this.dialect = dialect;
    this.executor = executor;
  }

  /**
   * Queries the master. If it is unrelated, our dataset is saved now, so that the save does not
   * hold up the master's snapshot later.
   *
   * @throws IOException with the reason if PSYNC must not be sent yet
   */
  void beforePsync(MasterLink link, long ownOffset, MasterConnection open)
      throws IOException, InterruptedException {
    PositionQuery query = new PositionQuery(open, executor.environment());
    DataAge.Sample sample = query.ask(ownOffset);
    JsonDialect ofBase =
        query.isAnsweredByMillrace() ? JsonDialect.MILLRACE : dialect.beforePsync(link, open);
    // Skip a master that is still loading: its replication IDs are not final, and it will refuse
    // PSYNC.
    boolean mayBeUnrelated =
        sample != null
            && former.isAtRiskFrom(sample.position().id(), null)
            && !open.ask("PING").startsWith("-LOADING");
    MasterHistory history = mayBeUnrelated ? MasterHistory.askedOf(open) : null;
    Findings findings = new Findings(link, sample, query.isAnsweredByMillrace(), ofBase, history);
    if (!link.isClosed()) {
      latest = findings;
    }
    if (history != null && former.isAtRiskFrom(history.history().id(), history)) {
      // Await a failover only if the previous and current master are both Millrace. Redis and
      // Valkey lose their replication IDs even when they restart from an AOF.
      Findings before = accepted;
      if (findings.isMillrace && before != null && before.isMillrace) {
        former.awaitFailover(link);
      }
      former.save(link);
    }
  }

  /**
   * Called when the master starts a full sync with replication ID {@code id}. Saves our dataset
   * first if the master is unrelated.
   *
   * @throws IOException with the reason if the dataset must not be replaced yet
   */
  void beforeFullSync(MasterLink link, ReplicationId id) throws IOException, InterruptedException {
    Findings findings = latest;
    if (former.isAtRiskFrom(
        id, findings != null && findings.link == link ? findings.history : null)) {
      former.save(link);
    }
    accepted(link);
  }

  /** The JSON dialect to record in the RDB received over this link. */
  JsonDialect dialectOf(MasterLink link) {
    Findings findings = latest;
    return findings != null && findings.link == link ? findings.dialect : JsonDialect.MILLRACE;
  }

  boolean hasForeignDialect(MasterConnection open) throws IOException {
    return dialect.isForeign(open);
  }

  /**
   * Called when the master accepts PSYNC. That proves the master had finished loading, so the
   * offset sampled in the handshake can be used.
   */
  void accepted(MasterLink link) {
    Findings findings = latest;
    if (findings != null && findings.link == link) {
      accepted = findings;
      DataAge.Sample sample = findings.sample;
      if (sample != null) {
        executor.submit(() -> ageWatch.connecting(link, sample));
      }
    }
  }
}
