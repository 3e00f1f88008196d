package dev.millrace.tools.backup;

import dev.millrace.tools.backup.target.RetentionOptions;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.Login;
import dev.millrace.tools.resp.RespConnection;
import java.io.IOException;
import java.util.concurrent.CountDownLatch;

/**
 * The settings shared by the backups of all shards.
 *
 * @param once whether {@code --once} was given: a backup then ends when it has caught up, and fails
 *     instead of retrying
 * @param compress whether to offer zstd to the servers
 * @param stop the latch that stops all backups when it is counted down
 */
record BackupPlan(
    Login login,
    RetentionOptions retention,
    boolean once,
    boolean compress,
    CountDownLatch stop,
    CommonEnd end) {
  private static final int REPLY_SECONDS_MAX = 10;

  BackupPlan(
      Login login,
      RetentionOptions retention,
      boolean once,
      boolean compress,
      CountDownLatch stop) {
    this(login, retention, once, compress, stop, new CommonEnd());
  }

  RespConnection connect(Address address) throws IOException {
    return login.connect(address, REPLY_SECONDS_MAX);
  }

  boolean isStopped() {
    return stop.getCount() == 0;
  }
}
