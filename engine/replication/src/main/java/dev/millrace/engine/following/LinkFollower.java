package dev.millrace.engine.following;

import dev.millrace.aof.resync.BasePart;
import dev.millrace.aof.resync.BaseTrailer;
import dev.millrace.backlog.ReplicationId;
import dev.millrace.engine.following.connection.MasterConnection;
import dev.millrace.engine.following.history.BaseFirst;
import dev.millrace.engine.following.link.BaseResumer;
import dev.millrace.engine.following.link.CurrentLink;
import dev.millrace.engine.following.link.MasterHistory;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.following.queue.MasterStreamQueue;
import dev.millrace.engine.following.queue.ReplicaPosition;
import dev.millrace.engine.following.queue.StreamPace;
import dev.millrace.engine.following.rollback.Rejoin;
import dev.millrace.engine.following.sync.FullSyncOffer;
import dev.millrace.engine.following.sync.FullSyncStarter;
import dev.millrace.engine.following.vetting.MasterVetting;
import dev.millrace.engine.following.vetting.SelfRepair;
import dev.millrace.engine.pipeline.ExecutorCalls;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles the callbacks from a {@link MasterLink}, mostly by passing the work to the executor.
 *
 * <p>Runs on: the master link thread.
 */
final class LinkFollower implements MasterLink.Follower, BaseResumer {

  private final StreamOwnership stream;
  private final CurrentLink link;
  private final MasterStreamQueue queue;
  private final ReplicaPosition position;
  private final FullSyncStarter fullSyncs;
  private final Rejoin rejoin;
  private final MasterVetting vetting;
  private final SelfRepair repair;
  private final BaseFirst baseFirst;
  private final ExecutorCalls executor;

  // Set and called on the executor thread.
  private Consumer<Boolean> failoverAnswered = accepted -> {};

  LinkFollower(
      StreamOwnership stream,
      CurrentLink link,
      MasterStreamQueue queue,
      ReplicaPosition position,
      FullSyncStarter fullSyncs,
      BaseFirst baseFirst,
      Rejoin rejoin,
      MasterVetting vetting,
      SelfRepair repair,
      ExecutorCalls executor) {
    this.stream = stream;
    this.link = link;
    this.queue = queue;
    this.position = position;
    this.fullSyncs = fullSyncs;
    this.baseFirst = baseFirst;
    this.rejoin = rejoin;
    this.vetting = vetting;
    this.repair = repair;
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
        position.reconfigureDelay();
        queue.restart();
      }
      return from.asksForFailover() ? stream.failoverPosition() : stream.psyncPosition();
    });
  }

  @Override
  public @Nullable MasterHistory vet(
      MasterLink from, MasterLink.Position local, MasterConnection connection)
      throws IOException, InterruptedException {
    return vetting.beforePsync(from, local.offset(), connection);
  }

  @Override
  public IOException outOfSpace(MasterLink from, IOException cause) {
    if (from.isBaseFirst()) {
      // The stream itself may still fit.
      executor.submit(baseFirst::failed);
      return cause;
    }
    return vetting.outOfSpace(from, cause);
  }

  @Override
  public boolean mustVetAfterFailover(MasterLink from, MasterConnection connection)
      throws IOException {
    return vetting.beforeFailover(from, connection);
  }

  @Override
  public MasterLink.@Nullable Position choosePosition(
      MasterLink from, MasterLink.Position local, MasterHistory master)
      throws IOException, InterruptedException {
    MasterLink.Position wanted =
        local.wantsFullSync() ? local : rejoin.choosePosition(from, local, master);
    if (wanted == null) {
      return null;
    }
    vetting.afterRollback(from);
    // If Rejoin returned our own position, it may have tried a rollback and failed. A failed
    // rollback can leave the dataset empty, which requires a full sync. So ask for our position
    // again.
    return local.equals(wanted) ? position(from) : wanted;
  }

  @Override
  public boolean beginsRepair(MasterLink from, MasterConnection connection)
      throws IOException, InterruptedException {
    return repair.begins(from, connection, receivedPart() != null);
  }

  @Override
  public List<String> returnOptions(MasterLink from) throws InterruptedException {
    return vetting.isMillrace(from) ? executor.call(baseFirst::options) : List.of();
  }

  @Override
  public void onBaseFirst(MasterLink from, ReplicationId id, long baseOffset)
      throws IOException, InterruptedException {
    continueUnder(from, id);
    if (!executor.call(() -> link.is(from) && baseFirst.begins(baseOffset))) {
      throw new IOException("this replica cannot take the base at offset " + baseOffset + " first");
    }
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
  public void onPartialResync(MasterLink from, @Nullable ReplicationId id)
      throws InterruptedException {
    continueUnder(from, id);
    fullSyncs.discardPartialBase(from);
  }

  private void continueUnder(MasterLink from, @Nullable ReplicationId id)
      throws InterruptedException {
    vetting.accepted(from);
    executor.call(() -> {
      if (link.is(from)) {
        from.acks().applied(stream.end());
        if (id != null) {
          stream.adoptHistory(vetting.historyOf(from, id));
        }
      }
      return true;
    });
  }

  @Override
  public BaseResumer resumer() {
    return this;
  }

  @Override
  public @Nullable BasePart receivedPart() throws InterruptedException {
    return fullSyncs.receivedPart();
  }

  @Override
  public MasterLink.Copy beginFullSync(
      MasterLink from, ReplicationId id, BasePart start, BaseTrailer trailer)
      throws IOException, InterruptedException {
    MasterHistory master = vetting.beforeFullSync(from, id, start.missingBytes());
    return fullSyncs.begin(from, master, start, trailer);
  }

  @Override
  public MasterLink.Copy startFullSync(MasterLink from, ReplicationId id, long offset, long bytes)
      throws IOException, InterruptedException {
    MasterHistory master = vetting.beforeFullSync(from, id, bytes);
    return fullSyncs.begin(
        new FullSyncOffer(from, master, offset, bytes, vetting.stockFactsOf(from)));
  }

  @Override
  public MasterLink.StreamSink openStream(MasterLink from, long offset)
      throws InterruptedException {
    StreamPace.Master millrace =
        from.isSynchronous() ? StreamPace.Master.LEADER : StreamPace.Master.MILLRACE;
    StreamPace.Master master = vetting.isMillrace(from) ? millrace : StreamPace.Master.STOCK;
    return executor.call(() -> {
      MasterLink.StreamSink sink = queue.open(from, master, offset);
      if (link.is(from)) {
        position.condition().synced();
        baseFirst.streamBegins(from, master == StreamPace.Master.MILLRACE);
      }
      return sink;
    });
  }
}
