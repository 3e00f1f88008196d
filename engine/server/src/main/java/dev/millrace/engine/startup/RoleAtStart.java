package dev.millrace.engine.startup;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.following.Following;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/**
 * Starts the server in its configured role, master or replica, once the dataset is loaded.
 *
 * <p>Owned by: executor thread, before its main loop starts. Any thread may call {@link
 * #listening}.
 */
final class RoleAtStart {
  private final Following following;
  private final CountDownLatch listening = new CountDownLatch(1);

  RoleAtStart(Following following) {
    this.following = following;
  }

  /** Called if startup has recovered an existing AOF, to which the server will keep appending. */
  void recovered() {
    following.recovered();
  }

  /**
   * Lets a replica connect to its master. Called once the listening port is known, or when startup
   * is abandoned.
   */
  void listening() {
    listening.countDown();
  }

  /** Whether this server is a sound replica, and may connect before its dataset is loaded. */
  boolean mayConnect() {
    ReplicaOf master = following.role().master();
    return master.isSet()
        && !master.equals(ReplicaOf.PENDING_ELECTION)
        && listening.getCount() == 0
        && !following.hadFault();
  }

  /**
   * Starts acting as a master or a replica, as configured. Call once the dataset is loaded.
   *
   * @param log the AOF that the dataset was loaded from, if any
   * @param offset the dataset's replication offset
   * @param database the database selected at that offset
   */
  void start(@Nullable SegmentedLog log, long offset, int database)
      throws IOException, InterruptedException {
    if (following.role().master().isSet()) {
      // Wait here, so that the server is a replica before the executor loop starts. If it ran as a
      // master even briefly, it would expire keys, and its stream would diverge from its master's.
      listening.await();
    }
    following.start(log, offset, database);
  }
}
