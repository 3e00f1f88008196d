package dev.millrace.tools.aof;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A shard that left its cluster, possibly without migrating its keys. A restore of the remaining
 * shards may lack those keys.
 *
 * @param backup the location of the whole cluster's backup
 */
public record LostShard(Location backup, ShardList.Shard shard) {
  /**
   * The name of the file that marks a shard as settled, which means that the cluster no longer
   * needs the shard's keys. The file holds the time at which the shard was settled, in Unix
   * milliseconds.
   */
  public static final String SETTLED = "settled";

  /**
   * Returns the shards that had been lost by the given time.
   *
   * @param millis the restore time that the user requested
   * @param reachedMillis the time to which the other shards are actually restored. In a restore to
   *     the end of the backup, this is earlier than the requested time
   */
  public static List<LostShard> allAt(Location backup, long millis, long reachedMillis)
      throws IOException {
    List<LostShard> lost = new ArrayList<>();
    for (ShardList.Shard shard : backup.shards()) {
      if (shard.isGone()
          && shard.goneSince() <= millis
          && !isSettled(backup, shard, reachedMillis)) {
        lost.add(new LostShard(backup, shard));
      }
    }
    return lost;
  }

  /**
   * Whether a shard that left the cluster was settled at the given time, according to its {@link
   * #SETTLED} file. A restore does not need the keys of a settled shard.
   */
  public static boolean isSettled(Location backup, ShardList.Shard shard, long millis)
      throws IOException {
    String text = backup.resolve(shard.name()).text(SETTLED);
    long since = text != null && text.matches("\\d{1,15}\n") ? Long.parseLong(text.strip()) : 0;
    // Ignore the file if it was written for an earlier departure. A shard can leave the cluster,
    // rejoin it, and then be lost.
    return shard.goneSince() <= since && since <= Math.max(millis, shard.goneSince());
  }

  /**
   * Whether the lost shard may have held any of the keys that the user wants to restore. Searches
   * the dataset at the end of the shard's backup, ignoring keys that had expired by the given time.
   * Returns true if the shard has no backup.
   */
  boolean mayHold(KeyChoice choice, long millis) throws IOException {
    Location own = backup.resolve(shard.name());
    if (!own.holdsDataset()) {
      return true;
    }
    AtomicBoolean found = new AtomicBoolean();
    try (OwnedKeys keys = new OwnedKeys()) {
      keys.load(List.of(own.timeline().end()), choice.selection());
      keys.forEach(
          0,
          key -> {
            if (!key.isExpiredAt(millis)) {
              found.set(true);
            }
          });
    }
    return found.get();
  }

  /** Describes the loss of the shard, for a message to the operator. */
  public String describe() {
    return "%s left the cluster at %s, and is not known to have handed over its keys"
        .formatted(shard.name(), Moment.of(shard.goneSince()));
  }

  /**
   * Returns instructions for the operator: either restore the shard's keys, or confirm that they
   * were all migrated before the shard left.
   */
  public String remedy() {
    return "Restore them from %s and run `millrace backup settle %s %s`; or, if it was drained, run only that command, with --drained"
        .formatted(backup.resolve(shard.name()).address(), backup.address(), shard.name());
  }
}
