package dev.millrace.engine.simulation.scenario;

import dev.millrace.aof.SegmentedLog;
import dev.millrace.aof.core.BaseInfo;
import dev.millrace.aof.files.WholeFile;
import dev.millrace.aof.format.BaseName;
import dev.millrace.aof.format.TimeMark;
import dev.millrace.backlog.OffsetRange;
import dev.millrace.engine.recovery.WriteTimesFile;
import dev.millrace.engine.server.Insight;
import dev.millrace.engine.simulation.disk.SimulatedDisk;
import dev.millrace.engine.simulation.machine.World;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileSystem;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Checks point-in-time recovery against the {@link Model}. At random moments it copies a server's
 * directory, and restores the dataset and single keys at a random offset. The result must equal the
 * model. A refusal is allowed only before the oldest offset that the server reports, or if files
 * were lost.
 *
 * <p>A replica that has taken a base first is also restored to before its outage, while the gap is
 * open, and to the first {@value #OUTAGE_SECONDS_MAX} seconds with writes of the outage, once it
 * has fetched that.
 *
 * <p>Every other master begins from an RDB file, as after a migration.
 */
public final class Restores {
  private static final int MIGRATED_KEYS = 20;
  private static final int OUTAGE_SECONDS_MAX = 10;

  /** Values that reach a key by way of others, which random keys rarely do between two bases. */
  private static final PluginWorkload CHAINS =
      new PluginWorkload(
          List.of(
              "APPEND s:a $m ; COPY s:a s:b REPLACE ; RENAME s:b s:c",
              "RPUSH l:a $m ; LMOVE l:a l:b LEFT RIGHT ; LMOVE l:b l:c LEFT RIGHT",
              "SADD e:a $m ; SUNIONSTORE e:b e:a @e ; SDIFFSTORE e:c e:b @e"),
          List.of());

  /** The tool under test, which is in a later module. */
  public interface Tool {
    /**
     * Returns the restored keys as SELECT and RESTORE commands in RESP.
     *
     * @param key the name to restore, in any database; null for the whole dataset
     * @throws IOException if the tool refuses
     */
    byte[] restore(Path directory, long offset, @Nullable String key) throws IOException;

    /**
     * Returns the offset to which a restore to this time leads.
     *
     * @throws IOException if the tool refuses
     */
    long offsetAt(Path directory, long millis) throws IOException;
  }

  /** How a restore ended. */
  public enum Outcome {
    FROM_MASTER,
    FROM_REPLICA,
    SINGLE_KEY,
    BEFORE_AN_OUTAGE,
    INSIDE_AN_OUTAGE,
    REFUSED,
    /** Segment 0 is there, but the base that it continues has been removed. */
    REFUSED_WITHOUT_BASE_AT_ZERO
  }

  private final Tool tool;
  private final Map<Outcome, Integer> outcomes = new EnumMap<>(Outcome.class);

  public Restores(Tool tool) {
    this.tool = tool;
  }

  /** Runs one seed, with all faults and checks. */
  public void simulate(long seed) {
    ServerScenario.run(seed, new Coverage(), CHAINS, this::attach);
  }

  /** How often each outcome has occurred in all runs. */
  public Map<Outcome, Integer> outcomes() {
    return outcomes;
  }

  private void attach(World world, Deployment deployment, Checks checks) throws IOException {
    Draw draw = new Draw(world.random().split());
    if (world.seed() % 2 == 0) {
      writeDump(deployment.master(), draw);
    }
    for (Member member : deployment.members()) {
      Sampler sampler = new Sampler(world, deployment, checks.model(), member, draw.split());
      member.onServer(server -> server.afterRound(() -> sampler.roundEnded(server)));
    }
  }

  /** Writes an RDB of strings with 14-bit lengths, and without a checksum. */
  private static void writeDump(Member member, Draw draw) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream rdb = new DataOutputStream(bytes);
    rdb.writeBytes("REDIS0009");
    for (int i = 0; i < MIGRATED_KEYS; i++) {
      rdb.write(0);
      for (String text : List.of("migrated" + i, "v".repeat(draw.logUniform(1, 2000)))) {
        rdb.writeShort(0x4000 | text.length());
        rdb.writeBytes(text);
      }
    }
    rdb.write(0xff);
    rdb.writeLong(0);
    try (FileSystem files = member.disk.mount()) {
      WholeFile.write(
          files.getPath("/data/dump.rdb"), files.getPath("/data/copy"), bytes.toByteArray());
    }
  }

  private final class Sampler {
    private final World world;
    private final Deployment deployment;
    private final Model model;
    private final Member member;
    private final Draw draw;
    private long dueNanos;
    private long probedBase;
    private @Nullable OffsetRange outage;

    Sampler(World world, Deployment deployment, Model model, Member member, Draw draw) {
      this.world = world;
      this.deployment = deployment;
      this.model = model;
      this.member = member;
      this.draw = draw;
    }

    void roundEnded(Insight server) {
      SegmentedLog log = server.storage().store().aof().current();
      if (log == null
          || log.writtenOffset() == 0
          || member.events.isOngoing(Event.NO_AOF, Event.REPLACEMENT)
          || member.events.since(0, Event.CORRUPTION)) {
        return;
      }
      restoreWithoutBaseAtZero(server, log);
      restoreAroundOutage(server, log);
      if (world.nanos() >= dueNanos) {
        dueNanos = world.nanos() + draw.millis(1000, 8000).toNanos();
        restoreRandomOffset(server, log);
      }
    }

    /** Random moments rarely fall between the first rewrite and the deletion of segment 0. */
    private void restoreWithoutBaseAtZero(Insight server, SegmentedLog log) {
      List<BaseInfo> bases = log.bases().reversed();
      if (bases.size() < 2
          || bases.getFirst().offset() != 0
          || bases.get(1).offset() == probedBase) {
        return;
      }
      probedBase = bases.get(1).offset();
      SimulatedDisk copy = member.disk.snapshot();
      copy.remove(Member.AOF_DIRECTORY, new BaseName(0).fileName());
      long offset = draw.random().nextLong(probedBase);
      restore(copy, offset, sourceOf(server), Outcome.REFUSED_WITHOUT_BASE_AT_ZERO);
    }

    /** Random moments rarely fall into a fetch, and random offsets rarely into what it brought. */
    private void restoreAroundOutage(Insight server, SegmentedLog log) {
      OffsetRange missed = outage;
      if (missed == null && !log.gaps().isEmpty()) {
        outage = log.gaps().getLast();
        Outcome refused = mayRefuse(log, outage.start()) ? Outcome.REFUSED : null;
        restore(member.disk.snapshot(), outage.start(), Outcome.BEFORE_AN_OUTAGE, refused);
      } else if (missed != null && log.gaps().isEmpty()) {
        outage = null;
        if (server.storage().store().stream().isFollowing()
            && log.oldestRestorableOffset() != -1
            && log.oldestRestorableOffset() <= missed.start()
            && !deployment.since(0, Event.ROLE_CHANGE, Event.REMOVAL, Event.LOST_TAIL)) {
          restoreToTimesInside(missed);
        }
      }
    }

    /** Each of the first seconds must lead to the offset to which it leads on the master. */
    private void restoreToTimesInside(OffsetRange missed) {
      Path own = member.disk.snapshot().mount().getPath(Member.AOF_DIRECTORY);
      Path masters = deployment.master().disk.snapshot().mount().getPath(Member.AOF_DIRECTORY);
      for (TimeMark mark : marksInside(masters, missed)) {
        Model.Claim dataset = claim(own, mark.offset(), Outcome.INSIDE_AN_OUTAGE, null);
        model.observe(
            Tally.Check.RESTORE,
            "a restore to %s from %s with %s has".formatted(mark, member, AofFiles.of(member)),
            member.aof.id(),
            mark.offset(),
            (expected, scratch) -> {
              String onMaster = offsetAt(masters, mark.millis());
              String found = offsetAt(own, mark.millis());
              if (!onMaster.equals("offset " + mark.offset())) {
                // The master's clock has jumped, or its retention has deleted that time.
                return "";
              }
              return found.equals(onMaster) ? dataset.against(expected, scratch) : "found " + found;
            });
      }
    }

    private static List<TimeMark> marksInside(Path directory, OffsetRange range) {
      try {
        return new WriteTimesFile(directory)
            .read(range.start() + 1, OUTAGE_SECONDS_MAX).stream()
                .filter(mark -> mark.offset() < range.end())
                .toList();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    private String offsetAt(Path directory, long millis) {
      try {
        return "offset " + tool.offsetAt(directory, millis);
      } catch (IOException refusal) {
        return "no offset: " + refusal.getMessage();
      }
    }

    private void restoreRandomOffset(Insight server, SegmentedLog log) {
      long from = draw.of(List.of(0L, log.held().start(), oldestOf(log)));
      long offset = draw.oneIn(6) ? from : draw.random().nextLong(from, log.writtenOffset() + 1);
      SimulatedDisk copy = member.disk.snapshot();
      boolean mayRefuse = mayRefuse(log, offset);
      if (draw.oneIn(4) && !log.bases().isEmpty()) {
        // As 0.3.0 did after two rewrites.
        copy.remove(Member.AOF_DIRECTORY, new BaseName(log.bases().getLast().offset()).fileName());
        mayRefuse = true;
      }
      restore(copy, offset, sourceOf(server), mayRefuse ? Outcome.REFUSED : null);
    }

    /**
     * The server reports -1 until the ledger has the first base, which the manifest lists earlier.
     */
    private static long oldestOf(SegmentedLog log) {
      long reported = log.oldestRestorableOffset();
      return reported == -1 ? log.held().start() : reported;
    }

    /** Whether what this offset needs is deleted by retention, lost, or not fetched yet. */
    private boolean mayRefuse(SegmentedLog log, long offset) {
      AofFiles files = AofFiles.of(member);
      return offset < Math.min(oldestOf(log), files.newestBase())
          || log.gaps().stream()
              .anyMatch(gap -> gap.start() < offset && files.newestBaseUpTo(offset) < gap.end())
          || member.events.since(0, Event.REMOVAL)
          || mayLackRecordOfEmptyStart(log, offset);
    }

    private static Outcome sourceOf(Insight server) {
      return server.storage().store().stream().isFollowing()
          ? Outcome.FROM_REPLICA
          : Outcome.FROM_MASTER;
    }

    /** A refusal counts as {@code refused}, and is a failure if that is null. */
    private void restore(
        SimulatedDisk copy, long offset, Outcome source, @Nullable Outcome refused) {
      String id = member.aof.id();
      model.observe(
          Tally.Check.RESTORE,
          "a restore to %d from %s with %s has".formatted(offset, member, AofFiles.of(member)),
          id,
          model.lastBoundary(id, offset),
          claim(copy.mount().getPath(Member.AOF_DIRECTORY), offset, source, refused));
    }

    /** The ledger is not written while the disk is full or failing. */
    private boolean mayLackRecordOfEmptyStart(SegmentedLog log, long offset) {
      return log.bases().stream().allMatch(base -> base.offset() > offset)
          && member.events.since(0, Event.TIGHT_DISK, Event.FAILING_DISK);
    }

    private Model.Claim claim(
        Path directory, long offset, Outcome source, @Nullable Outcome refused) {
      boolean ignoresLocal = deployment.since(0, Event.LOCAL_WRITE);
      return (expected, scratch) -> {
        try {
          Map<String, String> all = load(tool.restore(directory, offset, null), scratch);
          outcomes.merge(source, 1, Integer::sum);
          String difference = expected.differenceTo(all, ignoresLocal);
          return difference.isEmpty()
              ? checkSingleKeys(directory, offset, all, scratch)
              : difference;
        } catch (IOException refusal) {
          if (refused == null) {
            return "been refused within the reported period: " + refusal;
          }
          outcomes.merge(refused, 1, Integer::sum);
          return "";
        }
      };
    }

    /** A restore is too slow for all keys, so this takes the end of each chain, and two others. */
    private String checkSingleKeys(
        Path directory, long offset, Map<String, String> all, Reference scratch) {
      List<String> names = all.keySet().stream().map(Restores::nameOf).toList();
      Set<String> chosen =
          new TreeSet<>(names.stream().filter(name -> name.endsWith(":c")).toList());
      if (!names.isEmpty()) {
        chosen.addAll(List.of(draw.of(names), draw.of(names)));
      }
      for (String key : chosen) {
        Map<String, String> expected = new TreeMap<>(all);
        expected.keySet().removeIf(other -> !nameOf(other).equals(key));
        try {
          Map<String, String> found = load(tool.restore(directory, offset, key), scratch);
          if (!found.equals(expected)) {
            return "the single key " + found + " instead of " + expected;
          }
        } catch (IOException refusal) {
          return "the whole dataset, but not the single key " + key + ": " + refusal;
        }
        outcomes.merge(Outcome.SINGLE_KEY, 1, Integer::sum);
      }
      return "";
    }
  }

  private static String nameOf(String databaseAndKey) {
    return databaseAndKey.substring(databaseAndKey.indexOf('/') + 1);
  }

  private static Map<String, String> load(byte[] commands, Reference dataset) {
    dataset.clear();
    Wire wire = new Wire(commands);
    for (List<byte[]> command = wire.next(); command != null; command = wire.next()) {
      String _ = dataset.apply(command);
    }
    return dataset.keys();
  }
}
