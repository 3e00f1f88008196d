package dev.millrace.engine.following;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.following.link.MasterLinkSettings;
import dev.millrace.engine.replication.transfer.ReplicationCounters;
import java.util.function.Consumer;

/**
 * Makes the links to masters.
 *
 * <p>Owned by: executor thread.
 */
final class LinkMaker {
  private final Client masterClient;
  private final LinkFollower follower;
  private final MasterLinkSettings settings;
  private final ReplicationCounters counters;

  /**
   * Makes links with these settings.
   *
   * @param masterClient stands for whatever master is followed
   */
  LinkMaker(
      Client masterClient,
      LinkFollower follower,
      MasterLinkSettings settings,
      ReplicationCounters counters) {
    this.masterClient = masterClient;
    this.follower = follower;
    this.settings = settings;
    this.counters = counters;
  }

  /** A link that is not started yet. */
  MasterLink to(ReplicaOf master) {
    masterClient.master(master.host() + ":" + master.port());
    return new MasterLink(master, follower, settings, counters);
  }

  /** The same to one of our replicas, which the link asks to become the master. */
  MasterLink toSuccessor(ReplicaOf replica, Consumer<Boolean> answered) {
    follower.onFailoverAnswer(answered);
    MasterLink link = to(replica);
    link.askForFailover();
    return link;
  }
}
