package dev.millrace.engine.following;

import dev.millrace.aof.resync.BasePart;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.config.ReplicationSettings;
import dev.millrace.engine.following.link.BaseResumer;
import dev.millrace.engine.following.link.MasterConnection;
import dev.millrace.engine.following.link.MasterHistory;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.pipeline.ExecutorCalls;
import java.io.IOException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles the callbacks from a {@link MasterLink}, mostly by passing the work to the executor.
 *
 * <p>Runs on: the master link thread.
 */
final class LinkFollower implements MasterLink.Follower, BaseResumer {
  private final ReplicationSettings settings;
  private final StreamOwnership stream;
  private final CurrentLink link;
  private final MasterStreamQueue queue;
  private final ReplicaPosition position;
  private final FullSyncStarter copies;
  private final Rejoin rejoin;
  private final MasterVetting vetting;
  private final ExecutorCalls executor;

  // Set and called on the executor thread.
  private Consumer<Boolean> failoverAnswered = accepted -> {};

  LinkFollower(
      ReplicationSettings settings,
      StreamOwnership stream,
      CurrentLink link,
      MasterStreamQueue queue,
      ReplicaPosition position,
      FullSyncStarter copies,
      Rejoin rejoin,
      MasterVetting vetting,
      ExecutorCalls executor) {
    this.settings = settings;
    this.stream = stream;
    this.link = link;
    this.queue = queue;
    this.position = position;
    this.copies = copies;
    this.rejoin = rejoin;
    this.vetting = vetting;
    this.executor = executor;
  }

  /** Sets the callback for the reply to PSYNC FAILOVER. Executor thread only. */
  void onFailoverAnswer(Consumer<Boolean> answered) {
    failoverAnswered = answered;
  }

  @Override
  public MasterLink.Position position(MasterLink from) throws InterruptedException {
    return executor.call(() -> {
      // Change nothing for a link that is no longer current. Its thread can still call this method
      // after a promotion, or after a new link has started.
      if (link.is(from)) {
        queue.applyAll();
        position.adaptDelay();
        queue.restart();
      }
      return from.asksForFailover()
          ? stream.wantedOfReplica()
          : stream.wanted(settings.replSyncLess.value());
    });
  }

  @Override
  public void vet(MasterLink from, MasterLink.Position here, MasterConnection open)
      throws IOException, InterruptedException {
    vetting.beforePsync(from, here.offset(), open);
  }

  @Override
  public boolean mustVetAfterFailover(MasterConnection open) throws IOException {
    return vetting.hasForeignDialect(open);
  }

  @Override
  public MasterLink.@Nullable Position meet(
      MasterLink from, MasterLink.Position here, MasterHistory master) throws InterruptedException {
    MasterLink.Position wanted = rejoin.meet(from, here, master);
    // An unchanged position can mean that a rollback failed. The rollback may have flushed the
    // dataset first, and we would then need a full sync. So compute the position again.
    return here.equals(wanted) ? position(from) : wanted;
  }

  @Override
  public void failoverAnswered(MasterLink from, boolean accepted) throws InterruptedException {
    executor.call(() -> {
      if (link.is(from)) {
        failoverAnswered.accept(accepted);
      }
      return true;
    });
  }

  @Override
  public void continued(MasterLink from, @Nullable ReplicationId id) throws InterruptedException {
    vetting.accepted(from);
    executor.call(() -> {
      if (link.is(from)) {
        from.acks().applied(stream.end());
        if (id != null) {
          stream.follow(rejoin.historyOf(id));
        }
      }
      return true;
    });
    copies.notNeededBy(from);
  }

  @Override
  public BaseResumer resumer() {
    return this;
  }

  @Override
  public @Nullable BasePart heldPart() throws InterruptedException {
    return copies.heldPart();
  }

  @Override
  public MasterLink.Copy copy(MasterLink from, ReplicationId id, BasePart start)
      throws IOException, InterruptedException {
    vetting.beforeFullSync(from, id);
    return copies.begin(from, id, start);
  }

  @Override
  public MasterLink.Copy copy(MasterLink from, ReplicationId id, long offset, long bytes)
      throws IOException, InterruptedException {
    vetting.beforeFullSync(from, id);
    return copies.begin(new CopyOffer(from, id, offset, bytes, vetting.dialectOf(from)));
  }

  @Override
  public void apply(MasterLink from, byte[] bytes, int length, Runnable done) {
    executor.submit(() -> queue.add(from, bytes, length, done));
  }
}
