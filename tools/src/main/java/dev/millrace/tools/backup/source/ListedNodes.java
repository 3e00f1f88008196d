package dev.millrace.tools.backup.source;

import dev.millrace.tools.aof.ShardList.Shard;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The nodes that a backup's stored list of shards names. A shard that may have moved keys to any
 * other node commits its stream only after the next poll. If it stored their deletion first, a
 * restore would lack those keys without knowing.
 *
 * <p>Threads: the one that polls reports its results, and the shards' threads ask.
 */
public final class ListedNodes {
  private volatile Set<String> ids = Set.of();
  private volatile long polledNanos = System.nanoTime();
  private volatile boolean isPollWanted;
  private volatile boolean isOutdated;

  /** Records that the result of the poll which began at this time is stored. */
  void stored(List<Shard> shards, long beganNanos) {
    ids =
        shards.stream()
            .filter(shard -> !shard.isGone())
            .flatMap(shard -> shard.nodes().stream())
            .collect(Collectors.toSet());
    polledNanos = beganNanos;
    isOutdated = false;
  }

  void failedToStore() {
    isOutdated = true;
  }

  /** Whether the result of the last poll could not be stored. */
  public boolean isOutdated() {
    return isOutdated;
  }

  /** Whether all owners and migration targets that a master knows of are listed. */
  public boolean covers(List<ClusterNode> view) {
    return view.stream()
        .filter(ClusterNode::hasSlots)
        .allMatch(node -> ids.contains(node.id()) && ids.containsAll(node.migrating().values()));
  }

  /** Asks for an early poll, and returns the time for {@link #wasPolledAfter}. */
  public long requestPoll() {
    long nanos = System.nanoTime();
    isPollWanted = true;
    return nanos;
  }

  /** A request that a race loses waits for the regular poll. */
  boolean takePollRequest() {
    boolean wasWanted = isPollWanted;
    isPollWanted = false;
    return wasWanted;
  }

  public boolean wasPolledAfter(long nanos) {
    return polledNanos - nanos > 0;
  }
}
