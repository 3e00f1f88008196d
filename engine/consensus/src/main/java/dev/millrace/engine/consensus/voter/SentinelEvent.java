package dev.millrace.engine.consensus.voter;

import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.consensus.group.Group;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/** A Sentinel Pub/Sub event that tells clients to rediscover a master and its replicas. */
record SentinelEvent(String channel, String text) {
  /** Returns the events to publish for a change of a group's leader or replicas. */
  static List<SentinelEvent> between(String name, Group before, Group now, boolean listsFollowers) {
    ReplicaOf from = ReplicaOf.parse(before.leader().address());
    ReplicaOf to = ReplicaOf.parse(now.leader().address());
    List<SentinelEvent> events = new ArrayList<>();
    if (from == null || to == null) {
      return events;
    }
    String master = " @ " + name + " " + hostAndPort(to);
    if (!from.equals(to)) {
      events.add(
          new SentinelEvent(
              "+switch-master", name + " " + hostAndPort(from) + " " + hostAndPort(to)));
      // Announce the old leader as a replica, as Sentinel does. The node-redis client needs this
      // event, because it listens for +slave and not for +switch-master.
      events.add(ofFollower("+slave", from, master));
    }
    if (listsFollowers) {
      List<ReplicaOf> former = followers(before);
      List<ReplicaOf> current = followers(now);
      former.stream()
          .filter(each -> !current.contains(each) && !each.equals(to))
          .forEach(each -> events.add(ofFollower("+sdown", each, master)));
      current.stream()
          .filter(each -> !former.contains(each))
          .forEach(each -> events.add(ofFollower("+slave", each, master)));
    }
    return events;
  }

  /** The addresses of the in-sync replicas. */
  static List<ReplicaOf> followers(Group group) {
    return group.members().values().stream()
        .filter(address -> !address.equals(group.leader().address()))
        .map(ReplicaOf::parse)
        .filter(Objects::nonNull)
        .distinct()
        .toList();
  }

  private static SentinelEvent ofFollower(String channel, ReplicaOf follower, String master) {
    return new SentinelEvent(
        channel, "slave " + follower.text() + " " + hostAndPort(follower) + master);
  }

  private static String hostAndPort(ReplicaOf address) {
    return address.host() + " " + address.port();
  }
}
