package dev.millrace.engine.persistence.pressure;

import dev.millrace.backlog.Environment;
import dev.millrace.backlog.Pace;
import dev.millrace.engine.handoff.CoreAffinity;
import dev.millrace.engine.persistence.stream.StreamStore;
import dev.millrace.engine.pipeline.Periodic;
import java.util.function.BooleanSupplier;

/**
 * Wakes the journal for writes whose replies wait. At light load it runs on the executor's core,
 * because a short write takes less time than waking another core (decision 0009).
 *
 * <p>Owned by: executor thread.
 */
final class JournalHandOff implements Periodic {
  /** The load must be heavy for so many rounds in a row, because each change costs system calls. */
  private static final int HEAVY_ROUNDS_TO_UNPIN = 16;

  private final Pace pace;
  private final CoreAffinity affinity;
  private final BooleanSupplier mayShareCore;
  private int heavyRounds;

  JournalHandOff(StreamStore store, BooleanSupplier mayShareCore) {
    this.pace = store.journalPace();
    this.affinity = CoreAffinity.behindFollower(pace::isAsleep);
    this.mayShareCore = mayShareCore;
    Environment environment = store.environment();
    if (environment.hasKernelThreads()) {
      store.aof().onJournalThread(affinity::join, affinity::leave);
    }
  }

  /** Call before the writes are published. */
  void wake() {
    heavyRounds =
        mayShareCore.getAsBoolean() ? 0 : Math.min(heavyRounds + 1, HEAVY_ROUNDS_TO_UNPIN);
    boolean isHere =
        (heavyRounds == 0 || (heavyRounds < HEAVY_ROUNDS_TO_UNPIN && affinity.isBound()))
            && affinity.bindHere();
    if (!isHere) {
      affinity.release();
    }
    pace.expect(isHere);
  }

  /** Unpins the journal, which may have other work, such as a master's stream, from now on. */
  @Override
  public void tick(long nowMillis) {
    affinity.refresh();
  }
}
