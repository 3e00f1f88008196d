package dev.millrace.engine.simulation.disk;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A simulated directory, which tracks both its current entries and its fsynced entries. A power
 * failure may lose any change that was not fsynced. If a change is lost, all later changes to the
 * same file name are lost too.
 */
final class Directory implements Inode {
  /**
   * One atomic change to the directory: a creation, a deletion or a rename. Maps each affected name
   * to its new inode, or to empty if the name is removed.
   */
  private record Change(Map<String, Optional<Inode>> names) {
    void applyTo(Map<String, Inode> entries) {
      names.forEach((name, inode) -> entries.compute(name, (_, _) -> inode.orElse(null)));
    }
  }

  private final SortedMap<String, Inode> visible = new TreeMap<>();
  private final SortedMap<String, Inode> synced = new TreeMap<>();
  private final List<Change> unsynced = new ArrayList<>();

  SortedMap<String, Inode> entries() {
    return Collections.unmodifiableSortedMap(visible);
  }

  @Nullable Inode syncedEntry(String name) {
    return synced.get(name);
  }

  void link(String name, Inode inode) {
    change(Map.of(name, Optional.of(inode)));
  }

  void unlink(String name) {
    change(Map.of(name, Optional.empty()));
  }

  void rename(String from, String to) {
    change(Map.of(from, Optional.empty(), to, Optional.ofNullable(visible.get(from))));
  }

  private void change(Map<String, Optional<Inode>> names) {
    Change change = new Change(names);
    change.applyTo(visible);
    unsynced.add(change);
  }

  void sync() {
    unsynced.forEach(change -> change.applyTo(synced));
    unsynced.clear();
  }

  @Override
  public void cutPower(RandomGenerator random) {
    int survivalPercent = random.nextInt(101);
    Set<String> lost = new HashSet<>();
    for (Change change : unsynced) {
      if (random.nextInt(100) < survivalPercent
          && Collections.disjoint(lost, change.names().keySet())) {
        change.applyTo(synced);
      } else {
        lost.addAll(change.names().keySet());
      }
    }
    unsynced.clear();
    visible.clear();
    visible.putAll(synced);
    visible.values().forEach(inode -> inode.cutPower(random));
  }

  /** Collects all files recursively. */
  void collectFiles(Set<RegularFile> into) {
    for (Inode inode : visible.values()) {
      switch (inode) {
        case RegularFile file -> into.add(file);
        case Directory directory -> directory.collectFiles(into);
      }
    }
  }
}
