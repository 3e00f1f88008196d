package dev.millrace.tools.restore;

import dev.millrace.engine.recovery.stream.UnsupportedCommandException;
import dev.millrace.engine.snapshot.RdbFormatException;
import dev.millrace.tools.aof.DirectoryLocation;
import dev.millrace.tools.aof.LiveFiles;
import dev.millrace.tools.aof.Location;
import dev.millrace.tools.aof.LocationOptions;
import dev.millrace.tools.aof.RestorePoint;
import dev.millrace.tools.aof.RestoreTime;
import dev.millrace.tools.bucket.Downloads;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.Login;
import dev.millrace.tools.store.DirectoryOwner;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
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

  private final RestoreOutput out;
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
    this.out = new RestoreOutput(out);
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
            ? new Downloads(Downloads.Mode.ALL, locations.workDirectory(), out::report)
            : new Downloads(Downloads.Mode.RESUMABLE, made.resolve(DOWNLOADS), out::report);
    PointChoice points = new PointChoice(time, choice, withoutLostShards, files, out);
    try (files;
        Location location = locations.open(where, downloads)) {
      if (ifExists && !location.exists() && location.shards().isEmpty()) {
        out.report(where + " holds no backup yet; nothing was restored.");
      } else if (made == null) {
        List<RestorePoint> chosen = points.pointsIn(location, line);
        keyRestore().run(chosen, new LaterWrites(location, chosen, downloads));
      } else if (forRedis) {
        new RedisRestore(dryRun, out).run(location, points.pointsIn(location, line), made);
      } else if (master == null) {
        new DirectoryRestore(keepExpired, dryRun, out)
            .run(location, points.pointsIn(location, line), made);
      } else {
        new NewReplica(login, Address.parse(master)).restore(location, made, files, dryRun, out);
      }
      downloads.clear();
    } catch (UnsupportedCommandException | RdbFormatException e) {
      // The checksums were verified, so the data is intact.
      throw forRedis ? e : new IOException(e.getMessage() + ". " + RedisDirectory.HINT, e);
    }
    return CommandLine.ExitCode.OK;
  }

  /** Requires the target directory to be empty, apart from leftovers of an interrupted restore. */
  private static void requireEmpty(Path root) throws IOException {
    try (Stream<Path> entries = Files.isDirectory(root) ? Files.list(root) : Stream.empty()) {
      if (entries.anyMatch(
          file -> !String.valueOf(file.getFileName()).startsWith(DirectoryLocation.UNFINISHED))) {
        throw new IOException(root + " is not empty");
      }
    }
  }

  private void importFile(Path file, CommandLine line) throws IOException {
    if (made != null || time.isGiven()) {
      throw new ParameterException(
          line,
          file
              + " is not a directory. An RDB file requires --into, and excludes NEW, --to and"
              + " --to-offset");
    }
    keyRestore().importFile(file);
  }

  private KeyRestore keyRestore() {
    return new KeyRestore(choice, keepExpired, login, server, dryRun, out);
  }
}
