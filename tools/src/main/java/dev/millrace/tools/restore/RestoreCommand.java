package dev.millrace.tools.restore;

import dev.millrace.aof.format.ShellWord;
import dev.millrace.engine.offline.BaseSurvey;
import dev.millrace.engine.recovery.UnsupportedCommandException;
import dev.millrace.engine.snapshot.RdbFormatException;
import dev.millrace.tools.aof.Branch;
import dev.millrace.tools.aof.DirectoryLocation;
import dev.millrace.tools.aof.LiveFiles;
import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.LocationOptions;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.aof.RestoreTime;
import dev.millrace.tools.aof.ShardList;
import dev.millrace.tools.bucket.Downloads;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.Login;
import dev.millrace.tools.store.DirectoryOwner;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code millrace restore}: point-in-time recovery. Restores either the whole dataset into a new
 * data directory, or selected keys into a running server. The command only reads the source AOF, so
 * a server or backup process may keep writing to it.
 */
@Command(
    name = "restore",
    description =
        "Point-in-time recovery: restore the dataset as of any moment since the oldest base, after"
            + " verifying checksums. Restores everything into a new data directory, or selected"
            + " keys into a running server, whose other keys are left unchanged. Also imports an"
            + " RDB file into a running server or cluster.",
    mixinStandardHelpOptions = true,
    sortOptions = false)
public final class RestoreCommand implements Callable<Integer> {
  private static final String DOWNLOADS = DirectoryLocation.UNFINISHED + "download";

  private final PrintWriter out;
  private final LiveFiles files = new LiveFiles();

  @Parameters(
      index = "0",
      paramLabel = "DIR",
      description =
          "A backup, a server's data directory, or its AOF directory (appendonlydir)."
              + LocationOptions.OR_BUCKET
              + " With --into, also an RDB file, plain or gzipped.")
  private String where = "";

  @Mixin private final LocationOptions locations = new LocationOptions();

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "NEW",
      description = "The data directory to create. It must be empty or not exist.")
  private @Nullable Path made;

  @Mixin private final RestoreTime time = new RestoreTime();

  @Option(
      names = "--into",
      paramLabel = "HOST:PORT",
      description =
          "Restore the keys into this running server or its cluster, replacing keys of the same"
              + " name. Also a redis:// or rediss:// URL.")
  private @Nullable String server;

  @Option(
      names = "--replica-of",
      paramLabel = "HOST:PORT",
      description =
          "Make NEW the directory of a new replica of this master, which continues by partial"
              + " resync.")
  private @Nullable String master;

  @Option(
      names = "--for-redis",
      description =
          "Make NEW a directory for the source's own program (Valkey, or Redis 7.0 or later), with"
              + " all types and commands, also those that Millrace lacks.")
  private boolean forRedis;

  @Mixin private final KeyChoice choice = new KeyChoice();

  @Option(
      names = "--keep-expired",
      description = "Restore keys that were alive then and have expired since, without a TTL.")
  private boolean keepExpired;

  @Option(
      names = "--without-lost-shards",
      description = "Restore a cluster although a shard had been lost with its keys by that time.")
  private boolean withoutLostShards;

  @Option(
      names = "--dry-run",
      description = "Verify, and print what would be restored. Changes nothing.")
  private boolean dryRun;

  @Option(
      names = "--if-exists",
      description =
          "If the bucket's prefix holds no backup yet, or DIR does not exist, restore nothing and"
              + " exit with code 0. A bucket that is missing or cannot be read is still an error.")
  private boolean ifExists;

  @Mixin private final Login login = new Login();
  @Spec private @Nullable CommandSpec spec;

  /** Creates the command, which prints to {@code out}. */
  public RestoreCommand(PrintWriter out) {
    this.out = out;
  }

  @Override
  public Integer call() throws IOException {
    CommandLine line = Objects.requireNonNull(spec).commandLine();
    choice.validate(line);
    if (made != null ? server != null : server == null && !dryRun) {
      throw new ParameterException(line, "specify either NEW or --into");
    }
    if (made != null && choice.isGiven()) {
      throw new ParameterException(
          line, "--keys requires --into, and so do --key, --db, --as and --prefix");
    }
    if (master != null && (made == null || time.isGiven() || keepExpired)) {
      throw new ParameterException(
          line, "--replica-of requires NEW, and excludes --to, --to-offset and --keep-expired");
    }
    if (forRedis && (made == null || master != null || keepExpired)) {
      throw new ParameterException(
          line, "--for-redis requires NEW, and excludes --replica-of and --keep-expired");
    }
    if (Files.exists(Path.of(where)) && !Files.isDirectory(Path.of(where))) {
      importFile(Path.of(where), line);
      return CommandLine.ExitCode.OK;
    }
    if (made != null) {
      requireEmpty(made);
      if (!dryRun) {
        DirectoryOwner.become(made, name -> name.startsWith(DirectoryLocation.UNFINISHED));
      }
    }
    Downloads downloads =
        made == null || dryRun
            ? new Downloads(Downloads.Mode.ALL, locations.workDirectory(), this::report)
            : new Downloads(Downloads.Mode.RESUMABLE, made.resolve(DOWNLOADS), this::report);
    try (files;
        Location location = locations.open(where, downloads)) {
      if (ifExists && !location.exists() && location.shards().isEmpty()) {
        report(where + " holds no backup yet; nothing was restored.");
      } else if (made == null) {
        restoreKeys(pointsIn(location, line));
      } else if (forRedis) {
        makeRedisDirectories(location, pointsIn(location, line), made);
      } else if (master == null) {
        makeDirectories(location, pointsIn(location, line), made);
      } else {
        makeReplica(location, new NewReplica(login, Address.parse(master)), made);
      }
      downloads.clear();
    } catch (UnsupportedCommandException | RdbFormatException e) {
      // The checksums were verified, so the data is intact.
      throw forRedis ? e : new IOException(e.getMessage() + ". " + RedisDirectory.HINT, e);
    }
    return CommandLine.ExitCode.OK;
  }

  private void report(String line) {
    out.println(line);
    out.flush();
  }

  private void note(String text) {
    report("note: " + text);
  }

  private List<RestorePoint> pointsIn(Location location, CommandLine line) throws IOException {
    Set<String> leftOut = withoutLostShards ? leaveOutTargets(location, line) : Set.of();
    Set<String> notes = new LinkedHashSet<>();
    List<RestorePoint> points =
        LiveFiles.retrying(() -> held(time.pointsIn(location, leftOut, line, notes::add)));
    notes.forEach(this::note);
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
        report(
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
        report("left out: " + lost.describe());
      } else if (lost.mayHold(choice, reachedMillis)) {
        refusals.add(lost.describe() + ". " + lost.remedy());
      } else {
        report(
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
      note(move.message());
    }
  }

  /** Requires the target directory to be empty, apart from leftovers of an interrupted restore. */
  private static void requireEmpty(Path root) throws IOException {
    try (Stream<Path> entries = Files.isDirectory(root) ? Files.list(root) : Stream.empty()) {
      if (entries.anyMatch(
          file -> !String.valueOf(file.getFileName()).startsWith(DirectoryLocation.UNFINISHED))) {
        throw new FileAlreadyExistsException(root + " is not empty");
      }
    }
  }

  private void makeReplica(Location location, NewReplica replica, Path data) throws IOException {
    Branch branch = location.timeline().newest();
    ServerHistory.Shared start = replica.startIn(branch);
    RestorePoint point = RestorePoint.verified(branch, start.offset(), null);
    point.holdIn(files);
    RestoredDirectory.requireSupported(point, this::note);
    // The master may have lost writes while we downloaded the backup. Check again that its history
    // still includes the restore point.
    if (replica.startIn(branch).offset() < point.offset()) {
      throw new IOException(replica.master() + " has lost writes meanwhile; run this again");
    }
    if (dryRun) {
      out.println(data + " would have the dataset as of " + point.describe());
      return;
    }
    String directives = RestoredDirectory.write(point, data, false, _ -> {}, start.id());
    printStart(
        data,
        point,
        directives + " --replicaof " + replica.master().host() + " " + replica.master().port());
  }

  private void printStart(Path data, RestorePoint point, String directives) {
    out.println(data + " has the dataset as of " + point.describe() + ". To serve it, run:");
    boolean isInstalled =
        Files.exists(Path.of(System.getProperty("millrace.home", ""), "bin", "millrace"));
    printCommand(isInstalled ? "millrace server" : "./millrace server", data, directives);
  }

  private void printCommand(String program, Path data, String directives) {
    out.println(
        "  "
            + program
            + " --dir "
            + ShellWord.of(data.toString())
            + " --appendonly yes"
            + directives);
  }

  private void makeDirectories(Location location, List<RestorePoint> points, Path root)
      throws IOException {
    for (RestorePoint point : points) {
      RestoredDirectory.requireSupported(point, this::note);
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
    note(RestoredCluster.UNKNOWN);
    return null;
  }

  private void writeDirectories(
      List<RestorePoint> points, OwnedKeys keys, Path root, @Nullable RestoredCluster cluster)
      throws IOException {
    if (points.size() > 1) {
      out.println(
          "This is the backup of a cluster: each of its "
              + points.size()
              + " shards gets a data directory. To fill a running cluster, use --into.");
    }
    for (int i = 0; i < points.size(); i++) {
      int index = i;
      RestorePoint point = points.get(index);
      Path data = directoryOf(i, points, root);
      if (dryRun) {
        out.println(data + " would have the dataset as of " + point.describe());
      } else {
        String directives =
            RestoredDirectory.write(
                point, data, keepExpired, reader -> keys.forEachUnowned(index, reader), null);
        directives += point.isOfShard() ? " --cluster-enabled yes" : "";
        printStart(data, point, directives + (cluster == null ? "" : cluster.write(i, data)));
      }
    }
    if (cluster != null && !dryRun) {
      cluster.printSteps(out, "redis-cli");
    }
  }

  private static Path directoryOf(int shard, List<RestorePoint> points, Path root) {
    return points.size() > 1 ? root.resolve(points.get(shard).branch().shard()) : root;
  }

  private void makeRedisDirectories(Location location, List<RestorePoint> points, Path root)
      throws IOException {
    List<RedisDirectory> directories = RedisDirectory.of(points);
    for (int i = 0; i < points.size(); i++) {
      Path data = directoryOf(i, points, root);
      if (dryRun) {
        out.println(data + " would have the dataset as of " + points.get(i).describe());
      } else {
        directories.get(i).write(data);
      }
    }
    if (dryRun) {
      return;
    }
    List<BaseSurvey> bases = directories.stream().map(RedisDirectory::survey).toList();
    RestoredCluster cluster =
        new RestoredCluster(points, bases, SlotHistory.of(location).at(points));
    for (int i = 0; i < points.size(); i++) {
      Path data = directoryOf(i, points, root);
      SourceProgram program = directories.get(i).program();
      String options = RedisDirectory.options(directories) + cluster.write(i, data);
      out.printf(
          "%s has the dataset as of %s. It needs %s, with the source's modules and their settings."
              + " To serve it, run:%n",
          data, points.get(i).describe(), program.requirement());
      printCommand(program.executable(), data, options);
    }
    if (!location.shards().isEmpty()) {
      cluster.printSteps(out, directories.getFirst().program().cli());
    }
  }

  /**
   * Restores keys into a running server. Loads and checks all shards first, so a failed check
   * changes nothing.
   */
  private void restoreKeys(List<RestorePoint> points) throws IOException {
    try (OwnedKeys keys = new OwnedKeys();
        KeySender sender = connect()) {
      KeyChoice.Matches matches = choice.new Matches();
      keys.load(points, choice.selection());
      for (int i = 0; i < points.size(); i++) {
        RestorePoint point = points.get(i);
        keys.skippedCommands(i)
            .forEach(name ->
                out.println(
                    "note: skipped the unknown command "
                        + name
                        + ", which names none of the chosen keys"));
        if (keys.undatedCommands(i) > 0) {
          report(
              "note: the times of "
                  + keys.undatedCommands(i)
                  + " commands that depend on the clock are not recorded. Keys with the relative"
                  + " TTLs of Redis before 7.0 may expire late, and expired ones may be back");
        }
        keys.forEach(
            i,
            key -> {
              if (choice.includesDatabase(key.database()) && point.wasAlive(key)) {
                matches.add(key.database(), key.name());
              }
            });
      }
      matches.requireUnambiguous();

      if (send(points, keys, sender) == 0) {
        throw new IOException(RestoredKeys.ALL_EXPIRED);
      }
      if (sender != null) {
        sender.evictions().forEach(each -> report(each.warning()));
      }
      if (!choice.wantsOnlyKeys() && keys.hasFunctionLibraries() && server != null) {
        throw new IOException(
            "--into restores the keys, but not the function libraries. Restore into a directory,"
                + " and copy them with FUNCTION DUMP and FUNCTION RESTORE; or ask for keys only,"
                + " with --keys '*'");
      }
    }
  }

  private long send(List<RestorePoint> points, OwnedKeys keys, @Nullable KeySender sender)
      throws IOException {
    List<RestoredKeys> shards =
        points.stream().map(_ -> new RestoredKeys(out, choice, keepExpired, sender)).toList();
    // A slot migration can part a rule's keys, so all shards take the first turn together. A dry
    // run lists each shard's keys above its totals.
    for (int i = 0; sender != null && i < points.size(); i++) {
      offer(points.get(i), keys, i, shards.get(i), RestoredKeys.Turn.OTHER_KEYS);
    }
    for (int i = 0; i < points.size(); i++) {
      if (sender == null) {
        offer(points.get(i), keys, i, shards.get(i), RestoredKeys.Turn.OTHER_KEYS);
      }
      offer(points.get(i), keys, i, shards.get(i), RestoredKeys.Turn.RULE_SOURCES);
      shards.get(i).printTotals("as of " + points.get(i).describe());
    }
    return shards.stream().mapToLong(RestoredKeys::count).sum();
  }

  private static void offer(
      RestorePoint point, OwnedKeys keys, int index, RestoredKeys shard, RestoredKeys.Turn turn)
      throws IOException {
    keys.forEach(
        index,
        key -> {
          if (point.wasAlive(key)) {
            shard.offer(key, turn);
          }
        });
    shard.flush();
  }

  private void importFile(Path file, CommandLine line) throws IOException {
    if (made != null || time.isGiven()) {
      throw new ParameterException(
          line,
          file
              + " is not a directory. An RDB file requires --into, and excludes NEW, --to and"
              + " --to-offset");
    }
    try (KeySender sender = connect()) {
      new RdbImport(file, choice, this::report)
          .run(new RestoredKeys(out, choice, keepExpired, sender), sender);
    }
  }

  private @Nullable KeySender connect() throws IOException {
    return server == null || dryRun ? null : new KeySender(login, Address.parse(server));
  }
}
