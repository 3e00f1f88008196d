package dev.millrace.engine.consensus.simulation;

import static dev.millrace.engine.consensus.simulation.Layout.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.StreamBounds;
import dev.millrace.engine.client.Reply;
import dev.millrace.engine.config.ConsensusSettings.DismissSlow;
import dev.millrace.engine.simulation.disk.Device;
import dev.millrace.engine.simulation.machine.RespClient;
import dev.millrace.engine.simulation.machine.Route;
import dev.millrace.engine.simulation.machine.Service;
import dev.millrace.engine.simulation.machine.World;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Writes that take a link or a disk several timeouts, while other clients write and read. */
@Tag("slow")
class LargeWritesTest {
  private static final int BYTES = 2 << 20;
  private static final int BLOCK_BYTES = 16 << 10;
  private static final Duration LONG = TIMEOUT.multipliedBy(4);

  /** One timeout, one tick of the leader, and the voters' decision. */
  private static final Duration NOTICED = TIMEOUT.plusMillis(150);

  enum Bottleneck {
    LINK,
    DISK
  }

  private interface Script {
    void play(Run run) throws Exception;
  }

  private static void play(int nodes, Script script) {
    play(new Layout(nodes, Duration.ZERO, false, true, 0, DismissSlow.DEGRADED), script);
  }

  private static void play(Layout layout, Script script) {
    World.run(
        Long.getLong("millrace.seed", 1),
        world -> {
          Episodes episodes = new Episodes(world, layout);
          episodes.users.awaitService(Episodes.FAILOVER);
          // The leader first has to learn the usual round trip.
          world.sleep(TIMEOUT);
          Run run = new Run(episodes);
          script.play(run);
          run.followers.forEach(
              node -> world.route(run.leader.host, node.host).bandwidth(Long.MAX_VALUE));
          episodes.recover();
        });
  }

  @ParameterizedTest
  @CsvSource({"LINK, 1", "LINK, 32", "DISK, 1"})
  void followersThatGetOnWithALargeWriteShouldStayInSync(Bottleneck bottleneck, int values) {
    play(
        3,
        run -> {
          run.slowDown(run.followers.getFirst(), bottleneck, LONG);
          // When the first has finished, the group could do without this one.
          run.slowDown(run.followers.getLast(), bottleneck, LONG.plusMillis(1500));
          run.write(values);
          run.requireCommitWithoutChange();
        });
  }

  @Test
  void aFollowerThatNeedsLongToApplyALargeValueShouldStayInSync() {
    play(
        3,
        run -> {
          run.followers.forEach(node -> run.slowDown(node, Bottleneck.LINK, LONG));
          run.write(1);
          run.world.sleep(LONG.minusMillis(200));
          // Stands for the copy of the value, which takes no virtual time.
          run.episodes.runLongCommand(run.followers.getFirst(), TIMEOUT.multipliedBy(2));
          run.requireCommitWithoutChange();
        });
  }

  @Test
  void aLeaderThatGetsOnWithALargeWriteShouldNotResign() {
    play(
        2,
        run -> {
          run.slowDown(run.leader, Bottleneck.DISK, LONG);
          run.write(1);
          run.requireCommitWithoutChange();
        });
  }

  @Test
  void aFollowerWhoseDiskHoldsUpItsLinkShouldNotReplaceTheLeader() {
    play(
        2,
        run -> {
          Service follower = run.followers.getFirst();
          follower.kill();
          follower.host.bounds(new StreamBounds(BLOCK_BYTES, BYTES / 16, 4096, 1 << 20));
          follower.start();
          run.sites.awaitWhole();
          follower.call("CONFIG", "SET", "repl-backlog-size", "16kb");
          run.slowDown(follower, Bottleneck.DISK, LONG.multipliedBy(2));
          run.write(3);
          run.requireCommitWithoutChange();
        });
  }

  @ParameterizedTest
  @EnumSource
  void aStallInsideALargeValueShouldBeNoticedWithinOneTimeout(Bottleneck bottleneck) {
    play(
        2,
        run -> {
          Service follower = run.followers.getFirst();
          run.slowDown(follower, bottleneck, LONG);
          run.write(1);
          run.world.sleep(LONG.dividedBy(2).plusMillis(run.world.random().nextInt(500)));
          assertThat(run.sites.isMember(follower)).isTrue();
          switch (bottleneck) {
            // Only the replication stream stops, so the follower can still send notices.
            case LINK -> run.world.route(run.leader.host, follower.host).buffers(0);
            case DISK -> follower.disk.device().hangAfter(0);
          }
          run.world.await("it is dismissed", NOTICED, () -> !run.sites.isMember(follower));
          run.requireCommit();
          run.world.route(run.leader.host, follower.host).buffers(256 << 10);
        });
  }

  @Test
  void aValueThatKeepsArrivingShouldNotHideAHungDisk() {
    play(
        2,
        run -> {
          Service follower = run.followers.getFirst();
          run.slowDown(follower, Bottleneck.LINK, LONG);
          follower.disk.device().hangAfter(0);
          run.write(8);
          run.world.await(
              "it is dismissed", NOTICED.plusMillis(400), () -> !run.sites.isMember(follower));
          run.requireCommit();
        });
  }

  @Test
  void aFollowerShouldReplaceALeaderThatIsLostInsideALargeValue() {
    play(
        2,
        run -> {
          Service follower = run.followers.getFirst();
          run.slowDown(follower, Bottleneck.LINK, LONG);
          run.write(1);
          run.world.sleep(LONG.dividedBy(2));
          run.sites.routesOf(run.leader).forEach(Route::stall);
          run.world.await(
              "it is elected", TIMEOUT.plusMillis(400), () -> run.sites.leader() == follower);
        });
  }

  @ParameterizedTest
  @EnumSource
  void aFollowerThatIsFarBehindTheOthersShouldBeDismissedAsSlow(Bottleneck bottleneck) {
    play(
        3,
        run -> {
          Service slow = run.followers.getFirst();
          run.slowDown(slow, bottleneck, LONG.multipliedBy(3));
          run.write(1);
          run.requireCommit();
          assertThat(run.sites.isMember(slow)).isFalse();
          assertThat(run.leader.call("MILLRACE", "CONSENSUS", "CHANGES").toString())
              .contains(bottleneck == Bottleneck.LINK ? "its link is much slower" : "its disk or");
        });
  }

  @ParameterizedTest
  @EnumSource
  void aFollowerThatNeverCatchesUpWithClientsThatRetryShouldBeDismissed(Bottleneck bottleneck) {
    play(
        2,
        run -> {
          Service follower = run.followers.getFirst();
          run.slowDown(follower, bottleneck, LONG.multipliedBy(2));
          for (int i = 0; run.sites.isMember(follower); i++) {
            assertThat(i).as("timeouts without a reply").isLessThan(10);
            run.retry(BYTES / 4);
          }
          run.world.sleep(TIMEOUT);
          assertThat(run.leader.call("MILLRACE", "CONSENSUS", "CHANGES").toString())
              .contains("writes keep arriving faster");
        });
  }

  @Test
  void largeWritesThatArriveInTurnShouldNotDismissAFollower() {
    play(
        2,
        run -> {
          run.slowDown(run.followers.getFirst(), Bottleneck.LINK, TIMEOUT.multipliedBy(3));
          for (int i = 0; i < 2; i++) {
            run.retry(BYTES);
          }
          run.write(1);
          run.requireCommitWithoutChange();
        });
  }

  @Test
  void theLastCopyInAnotherZoneShouldStayHoweverLongItsLinkTakes() {
    play(
        new Layout(3, Duration.ofMillis(20), true, true, 0, DismissSlow.DEGRADED),
        run -> {
          run.slowDown(run.sites.nodes.getLast(), Bottleneck.LINK, LONG.multipliedBy(2));
          run.write(1);
          run.requireCommitWithoutChange();
        });
  }

  /** A group, and the clients that send it the large write. */
  private static final class Run {
    /** The journal writes one block of the backlog at a time. */
    private static final int DISK_WRITES = BYTES / BLOCK_BYTES;

    final Episodes episodes;
    final Sites sites;
    final World world;
    final Service leader;
    final List<Service> followers;
    private final List<RespClient> clients = new ArrayList<>();
    private long version;
    private long sentNanos;

    Run(Episodes episodes) {
      this.episodes = episodes;
      sites = episodes.sites;
      world = sites.world;
      leader = sites.leader();
      followers = sites.followers();
    }

    /** Makes the node need about this long for {@link #BYTES}. */
    void slowDown(Service node, Bottleneck bottleneck, Duration time) {
      switch (bottleneck) {
        case LINK -> world.route(leader.host, node.host).bandwidth(BYTES * 1000L / time.toMillis());
        case DISK -> node.disk.device().delay(Device.Operation.WRITE, time.dividedBy(DISK_WRITES));
      }
    }

    /** Sends {@link #BYTES} as this many values, each from a client of its own. */
    void write(int values) throws IOException {
      version = sites.group().version();
      sentNanos = world.nanos();
      for (int i = 0; i < values; i++) {
        RespClient client = world.connect(leader.host);
        clients.add(client);
        client.timeout(LONG.multipliedBy(3));
        client.send("SET", "large", "v".repeat(BYTES / values));
      }
    }

    /** Sends a value from a client that gives up after one timeout. */
    void retry(int bytes) throws IOException {
      try (RespClient client = world.connect(leader.host)) {
        client.send("SET", "large", "v".repeat(bytes));
        world.sleep(TIMEOUT);
      }
    }

    void requireCommit() throws IOException {
      for (RespClient client : clients) {
        assertThat(client.read()).isInstanceOf(Reply.Status.class);
      }
    }

    void requireCommitWithoutChange() throws IOException {
      requireCommit();
      assertThat(sites.group().version())
          .as("the leader and its followers stay")
          .isEqualTo(version);
      assertThat(Duration.ofNanos(world.nanos() - sentNanos))
          .as("the write outlasts the leases")
          .isGreaterThan(TIMEOUT.multipliedBy(3));
    }
  }
}
