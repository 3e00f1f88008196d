package dev.millrace.engine.web;

import java.util.List;

/** The replies to SENTINEL MASTER, REPLICAS, SENTINELS, CKQUORUM and CANDIDATES for one master. */
record MonitoredMaster(
    Reply master, Reply replicas, Reply peers, Reply quorumCheck, Reply candidates) {

  /** {@code ok}, {@code sdown} or {@code odown}, as in INFO. */
  static String status(Reply instance) {
    List<String> flags = List.of(instance.get("flags").text().split(","));
    return flags.contains("o_down") ? "odown" : flags.contains("s_down") ? "sdown" : "ok";
  }

  static boolean isUp(Reply instance) {
    return status(instance).equals("ok");
  }

  /** How many replicas an automatic failover could promote. */
  long promotable() {
    return candidates.items().stream()
        .filter(replica -> replica.get("promotable").text().equals("1"))
        .count();
  }
}
