package dev.millrace.engine.integration.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.aof.transfer.ThreadPriority;
import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.Certificates;
import dev.millrace.engine.testing.InProcessServer;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.SteadyWriter;
import dev.millrace.process.ServerProcess;
import dev.millrace.process.SlowLink;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The replicas of a site return at different offsets over one slow link, to a master that takes
 * writes only while its local replica keeps up. The bounds are those of {@code
 * docs/reference/replication.md}.
 */
@Tag("server")
@Timeout(900)
class TransfersOnASlowLinkTest {
  private static final int MB = 1 << 20;
  private static final int VALUE_BYTES = 64 << 10;

  /** More than the kernel buffers for a socket. */
  private static final int MISSED_BYTES = 6 * MB;

  private static final long SLOW_LINK_BYTES_PER_SECOND = MB;
  private static final long FAST = 1L << 30;

  /**
   * A hundred replicas share 1.4 GB evenly, so the first ends with the last. Test JVMs run without
   * C2, where TLS manages about 25 MB/s on a core.
   */
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofMinutes(6);

  /** Sixteen for transfers, one each for their waits and for lookups, and four compressors. */
  private static final int THREADS_MAX = 22;

  private static final int DESCRIPTORS_PER_REPLICA = 6;
  private static final long BYTES_PER_REPLICA = 4L * MB;

  /** The heap and the JIT compiler grow with any work. */
  private static final long JVM_GROWTH_BYTES = 96L * MB;

  enum Link {
    PLAIN,
    TLS,
    COMPRESSED
  }

  private record Usage(long threads, long descriptors, long residentBytes) {}

  @TempDir private Path directory = Path.of("");
  private final List<InProcessServer> site = new ArrayList<>();
  private final SplittableRandom random = new SplittableRandom(1);
  private long nearLagSecondsMax;

  /** Starts the site's servers and link, whose threads inherit the priority of this one. */
  @AutoClose private final ExecutorService siteThread = Executors.newSingleThreadExecutor();

  @AfterEach
  void stopSite() {
    site.forEach(InProcessServer::close);
  }

  @ParameterizedTest
  @EnumSource
  void twentyReturningReplicasShouldHarmNobody(Link link) throws Exception {
    // The lag has a generous limit, because other tests share the machine.
    play(link, 20, 60, LiveServer::startLean);
  }

  @Tag("long")
  @ParameterizedTest
  @EnumSource
  void aHundredReturningReplicasShouldNotDelayTheLocalOne(Link link) throws Exception {
    // A real site does not take the cores of the master and its local replica.
    siteThread
        .submit(() -> {
          ThreadPriority.lower(19);
          return null;
        })
        .get();
    // The lag is timed, so the master gets the JIT compiler that it has in production.
    play(link, 100, 10, LiveServer::startFast);
    assertThat(nearLagSecondsMax).isLessThan(2);
  }

  private void play(
      Link kind, int replicas, int lagSecondsMax, Function<String[], LiveServer> startMaster)
      throws Exception {
    int tlsPort = ServerProcess.freePort();
    List<String> common = new ArrayList<>(List.of("--repl-backlog-size", "256kb"));
    common.addAll(List.of("--repl-compression", kind == Link.COMPRESSED ? "zstd" : "no"));
    if (kind == Link.TLS) {
      common.addAll(List.of(new Certificates(directory).serverArguments(tlsPort)));
    }
    try (LiveServer master = startMaster.apply(with(common, "--aof-segment-size", "4mb"));
        SlowLink toNear = SlowLink.to(master.port(), FAST);
        SlowLink toSite =
            siteThread
                .submit(() -> SlowLink.to(kind == Link.TLS ? tlsPort : master.port(), FAST))
                .get();
        LiveServer near = LiveServer.startLean("--appendonly", "no")) {
      near.follow(toNear.port());
      String tls = kind == Link.TLS ? "yes" : "no";
      String[] arguments =
          with(common, "--appendonly", "no", "--tls-port", "0", "--tls-replication", tls);
      for (int i = 0; i < replicas; i++) {
        site.add(siteThread.submit(() -> InProcessServer.start(arguments)).get());
        site.getLast().follow(toSite.port());
      }
      leaveOneByOne(master, near);
      Usage before = usageOf(master);
      master
          .client()
          .text("CONFIG", "SET", "min-replicas-to-write", 1, "min-replicas-max-lag", lagSecondsMax);

      try (SteadyWriter _ = SteadyWriter.start(master.port(), "counter", 100)) {
        toSite.speed(SLOW_LINK_BYTES_PER_SECOND / replicas);
        site.forEach(replica -> replica.follow(toSite.port()));
        Followers.awaitAttached(master, replicas + 1);
        missABurst(master, near, toNear);
        assertThat(site).allMatch(replica -> replica.offset() < near.offset() - MISSED_BYTES);
        requireBounds(before, usageOf(master), replicas);

        toSite.speed(100 * SLOW_LINK_BYTES_PER_SECOND / replicas);
        long end = master.offset();
        site.forEach(replica -> awaitWatchingNear(master, near, replica, end));
        requireBounds(before, usageOf(master), replicas);
      }
      Followers.awaitEqual(master, near);
      site.forEach(replica -> Followers.awaitEqual(master, replica));
      assertThat(master.infoNumber("stats", "sync_full")).isEqualTo(replicas + 1);
    }
  }

  private static String[] with(List<String> common, String... more) {
    return Stream.concat(common.stream(), Stream.of(more)).toArray(String[]::new);
  }

  private void leaveOneByOne(LiveServer master, Peer near) {
    int nowhere = ServerProcess.freePort();
    for (InProcessServer replica : site) {
      master.client().text("INCR", "departures");
      Followers.awaitOffset(master, replica);
      replica.follow(nowhere);
    }
    write(master, MISSED_BYTES);
    Followers.awaitOffset(master, near);
  }

  /** The near replica stands still during a burst, and must then be served from the AOF. */
  private void missABurst(LiveServer master, Peer near, SlowLink toNear) {
    long demotions = master.infoNumber("replication", "repl_demotions");
    toNear.speed(1);
    write(master, MISSED_BYTES + 2 * MB);
    toNear.speed(FAST);
    awaitWatchingNear(master, near, near, master.offset());
    assertThat(master.infoNumber("replication", "repl_demotions")).isGreaterThan(demotions);
  }

  private void awaitWatchingNear(Peer master, Peer near, Peer replica, long offset) {
    Pattern line = Pattern.compile("port=" + near.port() + ",.*lag_seconds=(\\d+)");
    await()
        .atMost(CATCH_UP_TIMEOUT)
        .pollDelay(Duration.ZERO)
        .until(() -> {
          Matcher lag = line.matcher(master.client().text("INFO", "replication"));
          assertThat(lag.find()).as("the near replica is connected").isTrue();
          nearLagSecondsMax = Math.max(nearLagSecondsMax, Long.parseLong(lag.group(1)));
          return replica.offset() >= offset;
        });
  }

  /** The values are random, so that compression leaves enough to fill the sockets. */
  private void write(Peer master, int bytes) {
    byte[] value = new byte[VALUE_BYTES];
    for (int i = 0; i < bytes / VALUE_BYTES; i++) {
      random.nextBytes(value);
      master.client().send("SET", "key" + i % 5, value);
    }
    assertThat(Stream.generate(master.client()::readWire).limit(bytes / VALUE_BYTES))
        .containsOnly("+OK\r\n");
  }

  private static void requireBounds(Usage before, Usage now, int replicas) {
    System.out.println(
        "The counts before and with " + replicas + " replicas: " + before + " " + now);
    assertThat(now.threads - before.threads).isLessThanOrEqualTo(THREADS_MAX);
    assertThat(now.descriptors - before.descriptors)
        .isLessThanOrEqualTo((long) DESCRIPTORS_PER_REPLICA * (replicas + 1));
    assertThat(now.residentBytes - before.residentBytes)
        .isLessThanOrEqualTo(JVM_GROWTH_BYTES + BYTES_PER_REPLICA * replicas);
  }

  private static Usage usageOf(LiveServer master) throws IOException {
    Path process = Path.of("/proc", Long.toString(master.processId()));
    try (Stream<Path> threads = Files.list(process.resolve("task"));
        Stream<Path> descriptors = Files.list(process.resolve("fd"))) {
      return new Usage(
          threads.count(), descriptors.count(), master.infoNumber("memory", "used_memory_rss"));
    }
  }
}
