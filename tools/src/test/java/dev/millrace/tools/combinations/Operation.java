package dev.millrace.tools.combinations;

import java.util.Set;

/** An operator action or a failure, performed by {@link Operator}. */
enum Operation {
  RESTART_NODE,
  KILL_NODE,
  REPLACE_NODE,
  LOSE_VOLUME,
  RESTORE_VOLUME,
  FAIL_OVER,
  IMPORT_SLOT,
  MIGRATE_SLOT,
  RESTART_MONITOR,
  REPLACE_MONITOR,
  RESTART_BACKUP,
  REPLACE_CONSUMER,
  RENEW_CERTIFICATES,
  CHANGE_PASSWORDS;

  boolean isAllowedIn(Kind kind, Set<Feature> features) {
    return switch (this) {
      case RESTART_NODE, KILL_NODE, REPLACE_NODE, RESTORE_VOLUME, CHANGE_PASSWORDS -> true;
      case LOSE_VOLUME -> kind != Kind.SINGLE || features.contains(Feature.BACKUP);
      case FAIL_OVER -> kind != Kind.SINGLE;
      case IMPORT_SLOT, MIGRATE_SLOT -> kind.isCluster();
      case RESTART_MONITOR, REPLACE_MONITOR -> kind.hasMonitors();
      case RESTART_BACKUP -> features.contains(Feature.BACKUP);
      case REPLACE_CONSUMER -> features.contains(Feature.CONSUMER);
      case RENEW_CERTIFICATES -> features.contains(Feature.TLS);
    };
  }
}
