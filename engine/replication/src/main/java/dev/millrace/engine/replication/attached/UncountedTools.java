package dev.millrace.engine.replication.attached;

import dev.millrace.backlog.Cooldown;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the operator when a number of replicas would be reached only with a peer that does not
 * count ({@link Replica#isCopy}), such as a backup.
 *
 * <p>Owned by: executor thread.
 */
final class UncountedTools {
  private static final Logger LOG = LoggerFactory.getLogger(UncountedTools.class);
  private static final long WARN_INTERVAL_MILLIS = 60_000;

  private final List<Replica> attached;
  private final Cooldown warning = new Cooldown(WARN_INTERVAL_MILLIS);

  UncountedTools(Replicas replicas) {
    this.attached = replicas.attached();
  }

  /** Warns if {@code asker}, a command or directive, lacks only tools to reach {@code wanted}. */
  void warnIfNeeded(String asker, long wanted, long nowMillis) {
    int servers = 0;
    int tools = 0;
    for (int i = 0; i < attached.size(); i++) {
      Replica replica = attached.get(i);
      if (replica.isCopy()) {
        servers++;
      } else if (replica.state() == Replica.State.ONLINE && replica.options().acknowledges()) {
        tools++;
      }
    }
    if (servers < wanted && servers + tools >= wanted && warning.restartIfOver(nowMillis)) {
      LOG.warn(
          "{} asks for {} replicas and has {}. A backup, a delayed replica or one with"
              + " repl-sync-less is not counted, because a failover cannot promote it. If the"
              + " number includes such a peer, lower it.",
          asker,
          wanted,
          servers);
    }
  }
}
