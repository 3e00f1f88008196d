package dev.millrace.engine.cluster.simulation;

import dev.millrace.engine.cluster.simulation.NodeTable.Row;
import java.util.BitSet;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Checks that the nodes are healthy, serve every slot once, and see each other as they are. */
final class Agreement {
  private Agreement() {}

  /** Returns null if the nodes agree. */
  static @Nullable String firstProblem(List<Member> nodes) {
    Map<Member, NodeTable> views = new LinkedHashMap<>();
    for (Member node : nodes) {
      String info = node.text("CLUSTER INFO");
      if (info.contains("cluster_fault")) {
        return node + " reports " + info.substring(info.indexOf("cluster_fault"));
      }
      if (!info.contains("cluster_state:ok")) {
        return node + " does not find the cluster ok";
      }
      views.put(node, node.view());
    }
    BitSet served = new BitSet();
    Set<Long> epochs = new HashSet<>();
    for (Map.Entry<Member, NodeTable> own : views.entrySet()) {
      Member node = own.getKey();
      Row self = own.getValue().self();
      if (served.intersects(self.slots())) {
        return node + " has slots of another";
      }
      served.or(self.slots());
      if (self.hasSlots() && !epochs.add(self.epoch())) {
        return node + " has the same epoch as another";
      }
      if (!self.isMaster() && !follows(node, own.getValue().row(self.master()))) {
        return node + " does not follow a master";
      }
      for (Map.Entry<Member, NodeTable> witness : views.entrySet()) {
        String wrong = mismatch(witness.getValue().row(self.id()), self, node.ip());
        if (wrong != null) {
          return witness.getKey() + " is wrong about the " + wrong + " of " + node;
        }
      }
    }
    return served.cardinality() == NodeTable.SLOTS ? null : "some slots have no owner";
  }

  private static boolean follows(Member node, Row master) {
    String info = node.text("INFO replication");
    return master.isMaster()
        && info.contains("master_host:" + master.ip() + "\r")
        && info.contains("master_link_status:up");
  }

  private static @Nullable String mismatch(Row seen, Row self, String ip) {
    if (!seen.ip().equals(ip)) {
      return "address";
    }
    if (seen.hasFailed() || seen.flags().contains("fail?")) {
      return "health";
    }
    if (seen.isMaster() != self.isMaster() || !seen.master().equals(self.master())) {
      return "role";
    }
    if (!seen.slots().equals(self.slots())) {
      return "slots";
    }
    return self.hasSlots() && seen.epoch() != self.epoch() ? "epoch" : null;
  }
}
