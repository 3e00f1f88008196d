package dev.millrace.engine.command;

import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.value.hash.FieldExpiredListener;
import dev.millrace.engine.value.hash.HashType;
import java.nio.charset.StandardCharsets;

/**
 * Propagates expired and evicted keys as DEL, and expired hash fields as HDEL. The deletion is
 * propagated before the command that triggered it. Watchers and subscribers are notified as for any
 * other change.
 *
 * <p>Owned by: executor thread.
 */
public final class DeletionPropagation implements FieldExpiredListener {
  private static final byte[] DEL = "DEL".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] HDEL = "HDEL".getBytes(StandardCharsets.US_ASCII);

  private final Effects effects;
  private final Call call;

  private DeletionPropagation(Effects effects, Call call) {
    this.effects = effects;
    this.call = call;
  }

  /** Registers the listeners that propagate expiry and eviction in {@code keyspace}. */
  public static void register(Keyspace keyspace, HashType hashes, Effects effects, Call call) {
    DeletionPropagation to = new DeletionPropagation(effects, call);
    keyspace.onExpired((database, key, length) ->
        to.deleted(KeyspaceEvents.EXPIRED, "expired", database, key, length));
    keyspace.onEvicted(to::evicted);
    hashes.onFieldExpired(to);
  }

  private void evicted(Database database, long key, int length) {
    if (isLocalEviction()) {
      call.keyspace().localWrites(true);
    }
    deleted(KeyspaceEvents.EVICTED, "evicted", database, key, length);
  }

  /** A replica's own evictions never enter its replication stream, like its clients' writes. */
  private boolean isLocalEviction() {
    return call.isOnReplica();
  }

  private void deleted(int eventClass, String event, Database database, long key, int length) {
    effects.command(database.index(), 2).argument(DEL).argument(key, length);
    call.notify(eventClass, event, database, key, length);
    call.keyChanged(database, key, length);
  }

  @Override
  public void sweepBegins() {
    call.expiredFields().begin(call);
  }

  @Override
  public void sweepEnds(Database database, long key, int length, boolean emptied) {
    call.expiredFields().end(call, database, key, length, emptied);
  }

  @Override
  public void expired(Database database, long key, int length, long field, int fieldLength) {
    effects
        .command(database.index(), 3)
        .argument(HDEL)
        .argument(key, length)
        .argument(field, fieldLength);
    call.expiredFields().add(call, database, key, length, field, fieldLength);
    call.keyChanged(database, key, length);
  }
}
