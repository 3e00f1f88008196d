package dev.millrace.tools.aof;

import dev.millrace.aof.FileSegmentStore;
import dev.millrace.aof.LogCopy;
import dev.millrace.engine.offline.PastKeys;
import dev.millrace.engine.offline.PastKeys.PastKey;
import dev.millrace.engine.offline.StreamCheck;
import dev.millrace.engine.recovery.UnitScanner;
import dev.millrace.process.ServerProcess;
import dev.millrace.tools.resp.Login;
import dev.millrace.tools.resp.RespConnection;
import dev.millrace.tools.terminal.Screen;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.DateTimeException;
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
 * {@code millrace restore}: the dataset as it was, as a new data directory, or some of its keys
 * into a running server. The log is only read; its server may go on writing to it.
 */
@Command(
    name = "restore",
    description = {
      "Point-in-time recovery: restore the dataset as of any moment since the AOF's oldest"
          + " base. Restores everything into a new data directory, or selected keys into a running"
          + " server, whose other keys are left unchanged."
    },
    mixinStandardHelpOptions = true,
    sortOptions = false)
public final class RestoreCommand implements Callable<Integer> {
  private static final int REPLY_SECONDS_MAX = 60;

  private final PrintWriter out;
  private final Screen screen;

  @Parameters(
      index = "0",
      paramLabel = "DIR",
      description = "The server's data directory or its AOF directory (appendonlydir).")
  private Path directory = Path.of("");

  @Parameters(
      index = "1",
      arity = "0..1",
      paramLabel = "NEW",
      description = "The data directory to create. It must be empty or not exist.")
  private @Nullable Path made;

  @Option(
      names = "--to",
      paramLabel = "MOMENT",
      description = {
        "A replication offset, as `millrace history` prints it (the command that starts"
            + " there is excluded),",
        "or a local time such as \"2026-01-31 18:30:00\" (the restore ends up to one second"
            + " earlier, or more for older times). Default: the end of the AOF."
      })
  private @Nullable String moment;

  @Option(
      names = "--into",
      paramLabel = "HOST:PORT",
      description = "Restore the keys into this running server, replacing keys of the same name.")
  private @Nullable String server;

  @Option(
      names = "--keys",
      paramLabel = "PATTERN",
      description = "Glob pattern of the keys to restore, as for KEYS (default: ${DEFAULT-VALUE}).",
      defaultValue = "*")
  private String pattern = "*";

  @Mixin private final Login login = new Login();
  @Spec private @Nullable CommandSpec spec;

  /**
   * Prints what it does.
   *
   * @param terminal whether somebody looks at a terminal
   */
  public RestoreCommand(PrintWriter out, boolean terminal) {
    this.out = out;
    this.screen = new Screen(out, terminal);
  }

  @Override
  public Integer call() throws IOException {
    if ((made == null) == (server == null)) {
      throw misunderstood("specify either NEW or --into");
    }
    if (made != null && !pattern.equals("*")) {
      throw misunderstood("--keys requires --into");
    }
    LogDirectory log = LogDirectory.find(directory);
    long offset = offset(log);
    if (made != null) {
      makeDirectory(log, offset, made);
    } else {
      sendKeys(log, offset, Objects.requireNonNull(server));
    }
    return CommandLine.ExitCode.OK;
  }

  private ParameterException misunderstood(String why) {
    return new ParameterException(Objects.requireNonNull(spec).commandLine(), why);
  }

  private long offset(LogDirectory log) throws IOException {
    if (moment == null) {
      return log.end();
    }
    if (moment.matches("\\d{1,18}")) {
      return Long.parseLong(moment);
    }
    try {
      return log.writtenBy(Moment.lastMillisOf(moment));
    } catch (DateTimeException e) {
      throw misunderstood(
          "--to must be a replication offset or a time such as \"2026-01-31 18:30:00\", not "
              + moment);
    }
  }

  // All of it

  private void makeDirectory(LogDirectory log, long offset, Path data) throws IOException {
    Files.createDirectories(data);
    try (Stream<Path> there = Files.list(data)) {
      if (there.findAny().isPresent()) {
        throw new FileAlreadyExistsException(data + " is not empty");
      }
    }
    Path name = Objects.requireNonNull(log.path().getFileName());
    // Until it is whole no server takes it for a log.
    Path unfinished = data.resolve("unfinished-" + name);
    long end;
    try {
      end = copy(log, offset, unfinished);
      requireSupported(LogDirectory.find(unfinished));
      Files.move(unfinished, data.resolve(name), StandardCopyOption.ATOMIC_MOVE);
      FileSegmentStore.syncDirectory(data);
    } finally {
      if (Files.exists(unfinished)) {
        ServerProcess.delete(unfinished);
      }
    }
    out.println(data + " has the dataset as of replication offset " + end + ". To serve it, run:");
    out.println("  ./millrace server --dir " + data + " --appendonly yes" + names(log, name));
  }

  /** A server would skip an unsupported command with a warning, and serve another dataset. */
  private static void requireSupported(LogDirectory copy) throws IOException {
    try (StreamCheck check = new StreamCheck()) {
      copy.inspector(copy.notes()).dump(check);
    }
  }

  private long copy(LogDirectory log, long offset, Path to) throws IOException {
    FileSegmentStore copy = new FileSegmentStore(to);
    return LogCopy.make(
        log.options(),
        log.store(),
        copy,
        new UnitScanner(),
        offset,
        file -> {
          Path from = log.path().resolve(file);
          screen.say("copying " + file + ", " + Files.size(from) / 1_000_000 + " MB");
          Files.copy(from, to.resolve(file));
          copy.sync(file);
        });
  }

  /** What a server has to be told of names that are not the usual ones. */
  private static String names(LogDirectory log, Path directoryName) {
    String directives = "";
    if (!directoryName.toString().equals("appendonlydir")) {
      directives += " --appenddirname " + directoryName;
    }
    if (!log.options().name().equals("appendonly.aof")) {
      directives += " --appendfilename " + log.options().name();
    }
    return directives;
  }

  // Some keys

  private void sendKeys(LogDirectory log, long offset, String address) throws IOException {
    Path linked = ServerProcess.newDirectory("millrace-restore-");
    try (RespConnection target = login.connect(address, REPLY_SECONDS_MAX)) {
      long end =
          LogCopy.make(
              log.options(),
              log.store(),
              FileSegmentStore.existing(linked),
              new UnitScanner(),
              offset,
              file -> Files.createSymbolicLink(linked.resolve(file), log.path().resolve(file)));
      long bytes = bytesIn(linked);
      try (PastKeys keys =
          PastKeys.load(
              linked,
              log.options().name(),
              read -> screen.progress(read, bytes, "loading the dataset as of offset " + end))) {
        screen.progressDone();
        long[] sent = {0};
        int[] database = {0};
        keys.forEach(
            pattern.getBytes(StandardCharsets.UTF_8),
            key -> {
              if (key.database() != database[0]) {
                target.ask("SELECT", Integer.toString(key.database()));
                database[0] = key.database();
              }
              restore(key, target);
              sent[0]++;
            });
        out.println("keys restored as of replication offset " + end + ": " + sent[0]);
      }
    } finally {
      ServerProcess.delete(linked);
    }
  }

  private static void restore(PastKey key, RespConnection target) throws IOException {
    target.write(
        ascii("RESTORE"),
        key.name(),
        ascii(Long.toString(key.expireAtMillis())),
        key.payload(),
        ascii("REPLACE"),
        ascii("ABSTTL"));
    target.flush();
    target.expectOk();
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  private static long bytesIn(Path directory) throws IOException {
    long bytes = 0;
    try (Stream<Path> files = Files.list(directory)) {
      for (Path file : files.toList()) {
        bytes += Files.size(file);
      }
    }
    return bytes;
  }
}
