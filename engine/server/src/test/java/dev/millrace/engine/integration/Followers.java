package dev.millrace.engine.integration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.testing.Peer;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.engine.testing.Signals;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/** Helpers for starting replicas, disconnecting them and waiting for them to catch up. */
public final class Followers {
  public static final Duration TIMEOUT = Duration.ofSeconds(90);

  private Followers() {}

  /** Starts a stock redis-server as a replica of the given port. */
  public static RealRedis stock(int masterPort, String... arguments) {
    List<String> all = new ArrayList<>(List.of("--enable-debug-command", "yes"));
    all.addAll(List.of("--replicaof", "127.0.0.1", Integer.toString(masterPort)));
    all.addAll(Arrays.asList(arguments));
    return RealRedis.start(all.toArray(String[]::new));
  }

  /** Waits until the replica has applied everything the master has, and compares the datasets. */
  public static void awaitEqual(Peer master, Peer... replicas) {
    for (Peer replica : replicas) {
      awaitOffset(master, replica);
      // Retry, because a key may expire during the comparison, and the master deletes it before the
      // replica does.
      await()
          .atMost(Duration.ofSeconds(20))
          .untilAsserted(() -> assertThat(replica.digest()).isEqualTo(master.digest()));
    }
  }

  /** Waits until the replica's link is up and its offset equals the master's. */
  public static void awaitOffset(Peer master, Peer replica) {
    await()
        .atMost(TIMEOUT)
        .pollInterval(Duration.ofMillis(20))
        .untilAsserted(() -> {
          Map<String, String> seen = replica.info("replication");
          assertThat(seen)
              .as(replica::log)
              .containsEntry("master_link_status", "up")
              .containsEntry("slave_repl_offset", Long.toString(master.offset()));
        });
  }

  /** Waits until the replica reports its link as up. */
  public static void awaitLink(Peer replica) {
    await()
        .atMost(TIMEOUT)
        .until(() -> replica.infoField("replication", "master_link_status").equals("up"));
  }

  /** Makes the master close all replica connections, to simulate a network failure. */
  public static void killLinks(Peer master) {
    master.client().text("CLIENT", "KILL", "TYPE", "replica");
  }

  /** Waits until the master has this many replicas attached. */
  public static void awaitAttached(Peer master, int replicas) {
    await()
        .atMost(TIMEOUT)
        .until(() -> master.infoNumber("replication", "connected_slaves") == replicas);
  }

  /**
   * Suspends the replica's process and makes the master disconnect it. The replica misses all
   * writes until the process is resumed.
   */
  public static void suspendAndDisconnect(Peer master, RealRedis replica) {
    awaitOffset(master, replica);
    Signals.freeze(replica.processId());
    killLinks(master);
    awaitAttached(master, 0);
  }
}
