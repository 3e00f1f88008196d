package dev.millrace.engine.consensus;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.consensus.LoopVolume.Metadata;
import dev.millrace.engine.testing.LiveServer;
import dev.millrace.engine.testing.NetworkNamespace;
import dev.millrace.engine.testing.RespClient;
import dev.millrace.process.ServerProcess;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Cuts the power of a real volume while a client writes. Write number {@code n} is a transaction
 * that sets one key and increments a counter, so the counter says what every key must hold.
 */
@Tag("server")
@Tag("long")
@Timeout(1200)
@EnabledIf(value = "mayMount", disabledReason = "mounting an image needs root and loop devices")
@ExtendWith(NetworkNamespace.class)
class PowerFailureTest {
  private static final int CUTS = 4;
  private static final int KEYS = 200;
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** Keeps segment rolls, rewrites, compression and retention busy. */
  private static final String SMALL_FILES =
      "--aof-segment-size 256kb --auto-aof-rewrite-min-size 1mb --aof-retention-size 8mb --aof-compression yes";

  private final SplittableRandom random = new SplittableRandom(1);
  private final AtomicLong acknowledged = new AtomicLong();
  private final List<VoterProcess> voters = new ArrayList<>();
  private final List<String> voterDirectories = new ArrayList<>();
  private final List<LiveServer> nodes = new ArrayList<>();

  static boolean mayMount() {
    return "root".equals(System.getProperty("user.name"))
        && Files.isWritable(Path.of("/dev/loop-control"));
  }

  @AfterEach
  void stop() {
    nodes.forEach(LiveServer::close);
    voters.forEach(VoterProcess::close);
  }

  @Test
  void aMasterOnExt4ShouldKeepEveryAcknowledgedWrite() throws Exception {
    cutUnderMaster("ext4");
  }

  @Test
  void aMasterOnXfsShouldKeepEveryAcknowledgedWrite() throws Exception {
    cutUnderMaster("xfs");
  }

  @Test
  void aGroupWithVotersOnExt4ShouldKeepEveryAcknowledgedWrite() throws Exception {
    cutUnderGroup("ext4");
  }

  @Test
  void aGroupWithVotersOnXfsShouldKeepEveryAcknowledgedWrite() throws Exception {
    cutUnderGroup("xfs");
  }

  private void cutUnderMaster(String fileSystem) throws Exception {
    try (LoopVolume volume = new LoopVolume(fileSystem)) {
      startNode(volume, "--appendfsync always");
      cutRepeatedly(volume);
    }
  }

  private void cutUnderGroup(String fileSystem) throws Exception {
    try (LoopVolume volume = new LoopVolume(fileSystem)) {
      List<Integer> ports = Stream.generate(ServerProcess::freePort).limit(3).toList();
      String all = ports.stream().map(VoterProcess::address).collect(Collectors.joining(" "));
      for (int port : ports) {
        voterDirectories.add(volume.directory("voter" + port));
        voters.add(new VoterProcess(port, all, "--dir", voterDirectories.getLast()));
      }
      for (int i = 0; i < 2; i++) {
        startNode(volume, "--consensus-timeout 5000 --consensus-voters " + all);
      }
      cutRepeatedly(volume);
    }
  }

  private void startNode(LoopVolume volume, String options) {
    List<String> arguments = new ArrayList<>(List.of((SMALL_FILES + " " + options).split(" ")));
    arguments.addAll(List.of("--dir", volume.directory("node" + nodes.size())));
    nodes.add(LiveServer.start(arguments.toArray(String[]::new)));
  }

  private void cutRepeatedly(LoopVolume volume) throws Exception {
    for (int cut = 0; cut < CUTS; cut++) {
      int port = awaitMaster().port();
      long goal = acknowledged.get() + random.nextInt(300, 900);
      CompletableFuture<String> writer =
          CompletableFuture.supplyAsync(() -> writeUntilKilled(port));
      await().atMost(TIMEOUT).until(() -> acknowledged.get() >= goal || writer.isDone());
      assertThat(writer)
          .as(() -> nodes.stream().map(LiveServer::log).toList().toString())
          .isNotDone();
      nodes.forEach(LiveServer::kill);
      voters.forEach(VoterProcess::kill);
      volume.cutPower(cut % 2 == 0 ? Metadata.LOST : Metadata.KEPT);
      writer.join();

      for (int i = 0; i < voters.size(); i++) {
        voters.get(i).restart("--dir", voterDirectories.get(i));
      }
      nodes.forEach(LiveServer::restart);
      requireAcknowledgedWrites(awaitMaster().client());
      await()
          .atMost(TIMEOUT)
          .ignoreExceptions()
          .until(() ->
              nodes.stream().map(node -> node.client().text("DEBUG", "DIGEST")).distinct().count()
                  == 1);
    }
  }

  private LiveServer awaitMaster() {
    return await()
        .atMost(TIMEOUT)
        .until(
            () -> nodes.stream().filter(PowerFailureTest::acceptsWrites).toList(),
            masters -> masters.size() == 1)
        .getFirst();
  }

  private static boolean acceptsWrites(LiveServer node) {
    try (RespClient client = RespClient.connect(node.port())) {
      return client.call("INCR", "probe") instanceof Long;
    } catch (UncheckedIOException roleChange) {
      return false;
    }
  }

  /** Returns why the last write failed, which may or may not have been stored. */
  private String writeUntilKilled(int port) {
    try (RespClient client = RespClient.connect(port)) {
      for (long n = acknowledged.get() + 1; ; n++) {
        client.call("MULTI");
        client.call("SET", n % KEYS, value(n));
        client.call("INCR", "count");
        Object reply = client.call("EXEC");
        if (!(reply instanceof List<?>)) {
          return RespClient.render(reply);
        }
        acknowledged.set(n);
      }
    } catch (UncheckedIOException killed) {
      return killed.toString();
    }
  }

  private void requireAcknowledgedWrites(RespClient client) {
    long count = Long.parseLong(client.text("GET", "count"));
    assertThat(count).isBetween(acknowledged.get(), acknowledged.get() + 1);
    for (long n = count; n > count - KEYS; n--) {
      assertThat(client.text("GET", n % KEYS)).isEqualTo(value(n));
    }
    acknowledged.set(count);
  }

  /** From a few bytes to several pages. */
  private static String value(long n) {
    return (n + ";").repeat(1 << new SplittableRandom(n).nextInt(14));
  }
}
