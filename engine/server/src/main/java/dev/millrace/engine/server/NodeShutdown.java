package dev.millrace.engine.server;

import dev.millrace.engine.admin.ClusterShutdown;
import dev.millrace.engine.admin.OffExecutor;
import dev.millrace.engine.plugin.Membership;
import dev.millrace.engine.replication.role.Role;

/**
 * Connects SHUTDOWN to the cluster plugin's failover. The failover blocks, so it runs on a
 * background thread.
 *
 * <p>Owned by: executor thread.
 */
record NodeShutdown(Membership membership, Role role, OffExecutor background)
    implements ClusterShutdown {
  @Override
  public boolean isMaster() {
    return !role.isReplica();
  }

  @Override
  public void failOver(Runnable ended) {
    background.run(
        () -> {
          membership.failOverBeforeShutdown();
          return true;
        },
        (_, _) -> ended.run());
  }
}
