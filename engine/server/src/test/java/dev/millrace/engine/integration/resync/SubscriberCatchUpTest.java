package dev.millrace.engine.integration.resync;

import static dev.millrace.engine.simulation.machine.SimulatedServer.eventually;
import static dev.millrace.engine.simulation.machine.SimulatedServer.sleepMillis;
import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.simulation.machine.Simulated;
import dev.millrace.engine.simulation.machine.SimulatedServer;
import dev.millrace.engine.testing.RespClient;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a subscriber that reads nothing while its replica replays the messages of an outage. */
@Tag("slow")
@Timeout(120)
class SubscriberCatchUpTest {
  private static final String LIMIT = "client-output-buffer-limit pubsub 512kb 0 0";
  private static final int MESSAGES = 300;
  private static final String PADDING = " " + "x".repeat(10_000);
  private static final long STALE_MILLIS = 12_000;

  /** A master, its replica and a subscriber there. */
  private record Site(SimulatedServer master, SimulatedServer replica, RespClient subscriber) {
    static Site start(String... directives) {
      SimulatedServer master = SimulatedServer.start();
      SimulatedServer replica = SimulatedServer.start(directives);
      replica.follow(master);
      sleepMillis(2000);
      return new Site(master, replica, replica.connect());
    }

    void cut(long millis) {
      master.routeTo(replica).stall();
      master.routeTo(replica).reset();
      sleepMillis(millis);
    }

    void heal() {
      master.routeTo(replica).resume();
      replica.awaitOffset(master);
    }

    /** Reads the numbers of the messages before the one that says "new". */
    List<Integer> readOldMessages() {
      List<Integer> numbers = new ArrayList<>();
      for (String wire = subscriber.readWire();
          !wire.endsWith("\nnew\r\n");
          wire = subscriber.readWire()) {
        String message = wire.lines().toList().getLast();
        numbers.add(Integer.parseInt(message.substring(0, message.indexOf(' '))));
      }
      return numbers;
    }

    long skipped() {
      return replica.infoNumber("stats", "pubsub_skipped_messages");
    }

    void assertClosedWithoutSkipping() {
      eventually(
          () -> replica.infoNumber("stats", "client_output_buffer_limit_disconnections") == 1);
      assertThat(skipped()).isZero();
    }
  }

  private static void flood(SimulatedServer server, String publish) {
    for (int i = 0; i < MESSAGES; i++) {
      server.client().text(publish, "news", i + PADDING);
    }
  }

  @ParameterizedTest
  @CsvSource({
    "SUBSCRIBE news, PUBLISH, 2, 512kb 0 0",
    "PSUBSCRIBE n*, PUBLISH, 2, 512kb 0 0",
    "SSUBSCRIBE news, SPUBLISH, 3, 512kb 0 0",
    "SUBSCRIBE news, PUBLISH, 3, 32mb 512kb 1",
    "SUBSCRIBE news, PUBLISH, 2, 0 512kb 1",
  })
  @Simulated
  void aSubscriberShouldStayConnectedAndGetNewMessages(
      String subscribe, String publish, int protocol, String limits) {
    Site site = Site.start("client-output-buffer-limit pubsub " + limits);
    site.subscriber.wire("HELLO", protocol);
    site.subscriber.wire((Object[]) subscribe.split(" "));
    site.cut(STALE_MILLIS);
    // These are so recent that the replica is no longer stale when it applies them.
    flood(site.master, publish);

    site.heal();
    site.master.client().text(publish, "news", "new");
    sleepMillis(5000);

    List<Integer> old = site.readOldMessages();
    assertThat(old).startsWith(0, 1, 2).isSorted().doesNotHaveDuplicates();
    assertThat(site.skipped()).isPositive().isEqualTo(MESSAGES - old.size());
    site.replica.client().text("CONFIG", "RESETSTAT");
    assertThat(site.skipped()).isZero();
  }

  @Test
  @Simulated
  void aDelayedReplicaShouldSkipWhenItAppliesTheOutage() {
    Site site = Site.start(LIMIT, "repl-apply-delay 20");
    site.subscriber.wire("SUBSCRIBE", "news");
    site.cut(STALE_MILLIS);
    flood(site.master, "PUBLISH");

    site.heal();
    sleepMillis(2000);
    site.master.client().text("PUBLISH", "news", "new");
    sleepMillis(25_000);

    assertThat(site.skipped()).isPositive().isEqualTo(MESSAGES - site.readOldMessages().size());
  }

  @Test
  @Simulated
  void aReplicaThatHasCaughtUpShouldSkipNothing() {
    Site site = Site.start(LIMIT);
    site.subscriber.wire("SUBSCRIBE", "news");
    site.cut(STALE_MILLIS);
    site.heal();

    flood(site.master, "PUBLISH");

    site.assertClosedWithoutSkipping();
  }

  @Test
  @Simulated
  void aStaleReplicaShouldNotSkipItsOwnClientsMessages() {
    Site site = Site.start(LIMIT);
    site.subscriber.wire("SUBSCRIBE", "news");
    site.cut(STALE_MILLIS);

    flood(site.replica, "PUBLISH");

    site.assertClosedWithoutSkipping();
  }

  @Test
  @Simulated
  void keyspaceEventsShouldNotBeSkipped() {
    Site site = Site.start(LIMIT, "notify-keyspace-events E$");
    site.subscriber.wire("PSUBSCRIBE", "*");
    site.cut(STALE_MILLIS);
    site.master.client().text("PUBLISH", "news", "old");
    for (int i = 0; i < MESSAGES; i++) {
      site.master.client().text("SET", PADDING, i);
    }

    site.heal();

    site.assertClosedWithoutSkipping();
  }
}
