package dev.millrace.engine.following;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.config.ReplicationSettings;
import dev.millrace.engine.core.DataAge;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.core.ReplicaCondition.Origin;
import dev.millrace.engine.following.link.CurrentLink;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.following.queue.MasterStreamQueue;
import dev.millrace.engine.following.queue.ReplicaPosition;
import dev.millrace.engine.following.vetting.LostMaster;
import dev.millrace.engine.pipeline.ExecutorCalls;
import dev.millrace.engine.promotion.ReplicaFacts;
import dev.millrace.engine.promotion.ReplicaFacts.Content;
import dev.millrace.engine.replication.role.Role;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds this server's replication role and performs role changes.
 *
 * <p>Owned by: executor thread.
 */
final class ReplicaRole implements Role {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaRole.class);

  private final ReplicationSettings settings;
  private final StreamOwnership stream;
  private final LinkMaker links;
  private final CurrentLink link;
  private final MasterStreamQueue queue;
  private final ReplicaPosition position;
  private final ReplicaCondition condition;
  private final Loading loading;

  private final LostMaster lostMaster;

  private final Following.Listeners listeners;

  /**
   * Stands for the link while the start loads the dataset. It never connects and is not the {@link
   * CurrentLink}, so that nothing acts on a dataset that is only partly loaded.
   */
  private @Nullable MasterLink linkDuringLoad;

  /** Starts in the master role. */
  ReplicaRole(
      ReplicationSettings settings,
      StreamOwnership stream,
      LinkMaker links,
      CurrentLink link,
      MasterStreamQueue queue,
      ReplicaPosition position,
      Loading loading,
      LostMaster lostMaster,
      Following.Listeners listeners) {
    this.settings = settings;
    this.stream = stream;
    this.links = links;
    this.link = link;
    this.queue = queue;
    this.position = position;
    this.condition = position.condition();
    this.loading = loading;

    this.lostMaster = lostMaster;

    this.listeners = listeners;
  }

  @Override
  public ReplicaOf master() {
    return settings.replicaof.value();
  }

  /**
   * Called when startup finds an AOF. If this replica has {@code repl-sync-less} on, marks its
   * dataset as incomplete. That option lets a replica skip the master's existing keys, and the AOF
   * of 0.9.0 does not record whether it did.
   */
  void recovered() {
    boolean skipsSync = settings.replSyncLess.value() && !master().equals(ReplicaOf.NO_ONE);
    condition.replaced(skipsSync ? Origin.NO_KEYS : Origin.ALL_KEYS);
  }

  /** Called when the loaded file says that its dataset began with {@code repl-sync-less}. */
  void loadedWithoutOlderKeys() {
    condition.replaced(Origin.NO_KEYS);
  }

  /** Shows the configured role from now on, although {@link #follow} must wait for the dataset. */
  void beforeLoad() {
    if (master().isSet()) {
      linkDuringLoad = links.to(master());
    }
  }

  @Override
  public @Nullable MasterLink link() {
    return linkDuringLoad != null ? linkDuringLoad : link.get();
  }

  @Override
  public void follow(ReplicaOf master) {
    stream.disconnectReplicas();
    follow(master, links.to(master));
  }

  @Override
  public void handOver(ReplicaOf replica, Consumer<Boolean> answered) {
    // Keep our replicas connected until the failover target has replied. The target is one of those
    // replicas. With "replica-serve-stale-data no", a disconnected target would reject our
    // handshake.
    follow(replica, links.toSuccessor(replica, answered.andThen(_ -> stream.disconnectReplicas())));
    // Writes are paused, so this server has all that the target has. An abort promotes it again.
    condition.synced();
  }

  private void follow(ReplicaOf master, MasterLink started) {
    endLink();
    settings.replicaof.value(master);
    stream.becomeReplica();

    linkDuringLoad = null;
    link.set(started);
    listeners.roleChanged().run();
    if (master.equals(ReplicaOf.PENDING_ELECTION)) {
      LOG.info("replica at offset {}, waiting for a master to be assigned", stream.end());
      return;
    }
    LOG.info("REPLICAOF {}:{} enabled at offset {}", master.host(), master.port(), stream.end());
    started.start();
  }

  @Override
  public void promote() {
    if (link.get() == null) {
      return;
    }

    endLink();
    position.promote();

    settings.replicaof.value(ReplicaOf.NO_ONE);
    stream.becomeMaster();
    listeners.roleChanged().run();
    LOG.info(
        "MASTER MODE enabled at offset {}, with the replication ID {}",
        stream.end(),
        stream.history().id());
  }

  @Override
  public void requireEndReached() {
    position.requireEndReached();
  }

  @Override
  public void startNewHistory() {
    stream.startNewHistory();
    LOG.info(
        "Starting a new replication history at offset {}, with the ID {}",
        stream.end(),
        stream.history().id());
  }

  /** Closes the link, if any, at shutdown. Must not be called on the executor thread. */
  void stop(ExecutorCalls executor) throws InterruptedException {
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
      queue.restart();
      loading.end();
    }
  }

  @Override
  public void keepData(Client sentinel, long millis) {
    lostMaster.watchedBy(sentinel, millis, this::isPromotable);
  }

  private boolean isPromotable() {
    return settings.replicaPriority.value() > 0 && content() == Content.COMPLETE;
  }

  @Override
  public boolean hasFailedCommand() {
    return condition.hasFailedCommand();
  }

  @Override
  public boolean isHidden() {
    return isReplica() && (condition.isStuck() || isDelayed());
  }

  /** True from the setting of a delay until the writes that it held back have been applied. */
  private boolean isDelayed() {
    return settings.replApplyDelay.value() > 0 || position.isDelayed();
  }

  @Override
  public boolean isComplete() {
    return condition.isComplete();
  }

  @Override
  public ReplicaFacts facts() {
    DataAge age = age();
    return new ReplicaFacts(
        content(),
        age.stalenessMillis(),
        linkDownMillis(),
        age.lagMillis(),
        age.lagLimitMillis(),
        writeObstacle());
  }

  private Content content() {
    if (!isComplete() || !position.isEndReached()) {
      return Content.INCOMPLETE;
    }
    return stream.lacksSkippedData() || condition.lacksKeys() || isDelayed()
        ? Content.SKIPPED_DATA
        : Content.COMPLETE;
  }

  private long linkDownMillis() {
    MasterLink open = link();
    if (open == null) {
      return 0;
    }
    if (open.isConnected()) {
      return TimeUnit.NANOSECONDS.toMillis(open.silentNanos());
    }
    return open.wasLost() ? open.history().outageMillis() : ReplicaFacts.UNBOUNDED;
  }

  @Override
  public DataAge age() {
    return condition.age();
  }

  @Override
  public @Nullable String writeObstacle() {
    return listeners.writeObstacle().get();
  }

  @Override
  public void acknowledge() {
    link.acknowledge();
  }
}
