package dev.millrace.tools.demo;

import static java.lang.String.format;
import static java.util.Locale.ROOT;

import dev.millrace.process.ServerProcess;
import dev.millrace.process.SlowLink;
import dev.millrace.tools.resp.InfoText;
import dev.millrace.tools.resp.RespConnection;
import dev.millrace.tools.terminal.Screen;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * The steps of the replication demo. A stock replica syncs with a master, and then disconnects. The
 * master takes far more writes than its backlog holds, and then the replica reconnects.
 *
 * <p>With a relay, the master is a stock server, and the replica follows a Millrace replica of it.
 *
 * <p>To simulate a network failure, the demo pauses the replica with SIGSTOP and makes the master
 * drop the connection. When the replica resumes, it notices the dead connection and requests a
 * partial resync.
 *
 * <p>Owned by: one thread.
 */
final class Demo {
  private static final long BACKLOG_BYTES = 1 << 20;
  private static final long SLOW_LINK_MEGABITS = 200;
  private static final int PIPELINE = 64;
  private static final int POLL_MILLIS = 25;
  private static final int REPLY_MILLIS_MAX = 120_000;

  /**
   * How often INFO is polled while latency is measured. The baseline measurement polls at the same
   * rate. A catch-up may take less than a second, and its end is known only to this precision.
   */
  private static final int WATCH_MILLIS = 10;

  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(120);
  private static final long RETENTION_BYTES_MIN = 1L << 30;
  private static final int SETTLE_SECONDS = 1;
  private static final double MEGABYTE = 1e6;
  private static final Pattern LAG_SECONDS = Pattern.compile("lag_seconds=(\\d+)");

  /**
   * The demo's parameters.
   *
   * @param datasetBytes the total size of the values
   * @param missedBytes the minimum stream bytes written while the replica is disconnected
   * @param segmentBytes the master's {@code aof-segment-size}
   * @param writesPerSecond the write load while the replica catches up
   * @param baselineSeconds the duration of the baseline measurement
   * @param transferBytesPerSecond the master's {@code repl-transfer-max-rate}
   */
  record Sizes(
      long datasetBytes,
      long missedBytes,
      long segmentBytes,
      int writesPerSecond,
      int baselineSeconds,
      long transferBytesPerSecond) {
    private static final long SPARE_BYTES = 256 << 20;

    long keys() {
      return Math.max(1, datasetBytes / Writes.VALUE_BYTES);
    }

    /**
     * Returns the disk space needed for the AOF, its base snapshot and the replica's RDB, plus a
     * margin.
     */
    long diskBytes(boolean replicaHasAof) {
      return (replicaHasAof ? 2 : 1) * (4 * datasetBytes + 2 * missedBytes) + SPARE_BYTES;
    }

    long retentionBytes() {
      return Math.max(RETENTION_BYTES_MIN, 2 * (datasetBytes + missedBytes));
    }
  }

  private final Screen screen;
  private final DemoDirectory directory;
  private final ReplicaProgram program;
  private final Processors processors;
  private final Sizes sizes;
  private final boolean kept;
  private final Writes writes;
  private final List<ServerProcess> servers = new ArrayList<>();

  Demo(
      Screen screen,
      DemoDirectory directory,
      ReplicaProgram program,
      Processors processors,
      Sizes sizes,
      boolean kept) {
    this.screen = screen;
    this.directory = directory;
    this.program = program;
    this.processors = processors;
    this.sizes = sizes;
    this.kept = kept;
    this.writes = new Writes(new SplittableRandom(), program.compresses());
  }

  /** Runs the demo; returns true if all checks passed. */
  boolean run() throws IOException, InterruptedException {
    screen.println("Millrace demo: after an outage, a replica catches up from the AOF on disk");
    screen.println("by a partial resync instead of a full sync.");
    screen.println("");
    screen.println(
        format(ROOT, "   files    %s%s", directory.path(), kept ? "" : " (removed at the end)"));
    screen.println(format(ROOT, "   replica  %s", program.title()));
    screen.println(
        processors.hasReplicaCore()
            ? format(
                ROOT,
                "   machine  %d cores, one reserved for the replica to simulate a separate host",
                processors.all().size())
            : "   machine  master, client and replica share all cores");
    screen.println("");
    try {
      processors.confineThisProcess();
      return steps();
    } catch (IOException e) {
      for (ServerProcess server : servers) {
        screen.println("");
        screen.println(format(ROOT, "Last output of %s:", server.name()));
        screen.println(server.lastLines());
      }
      throw e;
    } finally {
      processors.releaseThisProcess();
    }
  }

  private boolean steps() throws IOException, InterruptedException {
    ServerProcess stock = program.isBehindRelay() ? startStockMaster() : null;
    // The server that the replica follows.
    ServerProcess source = startMillrace(stock);
    ServerProcess master = stock == null ? source : stock;
    try (RespConnection toMaster = connect(master);
        RespConnection toSource = connect(source);
        SlowLink link =
            program.takesBaseFirst()
                ? SlowLink.to(source.port(), SLOW_LINK_MEGABITS * 1_000_000 / 8)
                : null) {
      if (stock != null) {
        awaitCaughtUp(toMaster, toSource, System.nanoTime() + TIMEOUT_NANOS);
      }
      load(toMaster);
      ServerProcess replica = startReplica(link == null ? source.port() : link.port());
      try (RespConnection toReplica = connect(replica)) {
        awaitInitialSync(toMaster, toReplica);
        Counters before = Counters.of(toSource);
        long disconnectOffset = disconnect(replica, toSource, toReplica);
        Outage outage = missWrites(toMaster, disconnectOffset);
        Outcome outcome = reconnect(master, replica, toMaster, toSource, toReplica, outage, before);
        boolean passed = outcome.print(screen, program);
        if (kept) {
          screen.println("");
          screen.println(
              format(
                  ROOT,
                  "Inspect the AOF:  ./millrace aof inspect %s/%s",
                  directory.path(),
                  program.source()));
        }
        return passed;
      }
    }
  }

  private static RespConnection connect(ServerProcess server) throws IOException {
    return new RespConnection(server.port(), REPLY_MILLIS_MAX);
  }

  private ServerProcess startStockMaster() throws IOException, InterruptedException {
    int port = ServerProcess.freePort();
    screen.println(format(ROOT, "0. Start redis-server as the master on port %d.", port));
    List<String> directives = directives("master", port, 0);
    directives.addAll(
        List.of(
            "--repl-diskless-sync-delay", "0",
            // The demo writes at full speed, on the relay's cores.
            "--client-output-buffer-limit", "replica 0 0 0"));
    return start("master", port, program.command(processors.ofMaster(), directives));
  }

  private ServerProcess startMillrace(@Nullable ServerProcess master)
      throws IOException, InterruptedException {
    int port = ServerProcess.freePort();
    screen.println(
        format(
            ROOT,
            "1. Start a Millrace %s on port %d: repl-backlog-size %d MB, aof-segment-size %d MB,"
                + " repl-transfer-max-rate %s.",
            program.source(),
            port,
            BACKLOG_BYTES >> 20,
            sizes.segmentBytes() >> 20,
            sizes.transferBytesPerSecond() == 0
                ? "0 (none)"
                : (sizes.transferBytesPerSecond() >> 20) + " MB"));
    List<String> directives =
        directives(program.source(), port, master == null ? 0 : master.port());
    directives.addAll(
        List.of(
            "--appendonly",
            "yes",
            "--replica-priority",
            "0",
            "--aof-segment-size",
            Long.toString(sizes.segmentBytes()),
            "--aof-retention-size",
            Long.toString(sizes.retentionBytes()),
            "--repl-transfer-max-rate",
            Long.toString(sizes.transferBytesPerSecond()),
            // The rate limit does not slow a replica that lags by less than this.
            "--min-replicas-max-lag",
            "1",
            "--repl-compression",
            program.compresses() ? "zstd" : "no",
            "--auto-aof-rewrite-percentage",
            "0"));
    return start(program.source(), port, MillraceProgram.of(processors.ofMaster(), directives));
  }

  private ServerProcess startReplica(int sourcePort) throws IOException, InterruptedException {
    int port = ServerProcess.freePort();
    screen.println(
        format(
            ROOT,
            "3. Start %s as the %s's replica on port %d%s.",
            program.name(),
            program.source(),
            port,
            program.takesBaseFirst()
                ? ", behind a link of " + SLOW_LINK_MEGABITS + " Mbit/s"
                : ""));
    List<String> directives = directives("replica", port, sourcePort);
    // Only a replica with an AOF takes a base first, however much it has missed.
    directives.addAll(
        program.takesBaseFirst()
            ? List.of("--appendonly", "yes", "--aof-retention-size", "" + sizes.retentionBytes())
            : List.of("--appendonly", "no"));
    return start("replica", port, program.command(processors.ofReplica(), directives));
  }

  /** The directives that all servers have in common. A master has the {@code masterPort} 0. */
  private List<String> directives(String role, int port, int masterPort) throws IOException {
    List<String> all =
        new ArrayList<>(
            List.of(
                "--port",
                Integer.toString(port),
                "--bind",
                "127.0.0.1",
                "--dir",
                directory.subdirectory(role).toString(),
                "--save",
                "",
                "--repl-backlog-size",
                Long.toString(BACKLOG_BYTES),
                "--enable-debug-command",
                "yes"));
    if (masterPort != 0) {
      all.addAll(List.of("--replicaof", "127.0.0.1 " + masterPort));
    }
    return all;
  }

  private ServerProcess start(String role, int port, List<String> command)
      throws IOException, InterruptedException {
    ServerProcess server = directory.start("the " + role, port, command);
    servers.add(server);
    server.awaitReady();
    return server;
  }

  private void load(RespConnection toMaster) throws IOException {
    screen.println(format(ROOT, "2. Load a dataset of %s.", megabytes(sizes.datasetBytes())));
    long began = System.nanoTime();
    long keys = sizes.keys();
    for (long key = 0; key < keys; ) {
      int batch = (int) Math.min(PIPELINE, keys - key);
      for (int i = 0; i < batch; i++) {
        writes.set(toMaster, key + i);
      }
      awaitOk(toMaster, batch);
      key += batch;
      long bytes = key * Writes.VALUE_BYTES;
      screen.progress(key, keys, rate(bytes, began));
    }
    screen.progressDone();
  }

  private static void awaitOk(RespConnection server, int replies) throws IOException {
    server.flush();
    for (int i = 0; i < replies; i++) {
      server.expectOk();
    }
  }

  private void awaitInitialSync(RespConnection toMaster, RespConnection toReplica)
      throws IOException, InterruptedException {
    long began = System.nanoTime();
    awaitCaughtUp(toMaster, toReplica, began + TIMEOUT_NANOS);
    screen.println(
        format(
            ROOT,
            "   The replica was empty, so it needed one initial full sync: %.1f s.",
            secondsSince(began)));
  }

  private static void awaitCaughtUp(
      RespConnection toMaster, RespConnection toReplica, long deadline)
      throws IOException, InterruptedException {
    while (true) {
      long end = toMaster.info("replication").number("master_repl_offset");
      InfoText replica = toReplica.info("replication");
      boolean linked = replica.text("master_link_status").equals("up");
      if (linked && replica.number("slave_repl_offset") >= end) {
        return;
      }
      if (System.nanoTime() > deadline) {
        throw new IOException("the replica did not catch up in time");
      }
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
  }

  /** Disconnects the replica and returns its offset. */
  private long disconnect(ServerProcess replica, RespConnection toMaster, RespConnection toReplica)
      throws IOException, InterruptedException {
    long offset = toReplica.info("replication").number("slave_repl_offset");
    replica.pause();
    toMaster.call("CLIENT", "KILL", "TYPE", "replica");
    screen.println(format(ROOT, "4. The replica disconnects at replication offset %d.", offset));
    return offset;
  }

  private Outage missWrites(RespConnection toMaster, long disconnectOffset)
      throws IOException, InterruptedException {
    screen.println(
        format(
            ROOT,
            "   Meanwhile %s is written: %d times the master's in-memory backlog.",
            megabytes(sizes.missedBytes()),
            sizes.missedBytes() / BACKLOG_BYTES));
    long began = System.nanoTime();
    long written = 0;
    while (written < sizes.missedBytes()) {
      for (int i = 0; i < PIPELINE; i++) {
        writes.set(toMaster, writes.randomBelow(sizes.keys()));
      }
      awaitOk(toMaster, PIPELINE);
      written += (long) PIPELINE * writes.commandBytes();
      screen.progress(written, sizes.missedBytes(), rate(written, began));
      pace(written, began);
    }
    screen.progressDone();
    return new Outage(disconnectOffset, written, secondsSince(began));
  }

  /**
   * Throttles writes while the replica is disconnected. The limit is half of {@code
   * repl-transfer-max-rate}, so that the replica later replays the writes faster than they were
   * made. Otherwise its lag in seconds would not shrink.
   */
  private void pace(long writtenBytes, long beganNanos) throws InterruptedException {
    if (sizes.transferBytesPerSecond() > 0) {
      double dueSeconds = 2.0 * writtenBytes / sizes.transferBytesPerSecond();
      TimeUnit.MICROSECONDS.sleep((long) ((dueSeconds - secondsSince(beganNanos)) * 1e6));
    }
  }

  private Outcome reconnect(
      ServerProcess master,
      ServerProcess replica,
      RespConnection toMaster,
      RespConnection toSource,
      RespConnection toReplica,
      Outage outage,
      Counters before)
      throws IOException, InterruptedException {
    Histogram baseline = WriteLoad.histogram();
    Histogram unmeasured = WriteLoad.histogram();
    Histogram busy = WriteLoad.histogram();
    Timing timing;
    screen.println(
        format(
            ROOT,
            "5. A client sends %d writes/s (baseline measured for %d s); then the replica"
                + " reconnects.",
            sizes.writesPerSecond(),
            sizes.baselineSeconds()));
    try (WriteLoad load =
        new WriteLoad(connect(master), writes, sizes.keys(), sizes.writesPerSecond(), unmeasured)) {
      load.start();
      // Let the bulk load's background work finish, so that it does not skew the baseline.
      TimeUnit.SECONDS.sleep(SETTLE_SECONDS);
      load.recordInto(baseline);
      long baselineEnd = System.nanoTime() + TimeUnit.SECONDS.toNanos(sizes.baselineSeconds());
      while (System.nanoTime() < baselineEnd) {
        // Poll INFO during the baseline too, so that both latency measurements include the polling
        // overhead.
        toSource.info("replication");
        TimeUnit.MILLISECONDS.sleep(WATCH_MILLIS);
      }
      load.recordInto(unmeasured);
      long returned = System.nanoTime();
      replica.resume();
      long linked = awaitLink(toSource);
      load.recordInto(busy);
      if (program.takesBaseFirst()) {
        timing = new BaseFirstWatch(screen, toReplica).run(toSource, returned, linked);
      } else {
        long bytes = watch(toSource, toReplica, outage.offset(), linked) - outage.offset();
        long caughtUp = System.nanoTime();
        timing = new Timing(returned, linked, caughtUp, caughtUp, bytes);
      }
      load.recordInto(unmeasured);
    }
    screen.println("6. Stop the client and compare master and replica.");
    awaitCaughtUp(toMaster, toReplica, System.nanoTime() + TIMEOUT_NANOS);
    Counters after = Counters.of(toSource);
    String masterDigest = toMaster.call("DEBUG", "DIGEST");
    String replicaDigest = toReplica.call("DEBUG", "DIGEST");
    return new Outcome(
        outage,
        timing,
        before,
        after,
        toReplica.info("replication"),
        baseline,
        busy,
        masterDigest,
        replicaDigest);
  }

  private static long awaitLink(RespConnection toMaster) throws IOException, InterruptedException {
    long deadline = System.nanoTime() + TIMEOUT_NANOS;
    while (toMaster.info("replication").number("connected_slaves") == 0) {
      if (System.nanoTime() > deadline) {
        throw new IOException("the replica did not reconnect");
      }
      // Noticing the link late would overstate the replica's rate.
      TimeUnit.MILLISECONDS.sleep(1);
    }
    return System.nanoTime();
  }

  /** Shows the replica's progress; returns the offset at which it caught up. */
  private long watch(
      RespConnection toMaster, RespConnection toReplica, long disconnectOffset, long began)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + TIMEOUT_NANOS;
    long seen = disconnectOffset;
    while (true) {
      // Read the master's offset before the replica's. The replica has caught up if it has reached
      // that offset, even if the master has moved on.
      InfoText master = toMaster.info("replication");
      long end = master.number("master_repl_offset");
      InfoText replica = toReplica.info("replication");
      long at = Math.max(disconnectOffset, replica.number("slave_repl_offset"));
      String text =
          format(
              ROOT,
              "%.1f of %.1f MB  %s%s",
              (at - disconnectOffset) / MEGABYTE,
              (end - disconnectOffset) / MEGABYTE,
              rate(at - disconnectOffset, began),
              // A stock replica acknowledges once per second, so its lag outlasts the catch-up.
              at >= end ? "" : age(master, replica));
      screen.progress(at - disconnectOffset, end - disconnectOffset, text);
      if (at >= end && replica.text("master_link_status").equals("up")) {
        screen.progressDone();
        return at;
      }
      if (at > seen) {
        seen = at;
        deadline = System.nanoTime() + TIMEOUT_NANOS;
      } else if (System.nanoTime() > deadline) {
        throw new IOException("the replica is stuck at offset " + at + ", the master is at " + end);
      }
      TimeUnit.MILLISECONDS.sleep(WATCH_MILLIS);
    }
  }

  /**
   * Formats the age of the replica's data. A stock replica does not report an age, so the lag
   * reported by the master is used instead.
   */
  private static String age(InfoText master, InfoText replica) {
    String own = replica.text("master_data_age_ms");
    if (own.matches("\\d+")) {
      return format(ROOT, "  data %d s old", Long.parseLong(own) / 1000);
    }
    Matcher lag = LAG_SECONDS.matcher(master.text("slave0"));
    return lag.find() ? "  data " + lag.group(1) + " s old" : "";
  }

  private static String megabytes(long bytes) {
    return format(ROOT, "%d MB", Math.round(bytes / MEGABYTE));
  }

  private static String rate(long bytes, long since) {
    return format(ROOT, "%.0f MB/s", bytes / MEGABYTE / Math.max(1e-3, secondsSince(since)));
  }

  private static double secondsSince(long nanos) {
    return (System.nanoTime() - nanos) / 1e9;
  }
}
