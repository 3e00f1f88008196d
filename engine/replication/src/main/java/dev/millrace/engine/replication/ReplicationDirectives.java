package dev.millrace.engine.replication;

import dev.millrace.engine.config.PersistenceSettings;
import dev.millrace.engine.config.ReplicationSettings;
import dev.millrace.engine.replication.attached.ReplicationOptions;
import java.util.concurrent.TimeUnit;

/**
 * A master's replication settings. Each call reads the current configuration, so it reflects CONFIG
 * SET.
 */
public record ReplicationDirectives(ReplicationSettings directives, PersistenceSettings persistence)
    implements ReplicationOptions {
  @Override
  public int pingPeriodSeconds() {
    return directives.replPingReplicaPeriod.intValue();
  }

  @Override
  public int maxGapPercent() {
    return directives.replLogMaxGapPercent.intValue();
  }

  @Override
  public int timeoutSeconds() {
    return directives.replTimeout.intValue();
  }

  @Override
  public boolean rdbChannel() {
    return directives.replRdbChannel.value();
  }

  @Override
  public boolean compressesFor(boolean isMillrace) {
    return directives.compressesFor(isMillrace);
  }

  /**
   * Returns {@code aof-retention-grace}, capped so that it never retains data longer than {@code
   * aof-retention-time}.
   */
  @Override
  public long graceMillis() {
    long grace = persistence.aofRetentionGrace.value();
    long time = persistence.aofRetentionTime.value();
    return TimeUnit.SECONDS.toMillis(time == 0 ? grace : Math.min(grace, time));
  }

  @Override
  public boolean writesNeedReplicas() {
    return directives.minReplicasToWrite.value() > 0;
  }
}
