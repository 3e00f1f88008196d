package dev.millrace.engine.following.history;

import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.Subscriptions;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ReplicationSettings;
import dev.millrace.engine.config.ReplicationSettings.SkipReplay;
import dev.millrace.engine.core.ReplicaCondition;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.persistence.Storage;
import dev.millrace.engine.recovery.RdbHistory;
import dev.millrace.engine.snapshot.RdbHeader;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Finds the reasons for which a replica must execute all that it has missed. Each method returns
 * the reason, or null.
 *
 * <p>Owned by: executor thread.
 */
public record BaseFirstObstacles(
    Config config,
    Storage storage,
    Keyspace keyspace,
    ReplicaCondition condition,
    Clients clients) {
  private static final String MIXED_BASE = "the master's base has local writes or lacks data";
  private static final String HELLO_CHANNEL = "__sentinel__:hello";

  /** Looks at this server, at any time until the base has replaced the dataset. */
  @Nullable String ofServer() {
    ReplicationSettings settings = config.replication;
    if (settings.replSkipReplay.value() == SkipReplay.NO
        || settings.replApplyDelay.value() > 0
        || settings.replApplyUntil.value() >= 0
        || config.persistence.skipUnsupportedTypes.value()
        || config.consensus.isOn()) {
      return "a directive rules out taking the master's base first";
    }
    if (!storage.lifeCycle().isSound()) {
      return "the AOF is off, cannot be written or needs a repair";
    }
    boolean isApplied = storage.store().position().offset() == storage.store().stream().offset();
    return isApplied && condition.matchesHistory() && !condition.isStuck() && !isMixed(keyspace)
        ? null
        : "this replica's dataset is not just what its stream has produced";
  }

  /** Looks at the clients before PSYNC. One that comes later has missed nothing of its own time. */
  @Nullable String ofClients() {
    if (storage.digests().nextOffset() != Long.MAX_VALUE) {
      return "a comparison waits for an offset";
    }
    return clients.all().stream().anyMatch(BaseFirstObstacles::seesCommands)
        ? "a subscriber or MONITOR would miss commands"
        : null;
  }

  /** Looks at a base that was loaded for this offset (law L5). Any thread. */
  public static @Nullable String ofBase(
      Keyspace loaded, Map<String, String> aux, long offset, ReplicationHistory history) {
    return isMixed(loaded) ? MIXED_BASE : ofHeader(aux, offset, history);
  }

  /** What {@link #ofBase} can tell from the aux fields alone. Any thread. */
  public static @Nullable String ofHeader(
      Map<String, String> aux, long offset, ReplicationHistory history) {
    RdbHistory saved = RdbHistory.of(aux);
    if (saved == null
        || saved.offset() != offset
        || !history.covers(saved.history().id(), offset)) {
      return "the master's base is not known to belong to this replication history";
    }
    return aux.containsKey(RdbHeader.ReplicationPoint.LOCAL_WRITES)
            || aux.containsKey(RdbHeader.ReplicationPoint.SYNC_LESS)
        ? MIXED_BASE
        : null;
  }

  private static boolean isMixed(Keyspace keys) {
    return keys.hasLocalWrites() || !keys.skipped().isEmpty();
  }

  private static boolean seesCommands(Client client) {
    Subscriptions subscriptions = client.subscriptions();
    return client.isMonitor()
        || (client.isSubscriber()
            && subscriptions != null
            && !subscriptions.isOnlyTo(HELLO_CHANNEL));
  }
}
