package dev.millrace.engine.following;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.Trait;
import dev.millrace.engine.config.ReplicationSettings;
import dev.millrace.engine.core.DataAge;
import dev.millrace.engine.core.Loading;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.following.link.CurrentLink;
import dev.millrace.engine.pipeline.Gatekeeper;
import org.jspecify.annotations.Nullable;

/**
 * Rejects commands because of the server's role or loading state. A read-only replica rejects
 * writes. A stale replica rejects reads if {@code replica-serve-stale-data} is off. Both masters
 * and replicas reject most commands while the dataset is loading.
 *
 * <p>Owned by: executor thread.
 */
public final class RoleGuard implements Gatekeeper {
  private final CurrentLink link;
  private final ReplicaCondition condition;
  private final Loading loading;
  private final ReplicationSettings settings;

  public RoleGuard(
      CurrentLink link, ReplicaCondition condition, Loading loading, ReplicationSettings settings) {
    this.link = link;
    this.condition = condition;
    this.loading = loading;
    this.settings = settings;
  }

  @Override
  public @Nullable String refusal(Command command, Context asked) {
    // A replica has no link while the start loads its dataset.
    boolean isReplica = link.isSet() || settings.replicaof.value().isSet();
    String refusal = isReplica ? replicaRefusal(command) : null;
    return refusal != null ? refusal : loadingRefusal(command);
  }

  private @Nullable String replicaRefusal(Command command) {
    if (command.isWrite() && settings.replicaReadOnly.value()) {
      return "READONLY You can't write against a read only replica.";
    }

    if (!condition.mayServe() && command.touchesData()) {
      return "MASTERDOWN A transaction of the MASTER was applied only in part; waiting for a full"
          + " sync.";
    }
    if (!link.isConnected()
        && !settings.replicaServeStaleData.value()
        && !command.has(CommandFlag.STALE)) {
      return "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.";
    }
    // Reject commands if this replica lags too far behind. Still allow admin commands, because
    // backups and Millrace replicas need them to read our replication stream. The stream is correct
    // even when it lags.
    if (!settings.replicaServeStaleData.value()
        && !command.has(CommandFlag.STALE)
        && !command.has(CommandFlag.ADMIN)
        && condition.age().isStale()) {
      return DataAge.STALE_ERROR;
    }
    return null;
  }

  private @Nullable String loadingRefusal(Command command) {
    if (loading.allowsRoleChange() && command.has(Trait.CHANGES_ROLE)) {
      return null;
    }
    if (loading.isBlocking() && !command.has(CommandFlag.LOADING)) {
      return CommandError.LOADING.reply();
    }
    if (loading.isAsync() && command.has(CommandFlag.NO_ASYNC_LOADING)) {
      return CommandError.LOADING.reply();
    }
    return null;
  }
}
