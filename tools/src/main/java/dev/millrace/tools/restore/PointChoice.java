package dev.millrace.tools.restore;

import dev.millrace.tools.aof.LiveFiles;
import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.aof.RestoreTime;
import dev.millrace.tools.aof.ShardList;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import picocli.CommandLine;

/** Chooses the point to which each shard is restored, and refuses a choice that would lose keys. */
record PointChoice(
    RestoreTime time,
    KeyChoice choice,
    boolean withoutLostShards,
    LiveFiles files,
    RestoreOutput out) {
  /** Returns the point of each shard, whose files are then held open. */
  List<RestorePoint> pointsIn(Location location, CommandLine line) throws IOException {
    Set<String> leftOut = withoutLostShards ? leaveOutTargets(location, line) : Set.of();
    Set<String> notes = new LinkedHashSet<>();
    List<RestorePoint> points =
        LiveFiles.retrying(() -> held(time.pointsIn(location, leftOut, line, notes::add)));
    notes.forEach(out::note);
    if (!location.shards().isEmpty()) {
      requireNoLostKeys(location, time.clusterMillis(line), points);
      if (!time.isGiven()) {
        requireNoMissedMove(location, points);
      }
    }
    return points;
  }

  /** Returns the new masters that have no backup, and may never have got a key. */
  private Set<String> leaveOutTargets(Location location, CommandLine line) throws IOException {
    Set<String> names = new LinkedHashSet<>();
    for (ShardList.Shard shard : location.shards()) {
      if (!location.resolve(shard.name()).holdsDataset()
          && shard.existedAt(time.clusterMillis(line))
          && SlotHistory.of(location).hasOnlyImported(shard.name())) {
        out.report(
            "left out: "
                + shard.name()
                + ", which has no backup, with any keys that it had imported");
        names.add(shard.name());
      }
    }
    return names;
  }

  private List<RestorePoint> held(List<RestorePoint> points) throws IOException {
    for (RestorePoint point : points) {
      point.holdIn(files);
    }
    return points;
  }

  private void requireNoLostKeys(Location location, long millis, List<RestorePoint> points)
      throws IOException {
    long reachedMillis =
        time.isGiven()
            ? millis
            : points.stream().mapToLong(RestorePoint::millis).min().orElseThrow();
    List<String> refusals = new ArrayList<>();
    for (LostShard lost : LostShard.allAt(location, millis, reachedMillis)) {
      if (withoutLostShards) {
        out.report("left out: " + lost.describe());
      } else if (lost.mayHold(choice, reachedMillis)) {
        refusals.add(lost.describe() + ". " + lost.remedy());
      } else {
        out.report(
            "left out: "
                + lost.shard().name()
                + ", which had left the cluster with none of these keys");
      }
    }
    if (!refusals.isEmpty()) {
      throw new IOException(
          "nothing was restored: "
              + String.join(". ", refusals)
              + ". Or choose an earlier time with --to, or add --without-lost-shards");
    }
  }

  /** Without a time, each shard is restored to its own end. */
  private void requireNoMissedMove(Location location, List<RestorePoint> points)
      throws IOException {
    Map<String, Long> ends = new TreeMap<>();
    Map<String, RestorePoint> byName = new TreeMap<>();
    for (RestorePoint point : points) {
      ends.put(point.branch().shard(), point.millis());
      byName.put(point.branch().shard(), point);
    }
    for (MissedMove move : SlotHistory.of(location).missedMoves(ends)) {
      RestorePoint source = byName.get(move.source());
      RestorePoint target = Objects.requireNonNull(byName.get(move.target()));
      if (source != null && move.precedesBaseOf(source)) {
        throw new IOException(
            "%s, before the base of %s was taken. Take a new backup, or restore each shard's subdirectory by itself"
                .formatted(move.message(), move.source()));
      }
      if (move.isCertain()
          || (source != null && move.losesKeys(source, target, choice.selection()))) {
        throw new IOException(move.message() + ". Choose an earlier time with --to");
      }
      out.note(move.message());
    }
  }
}
