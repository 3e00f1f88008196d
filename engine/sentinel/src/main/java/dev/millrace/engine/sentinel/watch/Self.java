package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.statefile.StateFileWriter;
import java.util.EnumSet;
import java.util.Set;

/** This Sentinel's identity, epoch and global settings. */
final class Self {
  /** The length of a run ID. */
  static final int ID_LENGTH = 40;

  /** The crash points of SENTINEL SIMULATE-FAILURE. */
  enum Crash {
    AFTER_ELECTION(1),
    AFTER_PROMOTION(2);

    private final int flag;

    Crash(int flag) {
      this.flag = flag;
    }

    /** The bit in INFO's {@code sentinel_simulate_failure_flags}. */
    int flag() {
      return flag;
    }
  }

  /** The run ID, which persists across restarts; empty until assigned. */
  String id = "";

  /** The current epoch: the greatest seen so far. */
  long epoch;

  /**
   * Used to check whether the current epoch is on disk. The {@link StateFileWriter} numbers every
   * state change, and this is the number of the last epoch change.
   */
  long epochChange;

  String announcedIp = "";
  int announcedPort;
  String user = "";
  String password = "";
  boolean deniesScripts = true;
  final Set<Crash> crashes = EnumSet.noneOf(Crash.class);
}
