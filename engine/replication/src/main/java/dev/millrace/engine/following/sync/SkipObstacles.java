package dev.millrace.engine.following.sync;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.transfer.BaseOffer;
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
 * Finds the reasons for which a replica must execute its stream, although the master's base would
 * be faster. Each method returns the reason, or null.
 *
 * <p>Owned by: executor thread.
 */
public record SkipObstacles(
    Config config,
    Storage storage,
    Keyspace keyspace,
    ReplicaCondition condition,
    Clients clients) {

  private static final String HELLO_CHANNEL = "__sentinel__:hello";

  /** Looks at this server, at any time until the base has replaced the dataset. */
  @Nullable String ofServer() {
    ReplicationSettings settings = config.replication;
    if (settings.replSkipReplay.value() == SkipReplay.NO
        || settings.replApplyDelay.value() > 0
        || settings.replApplyUntil.value() >= 0
        || config.persistence.skipUnsupportedTypes.value()) {
      return "a directive rules that out";
    }
    if (!isAofSound()) {
      return "the AOF is off, cannot be written or needs a repair";
    }
    if (!condition.matchesHistory() || condition.isStuck() || isMixed(keyspace)) {
      return "this replica's dataset is not just what its stream has produced";
    }
    if (storage.digests().nextOffset() != Long.MAX_VALUE) {
      return "a comparison waits for an offset";
    }
    return clients.all().stream().anyMatch(SkipObstacles::seesCommands)
        ? "a subscriber or MONITOR would miss commands"
        : null;
  }

  boolean isAofSound() {
    return storage.lifeCycle().isSound();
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

  /** No segment can be deleted until the base has joined the AOF. */
  static boolean fitsOnDisk(SegmentedLog log, BaseOffer base) {
    return log.retention().roomBytesAt(base.offset()) > 2 * base.bytes();
  }

  /** Looks at a base that was loaded for this offset (law L5). */
  @Nullable String ofBase(RdbLoad base, long offset) {
    Map<String, String> aux = base.loader.aux();
    RdbHistory saved = RdbHistory.of(aux);
    if (saved == null
        || saved.offset() != offset
        || !storage.store().position().history().covers(saved.history().id(), offset)) {
      return "the base is not known to belong to this replication history";
    }
    return isMixed(base.dataset.keyspace) || aux.containsKey(RdbHeader.ReplicationPoint.SYNC_LESS)
        ? "the base has local writes or lacks data"
        : null;
  }
}
