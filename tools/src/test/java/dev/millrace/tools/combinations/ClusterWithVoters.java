package dev.millrace.tools.combinations;

import dev.millrace.tools.Waits;
import java.io.IOException;
import java.util.List;

/** A cluster of two shards with two nodes each. Three voters elect the shard leaders. */
final class ClusterWithVoters extends Cluster {
  private final Voters voters = new Voters(this);

  ClusterWithVoters(Site site) {
    super(site);
  }

  @Override
  void start() throws IOException {
    voters.start();
    startShards(2);
  }

  @Override
  List<String> directives(Shard shard) {
    return voters.directivesOfANode(shard);
  }

  @Override
  Server firstMaster(Shard shard) {
    Waits.until(shard.name() + " has a leader", shard::master);
    return shard.master();
  }

  /** Nothing to do: a follower discovers its master automatically. */
  @Override
  void follow(Server node, Server master) {}

  @Override
  void failOver(Shard shard) {
    voters.failOver(shard);
  }

  @Override
  void replaceMonitor(Server lost, boolean atSameAddress) throws IOException {
    voters.replace(lost, atSameAddress);
  }

  @Override
  void changeMonitorsPassword() throws IOException {
    voters.changePassword();
  }

  @Override
  void assertAgreement() {
    super.assertAgreement();
    voters.assertAgreement();
  }
}
