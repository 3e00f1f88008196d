package dev.millrace.engine.startup;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.engine.following.Following;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/**
 * Makes the server what the configuration says once its dataset stands: a master, or the replica of
 * one.
 *
 * <p>Owned by: executor thread, before its first round; {@link #listening} by any.
 */
final class RoleAtStart {
  private final Following following;
  private final CountDownLatch listening = new CountDownLatch(1);

  RoleAtStart(Following following) {
    this.following = following;
  }

  /** There is a log to go on with. */
  void recovered() {
    following.recovered();
  }

  /** The port is known, of which a replica tells its master; or there will be none. */
  void listening() {
    listening.countDown();
  }

  /**
   * The dataset is there.
   *
   * @param log it was loaded from, if any
   * @param offset where it stands
   * @param database what is selected there
   */
  void take(@Nullable SegmentedLog log, long offset, int database)
      throws IOException, InterruptedException {
    if (following.role().master().isSet()) {
      // Before the first round: as a master, even for a moment, it would expire keys by itself, and
      // its stream would diverge from its master's.
      listening.await();
    }
    following.start(log, offset, database);
  }
}
