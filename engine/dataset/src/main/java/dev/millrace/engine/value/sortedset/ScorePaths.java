package dev.millrace.engine.value.sortedset;

import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.struct.TreePaths;

/**
 * Prefetches the places of scores in large sorted sets.
 *
 * <p>Owned by: executor thread.
 */
public final class ScorePaths {
  private final TreePaths paths = new TreePaths();

  /** Adds the place of a score. The entry must be a sorted set that has a dict. */
  public void addScore(long entry, double score) {
    paths.add(Entry.inlineAddress(entry) + ScoredTable.TREE, ScoredItem.prefix(score));
  }

  /** Adds the present place of an item of that dict. */
  public void addItem(long entry, long item) {
    addScore(entry, ScoredItem.score(item));
  }

  /** Loads what was added. The sets must not have changed since. */
  public void load() {
    paths.load();
  }
}
