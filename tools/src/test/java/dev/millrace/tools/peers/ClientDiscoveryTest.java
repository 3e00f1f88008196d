package dev.millrace.tools.peers;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.tools.Waits;
import dev.millrace.tools.backup.RunningBackup;
import dev.millrace.tools.peers.Instances.Instance;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Client libraries find the master and its replica, beside a backup and a replica that is down, and
 * write after a failover. Redis 8.8 must meet the same expectations, which are the table of {@code
 * docs/reference/compatibility.md}.
 */
@Tag("server")
@Timeout(600)
class ClientDiscoveryTest {
  private static final int READS = 20;

  /** Which servers serve the reads. */
  private enum Reads {
    MASTER(READS),
    REPLICA(0),
    BOTH(READS / 2);

    final long onMaster;

    Reads(long onMaster) {
      this.onMaster = onMaster;
    }
  }

  private enum Failover {
    FOLLOWED,
    /** The client can stay with the old master if it has seen two masters, also with Redis. */
    FOLLOWED_AFTER_HANDOVER,
    NEEDS_NEW_CLIENT;

    boolean needsNewClient(Shard shard) {
      return this == NEEDS_NEW_CLIENT
          || (this == FOLLOWED_AFTER_HANDOVER && shard.hasTwoMastersInFailover());
    }
  }

  private record Row(Library library, Way way, Reads reads, Failover failover) {}

  private static final List<Row> TABLE =
      List.of(
          new Row(Library.LETTUCE, Way.ADDRESS, Reads.REPLICA, Failover.NEEDS_NEW_CLIENT),
          new Row(Library.LETTUCE, Way.LIST, Reads.REPLICA, Failover.NEEDS_NEW_CLIENT),
          new Row(Library.LETTUCE, Way.SENTINEL, Reads.REPLICA, Failover.FOLLOWED),
          new Row(Library.LETTUCE, Way.CLUSTER, Reads.REPLICA, Failover.FOLLOWED),
          new Row(Library.JEDIS, Way.ADDRESS, Reads.MASTER, Failover.NEEDS_NEW_CLIENT),
          new Row(Library.JEDIS, Way.SENTINEL, Reads.MASTER, Failover.FOLLOWED),
          new Row(Library.JEDIS, Way.CLUSTER, Reads.REPLICA, Failover.FOLLOWED),
          new Row(Library.REDISSON, Way.ADDRESS, Reads.MASTER, Failover.NEEDS_NEW_CLIENT),
          new Row(Library.REDISSON, Way.LIST, Reads.REPLICA, Failover.FOLLOWED_AFTER_HANDOVER),
          new Row(Library.REDISSON, Way.SENTINEL, Reads.REPLICA, Failover.FOLLOWED),
          new Row(Library.REDISSON, Way.CLUSTER, Reads.REPLICA, Failover.FOLLOWED),
          new Row(Library.IOREDIS, Way.ADDRESS, Reads.MASTER, Failover.NEEDS_NEW_CLIENT),
          new Row(Library.IOREDIS, Way.SENTINEL, Reads.REPLICA, Failover.FOLLOWED),
          new Row(Library.IOREDIS, Way.CLUSTER, Reads.REPLICA, Failover.FOLLOWED),
          new Row(Library.NODE_REDIS, Way.ADDRESS, Reads.MASTER, Failover.NEEDS_NEW_CLIENT),
          new Row(Library.NODE_REDIS, Way.SENTINEL, Reads.REPLICA, Failover.FOLLOWED),
          new Row(Library.NODE_REDIS, Way.CLUSTER, Reads.BOTH, Failover.FOLLOWED),
          new Row(Library.REDIS_PY, Way.ADDRESS, Reads.MASTER, Failover.NEEDS_NEW_CLIENT),
          new Row(Library.REDIS_PY, Way.SENTINEL, Reads.REPLICA, Failover.FOLLOWED),
          new Row(Library.REDIS_PY, Way.CLUSTER, Reads.REPLICA, Failover.FOLLOWED));

  @TempDir Path root;
  private Instances instances;
  private final Map<Row, Application> applications = new LinkedHashMap<>();

  @BeforeEach
  void prepare() {
    instances = new Instances(root);
  }

  @AfterEach
  void stop() {
    try (Instances _ = instances) {
      applications.values().forEach(Application::close);
    }
  }

  @Test
  void lettuceShouldFindTheServersByAnAddressAListOrASentinel() throws Exception {
    check(Shard.underSentinel(instances, Product.OURS, Product.OURS), Library.LETTUCE);
  }

  @Test
  void lettuceShouldFindTheServersOfACluster() throws Exception {
    check(Shard.ofCluster(instances, Product.OURS), Library.LETTUCE);
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource({"REDIS_8, REDIS_8", "OURS, OURS", "OURS, REDIS_8"})
  void everyLibraryShouldFindTheServersByAnAddressAListOrASentinel(
      Product servers, Product sentinel) throws Exception {
    check(Shard.underSentinel(instances, servers, sentinel), Library.values());
  }

  @Tag("long")
  @ParameterizedTest
  @EnumSource(names = {"REDIS_8", "OURS"})
  void everyLibraryShouldFindTheServersOfACluster(Product servers) throws Exception {
    check(Shard.ofCluster(instances, servers), Library.values());
  }

  private void check(Shard shard, Library... libraries) throws Exception {
    try (RunningBackup backup = new RunningBackup(shard.entry().port, root.resolve("backup"))) {
      backup.awaitCaughtUp();
      shard.awaitListingOfBackup();
      readAndFailOver(shard, libraries);
    }
  }

  private void readAndFailOver(Shard shard, Library... libraries) throws IOException {
    shard.master().run("SET key value");
    Waits.until(
        "the key has arrived", () -> assertThat(shard.replica().run("DBSIZE")).isEqualTo("1"));
    for (Row row : TABLE) {
      if (List.of(libraries).contains(row.library()) && shard.offers(row.way())) {
        applications.put(row, connect(row, shard, shard.master()));
      }
    }
    applications.forEach((row, application) -> assertReads(row, application, shard));

    shard.failOver();
    for (Row row : List.copyOf(applications.keySet())) {
      Application application = Objects.requireNonNull(applications.get(row));
      if (row.failover().needsNewClient(shard)) {
        application.close();
        application = connect(row, shard, shard.replica());
        applications.put(row, application);
      }
      assertWrites(row, application, shard.replica());
    }
  }

  private Application connect(Row row, Shard shard, Instance master) throws IOException {
    List<Integer> ports =
        switch (row.way()) {
          case ADDRESS, CLUSTER -> List.of(master.port);
          case LIST -> List.of(shard.master().port, shard.replica().port, shard.absent().port);
          case SENTINEL -> List.of(shard.entry().port);
        };
    return row.library().connect(row.way(), ports, root);
  }

  private static void assertReads(Row row, Application application, Shard shard) {
    application.set("key", "value");
    long master = hits(shard.master());
    long replica = hits(shard.replica());
    for (int i = 0; i < READS; i++) {
      assertThat(application.get("key")).as("%s", row).isEqualTo("value");
    }
    assertThat(List.of(hits(shard.master()) - master, hits(shard.replica()) - replica))
        .as("reads on the master and on the replica: %s", row)
        .isEqualTo(List.of(row.reads().onMaster, READS - row.reads().onMaster));
  }

  private static long hits(Instance server) {
    return Long.parseLong(server.info("keyspace_hits"));
  }

  private static void assertWrites(Row row, Application application, Instance master) {
    String key = row.library() + ":" + row.way();
    Waits.until(
        row + " writes to the new master",
        () -> {
          application.set(key, "after");
          assertThat(master.run("GET " + key)).isEqualTo("after");
        });
  }
}
