package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Bypassed;
import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.consensus.group.Leader;
import org.jspecify.annotations.Nullable;

/**
 * Holds this node's identity, and decides whether to join the group that the voters report.
 * Following a leader replaces the local dataset, so the node joins only if no data would be lost.
 */
final class Affiliation {
  private final String name;
  private final Host host;
  private NodeIdentity identity;

  /**
   * The ID of a group that this node can safely join: its leader has confirmed that it has all of
   * this node's data.
   */
  private String confirmedBy = "";

  private @Nullable Group yielded;
  private boolean isAsking;
  private String lastWarning = "";

  Affiliation(String name, NodeIdentity identity, Host host) {
    this.name = name;
    this.identity = identity;
    this.host = host;
  }

  NodeIdentity identity() {
    return identity;
  }

  String node() {
    return identity.node();
  }

  Leader asLeader() {
    return new Leader(identity.node(), identity.incarnation(), host.address());
  }

  boolean is(Leader leader) {
    return leader.node().equals(identity.node()) && leader.incarnation() == identity.incarnation();
  }

  /**
   * Returns the ID for a group that this node creates. A node that already belongs to a group
   * reuses that ID, to recreate the group after the voters have lost their state.
   */
  String groupId() {
    return identity.group().isEmpty() ? node() + "." + identity.incarnation() : identity.group();
  }

  void updateIdentity(NodeIdentity next) {
    if (!next.equals(identity)) {
      identity = next;
      host.saveIdentity(next);
    }
  }

  /**
   * Stores the group ID and epoch that the voters report in this node's identity. If joining that
   * group could lose data, stores nothing and returns false.
   */
  boolean adopt(Group group) {
    boolean isOurs = is(group.leader()) || mayJoin(group);
    if (isOurs) {
      updateIdentity(identity.withGroup(group.id(), group.epoch()));
    }
    return isOurs;
  }

  /**
   * Whether a leader was elected in this node's absence, with less data than this node has.
   * Following that leader could discard acknowledged writes; see {@link RollCall}.
   */
  boolean holdsBypassedWrites(Group group) {
    for (Bypassed each : group.bypassed()) {
      if (each.node().equals(node())
          && identity.epoch() < each.epoch()
          && host.end() > each.offset()) {
        warn(
            "A restarted node was elected while this one was away, and lacks this node's data from offset "
                + each.offset()
                + " to "
                + host.end()
                + ". If that node was restored from a snapshot, those writes may have been"
                + " acknowledged, so this node keeps them and does not follow. To restore them, run"
                + " MILLRACE CONSENSUS TAKEOVER FORCE here; to discard them, start this node in an"
                + " empty directory");
        return true;
      }
    }
    return false;
  }

  private boolean mayJoin(Group group) {
    if (identity.group().equals(group.id())) {
      if (group.epoch() < identity.epoch()) {
        warn(
            "The voters are at an earlier epoch than this node, so they have lost state and their"
                + " leader may lack acknowledged writes. Run MILLRACE CONSENSUS TAKEOVER FORCE on"
                + " the node with the most data");
      }
      return group.epoch() >= identity.epoch();
    }
    if (group.has(node())) {
      return true;
    }
    if (!identity.group().isEmpty()) {
      warn(
          "This node belongs to a different group than the one the voters know as '"
              + name
              + "': check consensus-group. To replace that group's data with this node's, run"
              + " MILLRACE CONSENSUS TAKEOVER FORCE");
      return false;
    }
    if (!host.hasData() || confirmedBy.equals(group.id())) {
      return true;
    }
    askToJoin(group);
    return false;
  }

  private void askToJoin(Group group) {
    if (isAsking) {
      return;
    }
    isAsking = true;
    String leader = group.leader().address();
    host.send(
        leader,
        new Message.Join(group.id(), group.epoch(), host.replicationId(), host.end()),
        verdict -> {
          isAsking = false;
          if (verdict == Verdict.OK) {
            confirmedBy = group.id();
            return;
          }
          if (verdict == Verdict.YIELDED) {
            yielded = group;
            host.tickSoon();
            return;
          }
          warn(
              "This node has data of its own and does not follow "
                  + leader
                  + ": "
                  + verdict.reason()
                  + ". To discard that data, start it in an empty directory; to replace the group's"
                  + " data with it, run MILLRACE CONSENSUS TAKEOVER FORCE");
        });
  }

  /** Returns, once, a group without data whose leader has stepped down for this node. */
  @Nullable Group takeYielded() {
    Group group = yielded;
    yielded = null;
    return group;
  }

  /** Logs a warning unless it repeats the previous warning. */
  void warn(String text) {
    if (!text.equals(lastWarning)) {
      lastWarning = text;
      host.warn(text);
    }
  }
}
