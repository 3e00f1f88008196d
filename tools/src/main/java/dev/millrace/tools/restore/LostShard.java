package dev.millrace.tools.restore;

import dev.millrace.aof.format.ShellWord;
import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.Moment;
import dev.millrace.tools.aof.ShardList;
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
   * Returns the shards that left the cluster before the restore time and whose keys may be missing.
   *
   * @param millis the requested restore time
   * @param reachedMillis the actual restore time. It is earlier than the requested time if the
   *     restore runs to the end of the backup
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
   * Whether a restore to the given time can do without the keys of a shard that left the cluster.
   * The shard's {@link #SETTLED} file records when its keys stopped being needed.
   */
  public static boolean isSettled(Location backup, ShardList.Shard shard, long millis)
      throws IOException {
    String text = backup.resolve(shard.name()).text(SETTLED);
    long since = text != null && text.matches("\\d{1,15}\n") ? Long.parseLong(text.strip()) : 0;
    // A shard can leave the cluster, rejoin it, and leave again. Ignore a "settled" file that was
    // written before the shard last left.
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
        .formatted(
            backup.resolve(shard.name()).address(), ShellWord.of(backup.address()), shard.name());
  }
}
