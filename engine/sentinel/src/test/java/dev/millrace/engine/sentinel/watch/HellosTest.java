package dev.millrace.engine.sentinel.watch;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests sending and receiving Sentinel hello messages. */
class HellosTest {
  private static final String ID = "1".repeat(40);
  private static final String MY_ID = "0".repeat(40);

  private final FakeWorld world =
      FakeWorld.watching(
          "myid " + MY_ID,
          "monitor m 10.0.0.1 6379 2",
          "monitor n 10.0.0.5 6379 2",
          "client-reconfig-script m /reconfigure");

  private void hello(String sender, long epoch, String master, long configEpoch) {
    world.sentinel.hello(sender + "," + epoch + "," + master + "," + configEpoch);
    world.settle();
  }

  @Test
  void shouldExchangeHellosThroughTheMaster() {
    FakeServer master = world.server("10.0.0.1", 6379);
    world.advance(2_500);
    String own = FakeConnection.LOCAL + ",26379," + MY_ID + ",0,m,10.0.0.1,6379,0";
    assertThat(master.takeReceived("PUBLISH")).containsExactly("PUBLISH __sentinel__:hello " + own);
    master.publish("10.0.1.1,26379," + ID + ",0,m,10.0.0.1,6379,0");
    world.settle();
    assertThat(world.events)
        .contains("+sentinel sentinel " + ID + " 10.0.1.1 26379 @ m 10.0.0.1 6379");
    assertThat(world.field("num-other-sentinels", "master", "m")).isEqualTo("1");
    world.advance(200);
    assertThat(world.disk).contains(List.of("known-sentinel", "m", "10.0.1.1", "26379", ID));
  }

  @Test
  void shouldUseAnnounceIpAndPortInHellos() {
    FakeServer master = world.server("10.0.0.1", 6379);
    world.call("config", "set", "announce-ip", "1.2.3.4");
    world.call("config", "set", "announce-port", "99");
    world.advance(2_500);
    assertThat(master.takeReceived("PUBLISH"))
        .containsExactly("PUBLISH __sentinel__:hello 1.2.3.4,99," + MY_ID + ",0,m,10.0.0.1,6379,0");
  }

  @Test
  void shouldUpdateAPeersAddressForAllMasters() {
    hello("10.0.1.1,26379," + ID, 0, "m,10.0.0.1,6379", 0);
    hello("10.0.1.1,26379," + ID, 0, "n,10.0.0.5,6379", 0);
    assertThat(world.field("link-refcount", "sentinels", "m")).isEqualTo("2");
    world.events.clear();
    hello("10.0.1.2,26379," + ID, 0, "m,10.0.0.1,6379", 0);
    assertThat(world.events)
        .containsExactly(
            "+sentinel-address-switch master m 10.0.0.1 6379 ip 10.0.1.2 port 26379 for " + ID,
            "+sentinel-address-update sentinel "
                + ID
                + " 10.0.1.2 26379 @ m 10.0.0.1 6379 1 additional matching instances");
    assertThat(world.field("ip", "sentinels", "n")).isEqualTo("10.0.1.2");
  }

  @Test
  void shouldForgetASentinelWhenItsAddressIsReused() {
    String other = "2".repeat(40);
    hello("10.0.1.1,26379," + ID, 0, "m,10.0.0.1,6379", 0);
    hello("10.0.1.1,26379," + ID, 0, "n,10.0.0.5,6379", 0);
    world.events.clear();
    hello("10.0.1.1,26379," + other, 0, "m,10.0.0.1,6379", 0);
    assertThat(world.events)
        .containsExactly(
            "+sentinel-invalid-addr sentinel " + ID + " 10.0.1.1 26379 @ m 10.0.0.1 6379",
            "+sentinel sentinel " + other + " 10.0.1.1 26379 @ m 10.0.0.1 6379");
    assertThat(world.field("num-other-sentinels", "master", "n")).isEqualTo("0");
  }

  @Test
  void shouldSwitchToAMasterWithAHigherConfigEpoch() {
    hello("10.0.1.1,26379," + ID, 4, "m,10.0.0.2,6379", 0);
    assertThat(world.call("get-master-addr-by-name", "m").toString()).contains("10.0.0.1");
    world.events.clear();
    hello("10.0.1.1,26379," + ID, 5, "m,10.0.0.2,6380", 5);
    assertThat(world.events)
        .containsExactly(
            "+new-epoch 5",
            "+config-update-from sentinel " + ID + " 10.0.1.1 26379 @ m 10.0.0.1 6379",
            "+switch-master m 10.0.0.1 6379 10.0.0.2 6380",
            "+slave slave 10.0.0.1:6379 10.0.0.1 6379 @ m 10.0.0.2 6380");
    world.advance(100);
    assertThat(world.programs.getFirst().arguments())
        .containsExactly(
            "/reconfigure", "m", "observer", "start", "10.0.0.1", "6379", "10.0.0.2", "6380");
    hello("10.0.1.1,26379," + ID, 5, "m,10.0.0.3,6380", 4);
    assertThat(world.field("ip", "master", "m")).isEqualTo("10.0.0.2");
  }

  @Test
  void shouldIgnoreInvalidHellos() {
    world.events.clear();
    world.sentinel.hello("nonsense");
    hello("10.0.1.1,26379," + MY_ID, 9, "m,10.0.0.2,6379", 9);
    hello("10.0.1.1,26379," + "x".repeat(41), 9, "m,10.0.0.2,6379", 9);
    hello("10.0.1.1,26379," + ID, 9, "unknown,10.0.0.2,6379", 9);
    hello("10.0.1.1,99999," + ID, 0, "m,10.0.0.2,6379", 9);
    hello("a-name,26379," + ID, 0, "m,10.0.0.2,6379", 9);
    assertThat(world.events).isEmpty();
    hello("10.0.1.1,26379," + ID, 0, "m,a-name,6379", 9);
    assertThat(world.field("ip", "master", "m")).isEqualTo("10.0.0.1");
  }

  @Test
  void shouldWatchNoMoreThanAThousandSentinels() {
    for (int i = 0; i < 1_005; i++) {
      hello("10.0.1.1," + (1_000 + i) + "," + i, 0, "m,10.0.0.1,6379", 0);
    }
    assertThat(world.field("num-other-sentinels", "master", "m")).isEqualTo("1000");
    assertThat(world.takeEvents("+too-many-sentinels"))
        .containsExactly("+too-many-sentinels master m 10.0.0.1 6379 #only 1000 are watched");
  }

  @Test
  void aHigherConfigEpochShouldAbortAFailover() {
    FakeServer master = world.server("10.0.0.1", 6379);
    world.server("10.0.0.2", 6379).follow(master);
    world.advance(1_500);
    world.call("failover", "m");
    world.advance(500);
    hello("10.0.1.1,26379," + ID, 7, "m,10.0.0.1,6379", 7);
    assertThat(world.field("flags", "master", "m")).isEqualTo("master");
    assertThat(world.field("config-epoch", "master", "m")).isEqualTo("7");
  }

  @Test
  void aHelloReplayedByAReplicaShouldNotAddOrMoveASentinel() {
    FakeServer replica = connectReplica();
    hello("10.0.1.1,26379," + ID, 0, "m,10.0.0.1,6379", 0);

    replica.publish("10.0.1.8,26379," + ID + ",0,m,10.0.0.1,6379,0");
    replica.publish("10.0.1.9,26379," + "2".repeat(40) + ",0,m,10.0.0.1,6379,0");
    world.settle();

    assertThat(world.field("num-other-sentinels", "master", "m")).isEqualTo("1");
    assertThat(world.field("ip", "sentinels", "m")).isEqualTo("10.0.1.1");
  }

  @Test
  void shouldDiscoverSentinelsThroughAReplicaWhileTheMasterIsDown() {
    FakeServer replica = connectReplica();
    world.server("10.0.0.1", 6379).stop();
    world.advance(35_000);

    replica.publish("10.0.1.1,26379," + ID + ",0,m,10.0.0.1,6379,0");
    world.settle();

    assertThat(world.field("num-other-sentinels", "master", "m")).isEqualTo("1");
  }

  @Test
  void shouldLearnOfAFailoverThroughAReplica() {
    connectReplica().publish("10.0.1.1,26379," + ID + ",1,m,10.0.0.2,6379,1");
    world.settle();

    assertThat(world.field("ip", "master", "m")).isEqualTo("10.0.0.2");
  }

  private FakeServer connectReplica() {
    FakeServer replica = world.server("10.0.0.2", 6379).follow(world.server("10.0.0.1", 6379));
    world.advance(5_000);
    return replica;
  }
}
