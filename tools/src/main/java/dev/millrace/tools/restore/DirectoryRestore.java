package dev.millrace.tools.restore;

import dev.millrace.engine.offline.BaseSurvey;
import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.RestorePoint;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Restores a whole dataset into a data directory for Millrace, or into one for each shard. */
record DirectoryRestore(boolean keepExpired, boolean dryRun, RestoreOutput out) {
  void run(Location location, List<RestorePoint> points, Path root) throws IOException {
    for (RestorePoint point : points) {
      RestoredDirectory.requireSupported(point, out::note);
    }
    try (OwnedKeys keys = new OwnedKeys()) {
      keys.loadMoved(points);
      writeDirectories(
          points, keys, root, points.size() > 1 ? halfMoved(location, points, keys) : null);
    }
  }

  /**
   * Returns the cluster if Millrace's directories need its slots to be joined. Otherwise they get
   * no {@code nodes.conf}, because they often replace the data of existing nodes.
   */
  private @Nullable RestoredCluster halfMoved(
      Location location, List<RestorePoint> points, OwnedKeys keys) throws IOException {
    SlotHistory.Layout layout = SlotHistory.of(location).at(points);
    if (!layout.equals(SlotHistory.Layout.UNKNOWN)) {
      if (!keys.hasSharedSlot()
          && layout.shards().values().stream().allMatch(slots -> slots.imported().isEmpty())) {
        return null;
      }
      List<BaseSurvey> bases = new ArrayList<>();
      for (RestorePoint point : points) {
        bases.add(BaseSurvey.of(point.baseFile()));
      }
      RestoredCluster cluster = new RestoredCluster(points, bases, layout);
      if (cluster.hasHalfMovedSlot()) {
        return cluster;
      }
    }
    out.note(RestoredCluster.UNKNOWN);
    return null;
  }

  private void writeDirectories(
      List<RestorePoint> points, OwnedKeys keys, Path root, @Nullable RestoredCluster cluster)
      throws IOException {
    if (points.size() > 1) {
      out.report(
          "This is the backup of a cluster: each of its "
              + points.size()
              + " shards gets a data directory. To fill a running cluster, use --into.");
    }
    for (int i = 0; i < points.size(); i++) {
      int index = i;
      RestorePoint point = points.get(index);
      Path data = directoryOf(i, points, root);
      if (dryRun) {
        out.wouldHave(data, point);
      } else {
        String directives =
            RestoredDirectory.write(
                point, data, keepExpired, reader -> keys.forEachUnowned(index, reader), null);
        directives += point.isOfShard() ? " --cluster-enabled yes" : "";
        out.printStart(data, point, directives + (cluster == null ? "" : cluster.write(i, data)));
      }
    }
    if (cluster != null && !dryRun) {
      cluster.printSteps(out.writer(), "redis-cli");
    }
  }

  static Path directoryOf(int shard, List<RestorePoint> points, Path root) {
    return points.size() > 1 ? root.resolve(points.get(shard).branch().shard()) : root;
  }
}
