package dev.millrace.engine.simulation.scenario;

import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.persistence.rdb.Snapshots;
import dev.millrace.engine.server.Insight;
import dev.millrace.engine.server.SnapshotInsight;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Coverage.Mechanism;
import java.time.Duration;

/**
 * Makes one server scan its small dataset as it would a large one, and gives the {@link Model} each
 * snapshot during whose scan a command has changed an unsaved key.
 *
 * <p>With the real limits, a scan pauses only after 4 MB, and a value is large from 1 MB. With the
 * drawn ones, each value of a few hundred bytes is saved in slices, and the scan then waits for the
 * snapshot thread and its {@code rdb-key-save-delay}.
 */
final class Scans {
  private static final long CHUNK_BYTES = 256 << 10;

  private final World world;
  private final Deployment deployment;
  private final Checks checks;
  private final Member member;
  private final Draw draw;
  private boolean hasMetWrite;

  Scans(World world, Deployment deployment, Checks checks, Member member, Draw draw) {
    this.world = world;
    this.deployment = deployment;
    this.checks = checks;
    this.member = member;
    this.draw = draw;
    member.onServer(this::attach);
    member.disk.onRename(this::renamed);
  }

  private void attach(Insight server) {
    SnapshotInsight insight = new SnapshotInsight(server);
    if (!draw.oneIn(3)) {
      insight.limit(CHUNK_BYTES, (draw.oneIn(4) ? 2 : 8) * CHUNK_BYTES, draw.logUniform(100, 4000));
      Duration slice = Duration.ofNanos(draw.logUniform(5_000, 80_000));
      insight.beforeSlice(() -> world.sleep(slice));
    }
    insight.observeScan(
        () -> true,
        (entry, isLarge) -> {
          if (server.currentClient() != null) {
            hasMetWrite = true;
            if (!Entry.isModuleValue(entry)) {
              checks.coverage().add(situationOf(entry, isLarge));
            }
          }
        });
    Snapshots snapshots = server.storage().snapshots();
    server.afterRound(() -> {
      if (snapshots.isCongested()) {
        checks.coverage().add(Mechanism.CONGESTED_SNAPSHOT);
      }
    });
  }

  private static Mechanism situationOf(long entry, boolean isLarge) {
    return switch (Entry.type(entry)) {
      case Entry.LIST -> isLarge ? Mechanism.UNSAVED_LARGE_LIST : Mechanism.UNSAVED_LIST;
      case Entry.SET -> isLarge ? Mechanism.UNSAVED_LARGE_SET : Mechanism.UNSAVED_SET;
      case Entry.ZSET -> isLarge ? Mechanism.UNSAVED_LARGE_ZSET : Mechanism.UNSAVED_ZSET;
      case Entry.HASH -> isLarge ? Mechanism.UNSAVED_LARGE_HASH : Mechanism.UNSAVED_HASH;
      case Entry.STREAM -> isLarge ? Mechanism.UNSAVED_LARGE_STREAM : Mechanism.UNSAVED_STREAM;
      default ->
          isLarge
              ? Mechanism.UNSAVED_LARGE_STRING
              : Entry.isInt(entry) ? Mechanism.UNSAVED_INTEGER : Mechanism.UNSAVED_STRING;
    };
  }

  private void renamed(String name) {
    boolean isBase = name.matches("base-\\d+\\.rdb");
    // A replica also renames the bases that it receives, and its master's may be corrupt.
    if (hasMetWrite
        && (isBase || name.equals("dump.rdb"))
        && !deployment.since(0, Event.CORRUPTION)) {
      hasMetWrite = false;
      byte[] rdb = member.disk.read(isBase ? Member.AOF_DIRECTORY : "/data", name);
      if (rdb.length > 0) {
        checks
            .model()
            .observeSnapshot(
                member + " has saved " + name, rdb, deployment.since(0, Event.LOCAL_WRITE));
      }
    }
  }
}
