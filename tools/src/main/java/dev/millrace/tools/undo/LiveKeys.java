package dev.millrace.tools.undo;

import dev.millrace.engine.offline.PayloadComparison;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.restore.TargetServers;
import dev.millrace.tools.restore.TargetServers.Redirection;
import dev.millrace.tools.terminal.Work;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Settles keys on a running server or cluster, in batches that are each one {@link Exchange}. A
 * batch that meets a write or a slot migration is halved, and compared again.
 *
 * <p>Owned by: one thread.
 */
final class LiveKeys implements Undo.Target {
  private static final int BATCH_KEYS = 256;
  private static final long BATCH_VALUE_BYTES = 4 << 20;

  /** The reads fit the sockets' buffers, so sending ends even if the server waits for us. */
  private static final long BATCH_NAME_BYTES = 8 << 10;

  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final TargetServers servers;
  private final Undo undo;
  private final PayloadComparison values;
  private final boolean isCluster;

  /** The node of the last slot. Slots come in order, so it mostly has the next one too. */
  private Address node;

  LiveKeys(TargetServers servers, Undo undo, PayloadComparison values) throws IOException {
    this.servers = servers;
    this.undo = undo;
    this.values = values;
    node = servers.first();
    isCluster = servers.connection(node).info("cluster").text("cluster_enabled").equals("1");
  }

  boolean isCluster() {
    return isCluster;
  }

  @Override
  public void settle(List<ChangedKey> keys, boolean writes, Work work) throws IOException {
    List<ChangedKey> sorted = new ArrayList<>(keys);
    Comparator<ChangedKey> order =
        Comparator.<ChangedKey>comparingInt(key -> key.database)
            .thenComparingInt(key -> isCluster ? key.slot : 0);
    sorted.sort(order);
    for (int from = 0; from < sorted.size(); ) {
      int to = batchEnd(sorted, from, order);
      servers.select(sorted.get(from).database);
      settle(sorted.subList(from, to), writes, null, 0);
      work.advance(to - from);
      from = to;
    }
  }

  /** A transaction has one database, and in a cluster one slot. */
  private static int batchEnd(List<ChangedKey> keys, int from, Comparator<ChangedKey> order) {
    long nameBytes = 0;
    long valueBytes = 0;
    int to = from;
    while (to < Math.min(keys.size(), from + BATCH_KEYS)
        && order.compare(keys.get(from), keys.get(to)) == 0
        && nameBytes < BATCH_NAME_BYTES
        && valueBytes < BATCH_VALUE_BYTES) {
      ChangedKey key = keys.get(to++);
      nameBytes += key.name.length;
      valueBytes += Math.max(bytesOf(key.before), bytesOf(key.after));
    }
    return to;
  }

  private static int bytesOf(@Nullable KeyValue value) {
    return value == null ? 0 : value.payload().length;
  }

  /**
   * Settles one batch.
   *
   * @param asked the node that imports the slot, after an ASK
   */
  private void settle(List<ChangedKey> batch, boolean writes, @Nullable Address asked, int attempts)
      throws IOException {
    Address address = asked == null ? node : asked;
    Exchange exchange = new Exchange(address, servers.connection(address), asked != null);
    List<ChangedKey> changing;
    try {
      changing = exchange.compare(batch, writes, undo, values);
      if (!writes || changing.isEmpty() || exchange.write(changing)) {
        return;
      }
    } catch (Exchange.Refusal refusal) {
      retry(batch, writes, refusal, attempts + 1);
      return;
    }
    if (batch.size() > 1) {
      settleHalves(changing, writes);
    } else {
      batch.getFirst().add(new Conflict(Conflict.Kind.WRITTEN, "a client, while undo was running"));
      batch.getFirst().outcome = Outcome.CONFLICT;
    }
  }

  private void retry(List<ChangedKey> batch, boolean writes, Exchange.Refusal refusal, int attempts)
      throws IOException {
    Redirection next = refusal.redirection();
    if ((next == null && !refusal.isTemporary()) || attempts > TargetServers.REDIRECTIONS_MAX) {
      throw refusal;
    }
    if (next != null && !next.isAsk()) {
      node = next.to();
      settle(batch, writes, null, attempts);
    } else if (batch.size() > 1) {
      // Some keys of the slot have moved, and others have not.
      settleHalves(batch, writes);
    } else if (next != null) {
      settle(batch, writes, next.to(), attempts);
    } else {
      LockSupport.parkNanos(RETRY_NANOS);
      settle(batch, writes, null, attempts);
    }
  }

  private void settleHalves(List<ChangedKey> batch, boolean writes) throws IOException {
    int middle = batch.size() / 2;
    if (middle > 0) {
      settle(batch.subList(0, middle), writes, null, 0);
    }
    settle(batch.subList(middle, batch.size()), writes, null, 0);
  }
}
