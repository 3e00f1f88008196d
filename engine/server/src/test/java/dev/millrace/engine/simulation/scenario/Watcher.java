package dev.millrace.engine.simulation.scenario;

import static dev.millrace.engine.simulation.scenario.Event.CORRUPTION;
import static dev.millrace.engine.simulation.scenario.Event.FAILING_DISK;
import static dev.millrace.engine.simulation.scenario.Event.FILE_REMOVED;
import static dev.millrace.engine.simulation.scenario.Event.FULL_SYNC;
import static dev.millrace.engine.simulation.scenario.Event.LOCAL_WRITE;
import static dev.millrace.engine.simulation.scenario.Event.NO_AOF;
import static dev.millrace.engine.simulation.scenario.Event.REMOVAL;
import static dev.millrace.engine.simulation.scenario.Event.REPLACEMENT;
import static dev.millrace.engine.simulation.scenario.Event.ROLE_CHANGE;
import static dev.millrace.engine.simulation.scenario.Event.TIGHT_DISK;
import static dev.millrace.engine.simulation.scenario.Event.UNSAVED_SHUTDOWN;
import static dev.millrace.engine.simulation.scenario.Event.UNSETTLED;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.backlog.ReplicationHistory;
import dev.millrace.engine.admin.debug.KeyDigests;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.persistence.stream.DatasetPosition;
import dev.millrace.engine.pipeline.ReplicationStream;
import dev.millrace.engine.server.Insight;
import dev.millrace.engine.simulation.machine.World;
import dev.millrace.engine.simulation.scenario.Tally.Check;
import dev.millrace.engine.snapshot.RdbFormatException;
import dev.millrace.engine.snapshot.RdbReader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reports one server's writes and samples of its dataset to the {@link Model}, which verifies them.
 * A sample is taken periodically, and after each startup, sync and promotion.
 *
 * <p>When the server exits, this class also checks what an unmodified Redis would load from the
 * server's AOF.
 */
final class Watcher {

  private static final long SAMPLE_EVERY_BYTES = 128 << 10;

  /** A rollback is logged just after it has begun. */
  private static final long LOGGING_NANOS = Duration.ofMillis(50).toNanos();

  /**
   * The state of a server after its latest executor loop iteration.
   *
   * @param id the replication ID of the AOF
   * @param durable the offset reported as fsynced, or -1
   */
  private record LastRound(long nanos, String id, long durable, long written) {}

  private final World world;
  private final Deployment deployment;
  private final Model model;
  private final Tally tally;
  private final Member member;
  private final DiskAges ages;
  private @Nullable LastRound last;

  /**
   * The server must recover its data at least up to this offset when it next starts. The value is
   * -1 if nothing is guaranteed.
   */
  private long promisedOffset = -1;

  private String noPromiseReason = "";
  private boolean isOnNewVolume = true;
  private boolean hadManifestAtLastEnd = true;
  private long attachedNanos;

  Watcher(World world, Deployment deployment, Checks checks, Member member, DiskAges ages) {
    this.world = world;
    this.deployment = deployment;
    this.model = checks.model();
    this.tally = checks.tally();
    this.member = member;
    this.ages = ages;
    member.onServer(insight -> new Run(insight).attach());
    member.onEnd(end -> {
      ended(end);
      hadManifestAtLastEnd = AofFiles.of(member).hasManifest();
    });
  }

  private String when() {
    return member + " (at " + Duration.ofNanos(world.nanos()).toMillis() + " ms)";
  }

  private boolean hasLocalWrites() {
    return deployment.since(0, LOCAL_WRITE);
  }

  private void ended(Member.End end) {
    LastRound round = last;
    if (end != Member.End.POWER_CUT
        && end != Member.End.WIPE
        && member.startedNanos() > attachedNanos) {
      // The server died during startup. Its next startup must still recover the same data, so leave
      // promisedOffset unchanged.
      return;
    }
    if (end == Member.End.WIPE) {
      isOnNewVolume = true;
      last = null;
    } else if (round == null) {
      return;
    } else if (member.events.isOngoing(NO_AOF, FILE_REMOVED)) {
      promiseNothing("a new AOF, or a removed file");
    } else if (member.events.since(round.nanos, REPLACEMENT)) {
      promiseNothing("the AOF was being replaced");
      if (end != Member.End.POWER_CUT) {
        checkStockDoesNotStartEmpty();
      }
    } else if (end == Member.End.POWER_CUT) {
      promisedOffset = Math.min(promisedOffset, round.durable);
    } else {
      promisedOffset = round.written;
      checkStock(round, end == Member.End.CLEAN_EXIT);
    }
  }

  private void promiseNothing(String why) {
    promisedOffset = -1;
    noPromiseReason = why;
  }

  private void checkStockDoesNotStartEmpty() {
    member.require(
        AofFiles.of(member).hasManifest() || cannotRestoreManifest(),
        "leaves no manifest, so Redis starts empty");
    tally.countSkipped(Check.STOCK_AFTER_CRASH, "the AOF was being replaced");
  }

  /** Whether someone else removed a file, and the disk takes no new one. */
  private boolean cannotRestoreManifest() {
    return member.events.since(hadManifestAtLastEnd ? member.startedNanos() : 0, REMOVAL)
        && member.events.within(Duration.ofSeconds(1), TIGHT_DISK, FAILING_DISK);
  }

  private void checkStock(LastRound round, boolean isClean) {
    Check check = isClean ? Check.STOCK_AFTER_CLEAN_STOP : Check.STOCK_AFTER_CRASH;
    AofFiles files = AofFiles.of(member);
    if (!files.hasManifest() && cannotRestoreManifest()) {
      tally.countSkipped(check, "a removed manifest could not be written again");
      return;
    }
    StockLoader loader = new StockLoader(files.contentsForRestart(member));
    if (loader.refusal().isEmpty()) {
      boolean ignoresLocal = hasLocalWrites();
      boolean mayBeCorrupt = member.events.since(0, CORRUPTION);

      model.observe(
          check,
          "Redis loads from " + when(),
          round.id,
          files.lastUnitEnd(member),
          (expected, scratch) -> {
            scratch.clear();
            try {
              loader.loadInto(scratch);
            } catch (RdbFormatException refusal) {
              return mayBeCorrupt ? "" : "a corrupt base: " + refusal.getMessage();
            }

            return expected.differenceTo(scratch.keys(), ignoresLocal);
          });
    } else if (!isClean) {
      tally.countRun(check);
    } else if (tally.shouldRun(check, refusalSkipReason())) {
      member.require(false, "has stopped cleanly, and Redis refuses it: " + loader.refusal());
    }
  }

  private String refusalSkipReason() {
    if (member.settings.isDelayed()) {
      return "a delayed replica";
    }
    if (member.events.since(member.startedNanos(), UNSAVED_SHUTDOWN) || !member.hadBeenReady()) {
      return "NOSAVE, FORCE, or a stop during the load";
    }
    return member.events.within(Duration.ofSeconds(1), TIGHT_DISK, FAILING_DISK)
            || member.events.isOngoing(UNSETTLED)
        ? "no last base could be written"
        : "";
  }

  /** Observes one server process, from its startup to its exit. */
  private final class Run {

    private final Insight server;
    private final ReplicationStream stream;
    private final DatasetPosition position;
    private final Keyspace keyspace;
    private boolean hasLoaded;
    private String seenId = "";
    private long seenRestarts;
    private long seenOffset;
    private long endBefore;
    private long unsettledNanos = world.nanos();

    Run(Insight server) {
      this.server = server;
      this.stream = server.storage().store().stream();
      this.position = server.storage().store().position();
      this.keyspace = server.core().dataset().keyspace;
    }

    void attach() {
      attachedNanos = world.nanos();
      endBefore = stream.offset();
      if (position.history().idIsOwn()) {
        History _ = model.historyOf(position.history(), endBefore);
      }
      String skipReason =
          member.events.since(member.startedNanos(), NO_AOF, FILE_REMOVED)
              ? "a new AOF, or a removed file"
              : promisedOffset < 0 ? noPromiseReason : "";
      if (!isOnNewVolume
          && member.settings.is("appendonly", "yes")
          && tally.shouldRun(Check.RECOVERED_OFFSET, skipReason)) {
        long recovered =
            member.hasLogged("newer than the existing AOF") ? offsetOfCheckedDump() : endBefore;
        member.require(
            recovered >= promisedOffset,
            "has recovered up to " + recovered + ", and had promised " + promisedOffset);
      }
      promiseNothing("a start that did not finish");
      isOnNewVolume = false;
      last = null;
      ages.reset();
      server.afterEffect(this::record);
      server.afterRound(this::roundEnded);
    }

    /** A dump that replaces a failed AOF begins a new history, so it has to keep the promise. */
    private long offsetOfCheckedDump() {
      byte[] rdb = member.disk.read("/data", "dump.rdb");
      model.observeSnapshot(when() + " has recovered from a dump", rdb, hasLocalWrites());
      try (RdbReader reader =
          new RdbReader(
              Channels.newChannel(new ByteArrayInputStream(rdb)), keyspace.databases(), false)) {
        return Long.parseLong(reader.readHeader().getOrDefault("repl-offset", "0"));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    private History ownHistory() {
      ReplicationHistory ids = position.history();
      return model.historyOf(
          ids, ids.earlier().isEmpty() ? stream.offset() : ids.previousValidUpTo());
    }

    private void record(int database, long address, long length) {
      if (!stream.isFollowing()) {
        byte[] bytes = new byte[(int) length];
        Memory.get(address, bytes, 0, bytes.length);
        ownHistory().add(stream.offset(), database, bytes);
        ages.wrote(bytes);
      }
    }

    private void roundEnded() {
      if (stream.restarts() != seenRestarts) {
        ages.reset();
      }
      ages.roundEnded(stream.offset());
      boolean isLoading = server.core().loading().isInProgress();
      if (!hasLoaded && isLoading) {
        return;
      }
      boolean isAtItsOffset = !isLoading && !server.core().condition().isDiverged();
      if (isAtItsOffset) {
        member.events.end(UNSETTLED);
      } else if (!member.events.isOngoing(UNSETTLED)) {
        member.events.begin(UNSETTLED);
        unsettledNanos = world.nanos();
      } else if (world.nanos() - unsettledNanos > LOGGING_NANOS) {
        // This suspends other checks, so the server's word for it is not enough.
        member.require(
            member.events.since(member.startedNanos(), FULL_SYNC, ROLE_CHANGE)
                || member.hasLogged("rolling back")
                || member.hasLogged("comes first"),
            "distrusts its dataset without a full sync, a rollback or a promotion");
      }
      String id = position.history().id().hex();
      SegmentedLog log = server.storage().store().aof().current();
      last =
          new LastRound(
              world.nanos(),
              member.aof.id(),
              log == null ? -1 : log.durableOffset(),
              log == null ? -1 : ages.roundEndUpTo(log.writtenOffset()));
      if (isAtItsOffset || !stream.isFollowing()) {
        sampleDataset(id);
      }
      hasLoaded = true;
    }

    private void sampleDataset(String id) {
      long offset = position.offset();
      boolean isMaster = !stream.isFollowing();
      if (!hasLoaded
          || !id.equals(seenId)
          || stream.restarts() != seenRestarts
          || offset >= seenOffset + SAMPLE_EVERY_BYTES) {
        Check check =
            !hasLoaded ? Check.RECOVERED_DATA : isMaster ? Check.MASTER_DATA : Check.REPLICA_DATA;
        History own = isMaster ? ownHistory() : null;
        Map<String, String> keys = KeyDigests.of(keyspace);
        boolean ignoresLocal = !isMaster && hasLocalWrites();
        String what = when() + (hasLoaded ? " has" : " has recovered");
        if (offset > 0) {
          model.observe(
              check, what, id, offset, (expected, _) -> expected.differenceTo(keys, ignoresLocal));
        }
        if (own != null && !own.isRooted()) {
          own.setInitialDataset(offset, KeyDigests.dump(keyspace));
        }
        seenId = id;
        seenRestarts = stream.restarts();
        seenOffset = offset;
      }
    }
  }
}
