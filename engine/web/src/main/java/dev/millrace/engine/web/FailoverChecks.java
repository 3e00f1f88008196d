package dev.millrace.engine.web;

import static dev.millrace.engine.web.Condition.CLUSTER_DOWN;
import static dev.millrace.engine.web.Condition.COPIES_OUT_OF_SYNC;
import static dev.millrace.engine.web.Condition.INSTANCE_BEHIND;
import static dev.millrace.engine.web.Condition.INSTANCE_DOWN;
import static dev.millrace.engine.web.Condition.NO_LEADER;
import static dev.millrace.engine.web.Condition.NO_NODE_TO_SPARE;
import static dev.millrace.engine.web.Condition.NO_VOTER_TO_SPARE;
import static dev.millrace.engine.web.Condition.SENTINEL_MASTER_DOWN;
import static dev.millrace.engine.web.Condition.SENTINEL_NO_CANDIDATE;
import static dev.millrace.engine.web.Condition.SENTINEL_NO_QUORUM;
import static dev.millrace.engine.web.Condition.SENTINEL_TILT;
import static dev.millrace.engine.web.Condition.TWO_MASTERS;
import static dev.millrace.engine.web.Condition.VOTER_NOT_READY;
import static dev.millrace.engine.web.Wording.address;
import static dev.millrace.engine.web.Wording.duration;
import static dev.millrace.engine.web.Wording.sentence;

import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/** Finds the conditions of Sentinels, a cluster and voters. */
final class FailoverChecks {
  /** The default of {@code replica-max-staleness}, which a replica does not report. */
  private static final Duration BEHIND = Duration.ofSeconds(10);

  private static final double UNBOUNDED_SECONDS = 1e9;

  private FailoverChecks() {}

  static void check(Facts facts, List<Finding> found) {
    InfoReply info = facts.info();
    if (info.value("two_masters") > 0) {
      found.add(new Finding(TWO_MASTERS, "There are two masters." + whichMasters(facts)));
    }
    if (info.is("sentinel_tilt", "1")) {
      found.add(
          new Finding(
              SENTINEL_TILT,
              "This Sentinel is in TILT mode, in which it detects no failure and starts no failover."));
    }
    facts.masters().forEach(master -> checkMonitored(master, found));
    InfoReply cluster = facts.cluster();
    if ((cluster.has("cluster_state") && !cluster.is("cluster_state", "ok"))
        || cluster.value("cluster_slots_fail") > 0) {
      found.add(new Finding(CLUSTER_DOWN, "There are hash slots without a working master."));
    }
    checkConsensus(info, found);
  }

  private static String whichMasters(Facts facts) {
    if (facts.info().has("other_master")) {
      return " This one was promoted by hand, and a Sentinel takes %s for the master."
          .formatted(DisplayName.of(facts.info().text("other_master")));
    }
    return facts.masters().stream()
        .map(MonitoredMaster::master)
        .filter(master -> !master.get("second-master").text().isEmpty())
        .map(master ->
            " For %s, this Sentinel monitors %s, and %s was promoted by hand."
                .formatted(
                    DisplayName.of(master.get("name").text()),
                    address(master),
                    DisplayName.of(master.get("second-master").text())))
        .collect(Collectors.joining());
  }

  private static void checkMonitored(MonitoredMaster monitored, List<Finding> found) {
    Reply master = monitored.master();
    String name = DisplayName.of(master.get("name").text());
    boolean isUp = MonitoredMaster.isUp(master);
    if (!isUp) {
      String text = "The master of %s, %s, is down.".formatted(name, address(master));
      found.add(new Finding(SENTINEL_MASTER_DOWN, text).about(name));
    }
    if (monitored.quorumCheck().isError()) {
      String reason = monitored.quorumCheck().text().replaceFirst("^NOQUORUM ", "");
      String text = "The Sentinels cannot fail %s over: %s".formatted(name, sentence(reason));
      found.add(new Finding(SENTINEL_NO_QUORUM, text).about(name));
    }
    if (monitored.promotable() == 0) {
      // A replica that is up may be about to sync.
      boolean maySync = monitored.candidates().items().stream().anyMatch(MonitoredMaster::isUp);
      found.add(
          new Finding(SENTINEL_NO_CANDIDATE, "No replica of " + name + " could be promoted.")
              .about(name)
              .expectedIf(isUp && maySync));
    }
    noteDown("replica", monitored.candidates(), name, found);
    noteDown("Sentinel", monitored.peers(), name, found);
    monitored.candidates().items().forEach(replica -> noteBehind(replica, name, found));
  }

  /** A Millrace replica reports the age of old data as the time without its link. */
  private static void noteBehind(Reply replica, String master, List<Finding> found) {
    double seconds = replica.get("master-link-down-time").decimal() / 1000;
    if (MonitoredMaster.isUp(replica) && seconds > BEHIND.toSeconds()) {
      // A replica whose data may be of any age reports the Unix time.
      String age =
          seconds > UNBOUNDED_SECONDS ? "of unknown age" : "up to " + duration(seconds) + " old";
      String text =
          "The data of the replica %s of %s is %s.".formatted(address(replica), master, age);
      found.add(new Finding(INSTANCE_BEHIND, text).about(address(replica)));
    }
  }

  private static void noteDown(String kind, Reply instances, String master, List<Finding> found) {
    for (Reply instance : instances.items()) {
      if (!MonitoredMaster.isUp(instance)) {
        String text = "The %s %s of %s is down.".formatted(kind, address(instance), master);
        found.add(new Finding(INSTANCE_DOWN, text).about(address(instance)));
      }
    }
  }

  private static void checkConsensus(InfoReply info, List<Finding> found) {
    boolean isLeader = info.is("consensus_state", "leading");
    if (info.has("consensus_state")
        && !isLeader
        && !info.is("consensus_state", "following")
        && !info.is("loading", "1")) {
      found.add(new Finding(NO_LEADER, "This node has no leader."));
    }
    if (isLeader && info.value("consensus_nodes") > info.value("consensus_members")) {
      found.add(
          new Finding(
              COPIES_OUT_OF_SYNC,
              "In sync: only %s of %s nodes."
                  .formatted(info.text("consensus_members"), info.text("consensus_nodes"))));
    }
    if (info.value("consensus_tolerated_node_failures") < 1) {
      found.add(new Finding(NO_NODE_TO_SPARE, "One more node failure can stop the writes."));
    }
    double spareVoters = info.value("consensus_tolerated_voter_failures");
    if (spareVoters < 1) {
      String quorum = spareVoters < 0 ? "have no quorum" : "lose their quorum if one more fails";
      found.add(
          new Finding(NO_VOTER_TO_SPARE, "The voters " + quorum + ", and elections need one."));
    }
    if (info.is("voter_ready", "0")) {
      found.add(
          new Finding(
              VOTER_NOT_READY,
              "This voter cannot vote. Its state is " + info.text("voter_state") + "."));
    }
  }
}
