package dev.millrace.engine.server;

import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.config.ReplicationSettings;
import dev.millrace.engine.pipeline.ExecutorCalls;
import dev.millrace.engine.replication.Failover;
import dev.millrace.engine.replication.MasterHistory;
import dev.millrace.engine.replication.MasterLink;
import dev.millrace.engine.replication.Role;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This server's role, how it changes, and what the link to a master asks of us.
 *
 * <p>Owned by: executor thread; the {@link MasterLink.Follower} methods by the link's thread.
 */
final class ReplicaRole implements Role, MasterLink.Follower {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaRole.class);

  private final ReplicationSettings settings;
  private final StreamOwnership stream;
  private final LinkMaker links;
  private final CurrentLink link;
  private final MasterStreamQueue reception;
  private final DatasetPosition position;
  private final Loading loading;
  private final FullCopies copies;
  private final LostMaster lostMaster;
  private final Rejoin rejoin;
  private final ExecutorCalls executor;
  private final Failover failover;
  private final Runnable changed;

  /**
   * A master's, until told to follow one.
   *
   * @param changed is told of each change
   */
  ReplicaRole(
      ReplicationSettings settings,
      StreamOwnership stream,
      LinkMaker links,
      CurrentLink link,
      MasterStreamQueue reception,
      DatasetPosition position,
      Loading loading,
      FullCopies copies,
      LostMaster lostMaster,
      Rejoin rejoin,
      ExecutorCalls executor,
      Failover failover,
      Runnable changed) {
    this.settings = settings;
    this.stream = stream;
    this.links = links;
    this.link = link;
    this.reception = reception;
    this.position = position;
    this.loading = loading;
    this.copies = copies;
    this.lostMaster = lostMaster;
    this.rejoin = rejoin;
    this.executor = executor;
    this.failover = failover;
    this.changed = changed;
  }

  @Override
  public ReplicaOf master() {
    return settings.replicaof.value();
  }

  /** The start has found a log, which does not say whether its dataset began with no keys. */
  void recovered() {
    position.begun(settings.replSyncLess.value() && !master().equals(ReplicaOf.NO_ONE));
  }

  @Override
  public @Nullable MasterLink link() {
    return link.get();
  }

  @Override
  public void follow(ReplicaOf master) {
    follow(master, false);
  }

  @Override
  public void handOver(ReplicaOf replica) {
    follow(replica, true);
  }

  private void follow(ReplicaOf master, boolean failingOver) {
    endLink();
    settings.replicaof.value(master);
    stream.handOver();
    reception.restart();
    MasterLink started = links.to(master, this, failingOver);
    link.set(started);
    changed.run();
    if (master.equals(ReplicaOf.AWAITED)) {
      LOG.info("following nobody until a master is named, from offset {}", stream.end());
      return;
    }
    LOG.info("following {}:{} from offset {}", master.host(), master.port(), stream.end());
    started.start();
  }

  @Override
  public void promote() {
    if (link.get() == null) {
      return;
    }
    // It is a master of what is applied: no less is taken than was asked for.
    position.requireEndReached();
    endLink();
    position.endDelay();
    settings.replicaof.value(ReplicaOf.NO_ONE);
    stream.takeOver();
    changed.run();
    LOG.info("a master from offset {} on: {}", stream.end(), stream.history());
  }

  /** Ends the link, if there is one, for the server stops. Any thread but the executor. */
  void stop() throws InterruptedException {
    MasterLink open =
        executor
            .call(() -> {
              MasterLink ended = link.get();
              endLink();
              return Optional.ofNullable(ended);
            })
            .orElse(null);
    if (open != null) {
      open.awaitEnd();
    }
  }

  private void endLink() {
    MasterLink open = link.get();
    link.set(null);
    if (open != null) {
      open.close();
      reception.restart();
      loading.end();
    }
  }

  @Override
  public void keepData(Client sentinel, long millis) {
    lostMaster.watchedBy(sentinel, millis);
  }

  @Override
  public boolean isWhole() {
    return !position.isDiverged() && !position.isIncomplete() && !loading.isUnderWay();
  }

  @Override
  public void acknowledge() {
    link.acknowledge();
  }

  @Override
  public MasterLink.Position position(MasterLink from) throws InterruptedException {
    return executor.call(() -> {
      reception.applyAll();
      position.adaptDelay();
      reception.restart();
      return from.asksForFailover()
          ? stream.wantedOfReplica()
          : stream.wanted(settings.replSyncLess.value());
    });
  }

  @Override
  public MasterLink.@Nullable Position meet(
      MasterLink from, MasterLink.Position here, MasterHistory master) throws InterruptedException {
    MasterLink.Position wanted = rejoin.meet(from, here, master);
    // Where it stayed, its dataset may have had to go.
    return here.equals(wanted) ? position(from) : wanted;
  }

  @Override
  public void failoverAnswered(MasterLink from, boolean accepted) throws InterruptedException {
    executor.call(() -> {
      if (link.is(from)) {
        failover.answered(accepted);
      }
      return true;
    });
  }

  @Override
  public void continued(MasterLink from, @Nullable ReplicationId id) throws InterruptedException {
    executor.call(() -> {
      if (link.is(from)) {
        from.applied(stream.end());
        if (id != null) {
          stream.follow(rejoin.historyOf(id));
        }
      }
      return true;
    });
  }

  @Override
  public MasterLink.Copy copy(MasterLink from, ReplicationId id, long offset, long bytes)
      throws IOException, InterruptedException {
    return copies.begin(new CopyOffer(from, id, offset, bytes));
  }

  @Override
  public void apply(MasterLink from, byte[] bytes, int length, Runnable done) {
    executor.submit(() -> reception.add(from, bytes, length, done));
  }
}
