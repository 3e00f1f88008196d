package dev.millrace.engine.sentinel.watch;

import java.util.Map;
import java.util.TreeMap;

/** The settings of one master. Unset strings are empty. */
final class Settings {
  /** The longest configurable duration, small enough that multiples do not overflow. */
  static final long MAX_MILLIS = 1L << 50;

  int quorum;
  long downAfter;
  long failoverTimeout;
  int parallelSyncs = 1;
  String notificationScript = "";
  String reconfigurationScript = "";
  String user = "";
  String password = "";

  /** How long the master may take to load after a restart; 0 means unlimited. */
  long rebootDownAfter;

  /** Whether the master keeps its role after restarting without its data. */
  boolean allowsEmptyMaster;

  /** The rename-command mappings for this master's servers. */
  final Map<String, String> renamed = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);

  Settings(int quorum, long downAfter, long failoverTimeout) {
    this.quorum = quorum;
    this.downAfter = downAfter;
    this.failoverTimeout = failoverTimeout;
  }

  /** A command's name after applying rename-command. */
  String command(String name) {
    return renamed.getOrDefault(name, name);
  }
}
