package dev.millrace.tools.aof;

import dev.millrace.aof.format.TimeMark;
import dev.millrace.aof.format.TimeSearch;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The stored history of one server or shard in a {@link Location}: a list of {@link Branch}es,
 * oldest first. A backup starts a new branch whenever the master's stream does not continue from
 * the end of the backup.
 *
 * @param name the location's name
 */
public record Timeline(String name, List<Branch> branches) {
  /**
   * Opens a data directory, a backup directory or an AOF directory. Throws if the directory holds
   * no AOF.
   */
  public static Timeline of(Path directory) throws IOException {
    return new DirectoryLocation(directory).timeline();
  }

  /** The most recent {@link Branch}, which may still be growing. */
  public Branch newest() {
    return branches.getLast();
  }

  /** Returns the restore point at the end of the newest {@link Branch}. */
  public RestorePoint end() throws IOException {
    Branch branch = newest();
    if (!branch.missingEnd().isEmpty()) {
      throw new IOException(
          branch.address()
              + " is incomplete: "
              + branch.missingEnd()
              + ". Copy the missing files, or restore with --to-offset "
              + branch.end()
              + " or earlier");
    }
    return RestorePoint.verified(branch, branch.end(), null);
  }

  /**
   * Returns a message for each break in the backup's history, up to the given branch. There are two
   * kinds of break. The master may have gone back to an earlier offset. Or its dataset may have
   * been replaced, for example by a restore or by restarting empty.
   */
  public List<String> replacementsUpTo(Branch last) throws IOException {
    List<String> lines = new ArrayList<>();
    for (int i = 1; i <= branches.indexOf(last); i++) {
      Branch former = branches.get(i - 1);
      Branch next = branches.get(i);
      if (next.beganWithFullSync()
          && Collections.disjoint(former.ids().values(), next.ids().values())) {
        lines.add(
            "a dataset with another history, of %d bytes at first, replaced the data that ends at %s. To get that data, restore from %s"
                .formatted(
                    next.bases().isEmpty() ? 0 : next.bases().getFirst().bytes(),
                    Moment.of(former.times().latestMillis()),
                    former.address()));
      } else if (next.resumedAt() < former.end()) {
        lines.add(
            "the master went back from offset %d to %d, as after a failover or with a restored volume. To get the data that ends at %s, restore from %s"
                .formatted(
                    former.end(),
                    next.resumedAt(),
                    Moment.of(former.times().latestMillis()),
                    former.address()));
      }
    }
    return lines;
  }

  /**
   * Returns the timestamp at which the given {@link Branch} takes over from the earlier branches,
   * or null. Skips timestamps that the branch inherited from them. {@link #atTime} uses the result
   * to choose between branches that overlap in time.
   */
  public @Nullable TimeMark firstMarkOf(Branch branch) throws IOException {
    return branch.times().firstAfter(latestMillis(branches.subList(0, branches.indexOf(branch))));
  }

  /** Returns the last timestamp of the newest {@link Branch} that has timestamps, or 0. */
  public static long latestMillis(List<? extends Branch> branches) throws IOException {
    long millis = 0;
    for (int i = branches.size() - 1; i >= 0 && millis == 0; i--) {
      millis = branches.get(i).times().latestMillis();
    }
    return millis;
  }

  /**
   * Returns the restore point for a time. If an old and a new master were both active at that time,
   * the new master's data is used.
   */
  public RestorePoint atTime(long millis) throws IOException {
    TimeSearch search = new TimeSearch(millis);
    for (int i = 0; i < branches.size(); i++) {
      try {
        TimeMark first = i == 0 ? null : firstMarkOf(branches.get(i));
        if (i == 0 || first != null) {
          branches.get(i).times().feed(search, millis, i, first);
        }
      } catch (IOException e) {
        // An earlier branch only helps to explain jumps of the clock, so it may be corrupt.
        if (i >= newestBranchAt(millis)) {
          throw e;
        }
      }
    }
    TimeSearch.Crossing crossing = BranchTimes.onlyCrossing(search, millis, branches);
    Branch chosen = branches.get(crossing.branch());
    if (!chosen.isRestorable()) {
      throw chosen.tooEarly(Moment.of(millis));
    }
    TimeMark mark = chosen.times().at(millis, crossing, chosen.equals(newest()));
    RestorePoint point = RestorePoint.verified(chosen, mark.offset(), mark);
    // Release 0.8.0 stored the time of a fetched segment's last command one byte before its end.
    return point.offset() < mark.offset() && mark.offset() < chosen.end()
        ? RestorePoint.verified(chosen, mark.offset() + 1, mark)
        : point;
  }

  /** The index of the newest branch that had begun at a time, or 0. */
  private int newestBranchAt(long millis) throws IOException {
    for (int i = branches.size() - 1; i > 0; i--) {
      TimeMark first = firstMarkOf(branches.get(i));
      if (first != null && first.millis() <= millis) {
        return i;
      }
    }
    return 0;
  }

  /**
   * Returns the restore point at an offset. Throws if the offset exists in more than one {@link
   * Branch}.
   */
  public RestorePoint atOffset(long offset) throws IOException {
    List<Branch> holding = holding(offset);
    if (holding.size() > 1) {
      throw new IOException(
          "offset "
              + offset
              + " exists in several histories; restore by time, or from one of these branches: "
              + holding.stream().map(Branch::address).toList());
    }
    return RestorePoint.verified(holding.isEmpty() ? newest() : holding.getFirst(), offset, null);
  }

  List<Branch> holding(long offset) {
    List<Branch> all =
        branches.stream()
            .filter(branch -> branch.start() <= offset && offset <= branch.end())
            .toList();
    List<Branch> own =
        all.stream()
            .filter(branch -> branch.beganWithFullSync() || offset > branch.resumedAt())
            .toList();
    return own.isEmpty() && !all.isEmpty() ? List.of(all.getLast()) : own;
  }
}
