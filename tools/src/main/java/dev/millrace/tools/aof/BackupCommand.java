package dev.millrace.tools.aof;

import dev.millrace.engine.offline.StreamBackup;
import dev.millrace.tools.resp.Login;
import dev.millrace.tools.resp.RespConnection;
import dev.millrace.tools.terminal.Screen;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code millrace backup}: a server's dataset, and its log from then on, until it is stopped. */
@Command(
    name = "backup",
    description = {
      "Back up a server continuously: copy its dataset, then follow its replication stream"
          + " until stopped, so that the backup lags by about one second. A restarted backup"
          + " resumes where it stopped. Works with Millrace, Redis and Valkey, and keeps no"
          + " dataset in memory.",
      "The backup is a data directory: a server can start from it, and `millrace restore`"
          + " and `history` can read it."
    },
    mixinStandardHelpOptions = true,
    sortOptions = false)
public final class BackupCommand implements Callable<Integer> {
  private static final int REPLY_SECONDS_MAX = 30;
  private static final int LOOK_MILLIS = 100;
  private static final long TELL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final Screen screen;

  @Parameters(
      index = "0",
      paramLabel = "HOST:PORT",
      description = "The server to back up: a master or a replica.")
  private String server = "";

  @Parameters(
      index = "1",
      paramLabel = "DIR",
      description = "The backup's own data directory, new or existing.")
  private Path data = Path.of("");

  @Option(
      names = "--once",
      description =
          "Exit once the backup has caught up with the offset the server had at the start.")
  private boolean once;

  @Mixin private final Login login = new Login();

  private final CountDownLatch stopped = new CountDownLatch(1);
  private final CountDownLatch ended = new CountDownLatch(1);
  private long told = System.nanoTime();

  /**
   * Prints how it goes.
   *
   * @param terminal whether somebody looks at a terminal
   */
  public BackupCommand(PrintWriter out, boolean terminal) {
    this.screen = new Screen(out, terminal);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    Thread atEnd = Thread.ofPlatform().unstarted(this::stop);
    Runtime.getRuntime().addShutdownHook(atEnd);
    try {
      return follow();
    } finally {
      ended.countDown();
      if (stopped.getCount() > 0) {
        Runtime.getRuntime().removeShutdownHook(atEnd);
      }
    }
  }

  /** The JVM was told to end, which waits until the backup is whole. */
  private void stop() {
    stopped.countDown();
    try {
      ended.await();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private int follow() throws IOException, InterruptedException {
    long wanted;
    try (RespConnection asked = login.connect(server, REPLY_SECONDS_MAX)) {
      wanted = asked.info("replication").number("master_repl_offset");
    }
    while (true) {
      StreamBackup.State end;
      try (StreamBackup backup = StreamBackup.start(data, directives())) {
        end = watch(backup, once ? wanted : Long.MAX_VALUE);
        if (end == StreamBackup.State.FAILED) {
          throw new IOException(backup.trouble());
        }
        if (end == StreamBackup.State.FOLLOWING) {
          screen.say("the backup ends at replication offset " + backup.durableOffset());
          return CommandLine.ExitCode.OK;
        }
      }
      putAside();
    }
  }

  private List<String> directives() {
    int colon = server.lastIndexOf(':');
    List<String> all =
        new ArrayList<>(
            List.of("--replicaof", server.substring(0, colon), server.substring(colon + 1)));
    all.addAll(login.directives());
    return all;
  }

  /** Returns when it is stopped or level, or cannot go on as it is. */
  private StreamBackup.State watch(StreamBackup backup, long wanted) throws InterruptedException {
    while (backup.state() == StreamBackup.State.FOLLOWING) {
      if (backup.isConnected() && backup.durableOffset() >= wanted) {
        return backup.state();
      }
      tell(backup);
      if (stopped.await(LOOK_MILLIS, TimeUnit.MILLISECONDS)) {
        return backup.state();
      }
    }
    return backup.state();
  }

  private void tell(StreamBackup backup) {
    if (backup.durableOffset() < 0) {
      screen.progress(backup.datasetBytesRead(), backup.datasetBytes(), "of the dataset");
    } else if (System.nanoTime() - told > TELL_NANOS) {
      told = System.nanoTime();
      screen.say(
          (backup.isConnected() ? "at offset " : "not connected, at offset ")
              + backup.durableOffset()
              + (backup.trouble().isEmpty() ? "" : "; last error: " + backup.trouble()));
    }
  }

  /**
   * What is there belongs to another history: it stays as it is, and a new one begins beside it.
   */
  private void putAside() throws IOException {
    LogDirectory log = LogDirectory.find(data.resolve("appendonlydir"));
    Path aside = log.path().resolveSibling(log.path().getFileName() + "-up-to-" + log.end());
    Files.move(log.path(), aside);
    screen.say(
        "the server refused a partial resync, so a new backup starts; the old one was moved"
            + " to "
            + aside);
  }
}
