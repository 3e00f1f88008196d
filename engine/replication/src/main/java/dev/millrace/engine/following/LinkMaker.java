package dev.millrace.engine.following;

import dev.millrace.aof.transfer.ReplicationCounters;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.following.connection.MasterLinkSettings;
import dev.millrace.engine.following.link.MasterLink;
import java.util.function.Consumer;

/**
 * Creates master links.
 *
 * <p>Owned by: executor thread.
 */
final class LinkMaker {
  private final Client masterClient;
  private final LinkFollower follower;
  private final MasterLinkSettings settings;
  private final ReplicationCounters counters;

  /**
   * Creates the factory.
   *
   * @param masterClient the client that represents the current master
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

  /** Creates a link without starting it. */
  MasterLink to(ReplicaOf master) {
    masterClient.master(master.host() + ":" + master.port());
    return new MasterLink(master, follower, settings, counters);
  }

  /**
   * Creates a link for FAILOVER. The link connects to one of our replicas and asks that replica to
   * become the master.
   */
  MasterLink toSuccessor(ReplicaOf replica, Consumer<Boolean> answered) {
    follower.onFailoverAnswer(answered);
    MasterLink link = to(replica);
    link.askForFailover();
    return link;
  }
}
