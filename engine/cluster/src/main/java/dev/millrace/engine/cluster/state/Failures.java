package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.NodeFlag;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Failure detection. A single node can only suspect another (PFAIL). When a majority of the masters
 * does so within twice the node timeout, the node is marked FAIL and that is broadcast.
 */
final class Failures {
  private static final Logger LOG = LoggerFactory.getLogger(Failures.class);
  private static final int VALID_TIMEOUTS = 2;

  /**
   * The grace period for a node whose address was taken by another node. If the node is still
   * running, it should connect from its new address within this time.
   */
  private static final long DISPLACED_MILLIS = 1_000;

  /**
   * A master's report that a node is failing. Both times are by this node's clock.
   *
   * @param aliveMillis when that master last heard from the node, at the latest
   */
  record Report(long receivedMillis, long aliveMillis) {}

  private final World world;
  private final Settings settings;
  private final ClusterView known;
  private final Sender sender;
  private final DurableState durable;

  Failures(World world, Settings settings, ClusterView known, Sender sender, DurableState durable) {
    this.world = world;
    this.settings = settings;
    this.known = known;
    this.sender = sender;
    this.durable = durable;
  }

  /** Marks a node that has timed out as PFAIL. */
  void suspect(Node node) {
    if (!node.isFailing()) {
      LOG.debug("Node {} possibly failing", node);
      node.set(NodeFlag.SUSPECTED, true);
      durable.changed();
    }
  }

  /**
   * Handles a node that is missing because a different node now replies at its address. Marks the
   * missing node PFAIL, and one node timeout later FAIL. No failure reports are required, because
   * Redis peers send none in this case.
   *
   * <p>Valkey marks the node FAIL at once. Millrace waits, because a single outdated nodes.conf
   * could otherwise cause the failover of a healthy master.
   *
   * @param millis how long the node has been missing
   */
  void displaced(Node node, long millis) {
    if (node.hasFailed() || millis < Math.min(DISPLACED_MILLIS, settings.nodeTimeout())) {
      return;
    }
    if (!node.is(NodeFlag.SUSPECTED)) {
      suspect(node);
      sender.broadcastPong();
      markFailedIfQuorum(node);
    } else if (millis > DISPLACED_MILLIS + settings.nodeTimeout()
        && known.countMasters() >= known.majority()) {
      LOG.info("Marking node {} as failing (it has no address)", node);
      failed(node);
      sender.broadcastFail(node);
    }
  }

  /**
   * Records a master's failure report about a node, from which it has not heard for at least {@code
   * silentMillis}.
   */
  void addReport(Node node, Node by, long silentMillis) {
    if (node.failureReports.put(by, new Report(world.now(), world.now() - silentMillis)) == null) {
      LOG.debug("Node {} reported node {} as not reachable", by, node);
    }
    markFailedIfQuorum(node);
  }

  /** Removes a master's failure report about a node. */
  void removeReport(Node node, Node by) {
    node.failureReports.remove(by);
  }

  /** The number of unexpired failure reports about a node. */
  int failureReports(Node node) {
    long since = world.now() - VALID_TIMEOUTS * settings.nodeTimeout();
    node.failureReports.values().removeIf(report -> report.receivedMillis < since);
    return node.failureReports.size();
  }

  /**
   * The time since a failed node was last alive. Only the reports of a majority count: this node
   * may have been partitioned, or may read old packets after a pause. Without a majority, only the
   * node timeout is certain.
   */
  long deadMillis(Node failed) {
    if (failureReports(failed) < known.majority()) {
      return settings.nodeTimeout();
    }
    long aliveMillis = 0;
    for (Report report : failed.failureReports.values()) {
      aliveMillis = Math.max(aliveMillis, report.aliveMillis);
    }
    return Math.max(settings.nodeTimeout(), world.now() - aliveMillis);
  }

  private void markFailedIfQuorum(Node node) {
    if (!node.is(NodeFlag.SUSPECTED)) {
      return;
    }
    int reports = failureReports(node) + (known.self().isMaster() ? 1 : 0);
    if (reports >= known.majority()) {
      LOG.info("Marking node {} as failing (quorum reached)", node);
      failed(node);
      sender.broadcastFail(node);
    }
  }

  /** Marks a node as FAIL, after a local decision or a FAIL message. */
  void failed(Node node) {
    node.set(NodeFlag.SUSPECTED, false);
    node.set(NodeFlag.FAILED, true);
    node.failedMillis = world.now();
    durable.changed();
  }

  /** Clears the failure flags of a node that has replied, where allowed. */
  void reached(Node node) {
    if (node.is(NodeFlag.SUSPECTED)) {
      node.set(NodeFlag.SUSPECTED, false);
      durable.changed();
    } else if (node.hasFailed() && mayClearFail(node)) {
      LOG.info("Clear FAIL state for node {}: it is reachable again", node);
      node.set(NodeFlag.FAILED, false);
      durable.changed();
    }
  }

  /** A master with slots stays FAIL for a while, because a replica may be about to replace it. */
  private boolean mayClearFail(Node node) {
    return node.isReplica()
        || !node.hasSlots()
        || world.now() - node.failedMillis > VALID_TIMEOUTS * settings.nodeTimeout();
  }
}
