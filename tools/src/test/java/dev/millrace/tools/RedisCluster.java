package dev.millrace.tools;

import static dev.millrace.tools.EveryType.send;
import static org.awaitility.Awaitility.await;

import dev.millrace.engine.integration.Followers;
import dev.millrace.engine.testing.RealRedis;
import dev.millrace.process.ServerProcess;
import java.time.Duration;
import java.util.List;

/** A stock cluster of two masters, of which the first has a replica. */
public final class RedisCluster implements AutoCloseable {
  private final int bus = ServerProcess.freePort();

  /** Has the slots below 4096, such as that of the hash tag {@code b}. */
  public final RealRedis first = node(bus);

  /** Has the other slots, such as that of the hash tag {@code a}. */
  public final RealRedis second = node(ServerProcess.freePort());

  /** The replica of {@link #first}. */
  public final RealRedis replica = node(ServerProcess.freePort());

  private static RealRedis node(int bus) {
    return RealRedis.start("--cluster-enabled", "yes", "--cluster-port", "" + bus);
  }

  /** Returns when the cluster is up. */
  public void form() {
    send(first, "CLUSTER ADDSLOTSRANGE 0 4095");
    send(second, "CLUSTER ADDSLOTSRANGE 4096 16383");
    for (RealRedis node : List.of(second, replica)) {
      send(node, "CLUSTER MEET 127.0.0.1 " + first.port() + " " + bus);
    }
    for (RealRedis node : List.of(first, second, replica)) {
      await()
          .atMost(Duration.ofSeconds(60))
          .until(() -> node.client().text("CLUSTER", "INFO").contains("state:ok"));
    }
    send(replica, "CLUSTER REPLICATE " + first.client().text("CLUSTER", "MYID"));
    Followers.awaitLink(replica);
  }

  @Override
  public void close() {
    List.of(first, second, replica).forEach(RealRedis::close);
  }
}
