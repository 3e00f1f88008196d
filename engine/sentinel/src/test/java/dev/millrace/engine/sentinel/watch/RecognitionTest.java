package dev.millrace.engine.sentinel.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.Reply;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests what Sentinel does when a new server process appears at the address of a known replica. If
 * Sentinel recognizes the server, it makes it a replica again. Otherwise it treats the server as
 * unrelated and leaves it alone.
 */
class RecognitionTest {
  private static final String OURS = "a".repeat(40);
  private static final String MILLRACE = "millrace_version:1\r\n";

  private final FakeWorld world = new FakeWorld();
  private final FakeServer master = world.server("10.0.0.1", 6379);
  private final FakeServer replaced = world.server("10.0.0.2", 6379).follow(master);

  private static String keys(int count) {
    return "# Keyspace\r\n" + (count == 0 ? "" : "db0:keys=" + count + ",expires=0\r\n");
  }

  /**
   * Lets Sentinel discover the replica, and then starts another process at the same address. The
   * new process is a master with a different replication ID.
   *
   * @param before extra INFO fields of the old process
   * @param after extra INFO fields of the new process
   */
  private void replace(String before, String after) {
    world.hosts.put("b.example", replaced.ip);
    world.configure(
        "resolve-hostnames yes",
        "monitor m 10.0.0.1 6379 2",
        "failover-timeout m 30000",
        "known-replica m b.example 6379");
    world.sentinel.start();
    master.extraInfo = keys(100);
    replaced.extraInfo = before + keys(100);
    world.advance(12_000);
    replaced.stop();
    master.replicas.clear();
    replaced.promote();
    replaced.runId = "e".repeat(40);
    replaced.replicationId = "f".repeat(40);
    replaced.extraInfo = after;
    replaced.isUp = true;
    replaced.received.clear();
  }

  private boolean isReconfigured() {
    world.advance(60_000);
    return replaced.received.contains("SLAVEOF 10.0.0.1 6379");
  }

  @Test
  void shouldTreatAnUnrelatedServerAsDown() {
    replace(MILLRACE, MILLRACE + keys(100));
    assertThat(isReconfigured()).isFalse();
    assertThat(replaced.received)
        .allMatch(command -> command.matches("(CLIENT SETNAME|SUBSCRIBE) .*"));
    assertThat(world.field("flags", "replicas", "m")).contains("s_down");
    assertThat(world.takeEvents("+unrelated-server")).hasSize(1);
  }

  @Test
  void aPromotedStandbyWithUnrelatedDataIsASecondMasterWhileItReplies() {
    replace(MILLRACE, MILLRACE + "promoted_by_hand:1\r\n" + keys(100));
    assertThat(isReconfigured()).isFalse();
    assertThat(world.field("second-master", "master", "m")).endsWith(":6379");
    assertThat(world.takeEvents("+unrelated-server"))
        .singleElement()
        .asString()
        .doesNotContain("REPLICAOF");

    replaced.stop();
    world.advance(32_000);
    assertThat(world.takeEvents("-two-masters")).hasSize(1);
  }

  @Test
  void shouldIgnoreHelloMessagesPublishedOnAnUnrelatedServer() {
    replace(MILLRACE, MILLRACE + keys(100));
    world.advance(3_000);
    replaced.publish("10.0.1.1,26379," + "1".repeat(40) + ",9,m,10.0.0.2,6379,9");
    world.advance(1_000);
    assertThat(world.field("ip", "master", "m")).isEqualTo("10.0.0.1");
  }

  @Test
  void shouldAcceptAnUnrelatedServerOnceAnOperatorMakesItAReplica() {
    replace(MILLRACE, MILLRACE + keys(100));
    world.advance(12_000);
    replaced.follow(master);
    world.advance(12_000);
    assertThat(world.field("flags", "replicas", "m")).isEqualTo("slave");
  }

  @Test
  void shouldFindAReplicaAfterADnsChange() {
    replace(MILLRACE, MILLRACE + keys(100));
    world.advance(12_000);
    FakeServer moved = world.server("10.0.0.9", 6379);
    world.hosts.put("b.example", moved.ip);
    world.advance(60_000);
    assertThat(moved.received).contains("SLAVEOF 10.0.0.1 6379");
  }

  @Test
  void shouldReconfigureAnEmptyServerAsAReplica() {
    replace(MILLRACE, MILLRACE + keys(0));
    assertThat(isReconfigured()).isTrue();
  }

  @Test
  void shouldNotReconfigureAServerThatStartsEmptyButThenReceivesWrites() {
    replace(MILLRACE, MILLRACE + keys(0));
    world.advance(3_000);
    replaced.extraInfo = MILLRACE + keys(1);
    assertThat(isReconfigured()).isFalse();
  }

  @Test
  void shouldNotDemoteAnEmptyMasterThatHasItsOwnReplicas() {
    replace(MILLRACE, MILLRACE + keys(0));
    world.server("10.0.7.7", 6379).follow(replaced);
    assertThat(isReconfigured()).isFalse();
  }

  @Test
  void shouldNotReconfigureAReplicaOfAnotherMaster() {
    replace("", keys(100));
    replaced.follow(world.server("10.0.7.7", 6379));
    assertThat(isReconfigured()).isFalse();
  }

  @Test
  void shouldNotTreatALoadingServerAsEmpty() {
    replace(MILLRACE, MILLRACE + "loading:1\r\n" + keys(0));
    assertThat(isReconfigured()).isFalse();
  }

  @Test
  void shouldRecognizeARestartedReplicaThatRemembersTheMastersReplicationId() {
    replace(MILLRACE, MILLRACE + "master_replids_known:3\r\n" + keys(100));
    replaced.reply("MILLRACE", new Reply.Items(List.of(new Reply.Text(OURS), new Reply.Number(7))));
    assertThat(isReconfigured()).isTrue();
  }

  @Test
  void shouldRecognizeARedisReplicaThatRestartedFromItsAof() {
    replace("config_file:/b.conf\r\n", "config_file:/b.conf\r\n" + keys(90));
    assertThat(isReconfigured()).isTrue();
  }

  @Test
  void shouldNotReconfigureAStockServerWithADifferentConfigFile() {
    replace("config_file:/b.conf\r\n", "config_file:/c.conf\r\n" + keys(90));
    assertThat(isReconfigured()).isFalse();
  }

  @Test
  void shouldTreatARedisServerAsUnrelatedIfItRestartsWithFarFewerKeys() {
    replace("", keys(7));
    assertThat(isReconfigured()).isFalse();
  }

  @Test
  void shouldTreatARedisServerAsUnrelatedIfItsKeysWereNotLoadedFromDisk() {
    replace("", "aof_enabled:0\r\nrdb_last_load_keys_loaded:0\r\n" + keys(100));
    assertThat(isReconfigured()).isFalse();
  }
}
