package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.statefile.StateFileWriter;
import java.util.EnumSet;
import java.util.Set;

/** What this Sentinel is, and what it tells others of itself. */
final class Self {
  /** The length of a run ID. */
  static final int ID_LENGTH = 40;

  /** Where SENTINEL SIMULATE-FAILURE lets it end. */
  enum Crash {
    AFTER_ELECTION(1),
    AFTER_PROMOTION(2);

    private final int flag;

    Crash(int flag) {
      this.flag = flag;
    }

    /** What INFO adds up for it. */
    int flag() {
      return flag;
    }
  }

  /** Its run ID, the same after each start; empty until it has one. */
  String id = "";

  /** The latest epoch that it has heard of. */
  long epoch;

  /** The number that {@link StateFileWriter} gave to this epoch. */
  long epochChange;

  String announcedIp = "";
  int announcedPort;
  String user = "";
  String password = "";
  boolean deniesScripts = true;
  final Set<Crash> crashes = EnumSet.noneOf(Crash.class);
}
