package dev.millrace.engine.sentinel.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.Reply;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the monitoring of servers that are configured by host name. */
class HostNamesTest {
  private static FakeWorld watching(String... more) {
    FakeWorld world = new FakeWorld();
    world.hosts.put("redis-0", "10.0.0.1");
    world.hosts.put("redis-1", "10.0.0.2");
    world.configure("resolve-hostnames yes", "monitor m redis-0 6379 1");
    world.configure(more);
    world.sentinel.start();
    return world;
  }

  private static Reply address(String host, String port) {
    return new Reply.Items(List.of(new Reply.Text(host), new Reply.Text(port)));
  }

  @Test
  void shouldResolveTheHostNameOnEveryConnect() {
    FakeWorld world = watching();
    FakeServer first = world.server("10.0.0.1", 6379);
    world.advance(1_000);
    assertThat(first.connections).hasSize(2);
    first.stop();
    world.hosts.put("redis-0", "10.0.0.77");
    FakeServer moved = world.server("10.0.0.77", 6379);
    world.advance(2_000);
    assertThat(moved.connections).hasSize(2);
    assertThat(world.call("get-master-addr-by-name", "m")).isEqualTo(address("10.0.0.77", "6379"));
    assertThat(world.sentinel.lines()).contains(List.of("monitor", "m", "redis-0", "6379", "1"));
  }

  @Test
  void shouldKeepTheOldAddressWhileResolutionFails() {
    FakeWorld world = watching();
    FakeServer master = world.server("10.0.0.1", 6379);
    world.advance(1_000);
    world.hosts.clear();
    master.stop();
    master.isUp = true;
    world.advance(2_000);
    assertThat(master.connections).hasSize(2);
  }

  @Test
  void shouldAnnounceHostNamesWhenEnabled() {
    FakeWorld world = watching("announce-hostnames yes");
    FakeServer master = world.server("10.0.0.1", 6379);
    FakeServer replica = world.server("10.0.0.2", 6379);
    master.extraInfo = "slave0:ip=redis-1,port=6379,state=online\r\n";
    replica.masterHost = "redis-0";
    replica.masterPort = 6379;
    world.advance(3_000);
    assertThat(world.call("get-master-addr-by-name", "m")).isEqualTo(address("redis-0", "6379"));
    assertThat(world.events).contains("+slave slave redis-1:6379 redis-1 6379 @ m redis-0 6379");
    master.stop();
    world.advance(32_000);
    replica.promote();
    world.advance(2_000);
    assertThat(world.events).contains("+switch-master m redis-0 6379 redis-1 6379");
  }

  @Test
  void shouldTreatAHostNameAndItsIpAsTheSameServer() {
    FakeWorld world = watching();
    world.hosts.put("also-redis-0", "10.0.0.1");
    world.advance(1_000);
    String peer = "10.0.1.1,26379," + "1".repeat(40);
    world.sentinel.hello(peer + ",3,m,also-redis-0,6379,3");
    world.sentinel.hello(peer + ",4,m,10.0.0.1,6379,4");
    world.settle();
    assertThat(world.events).contains("+new-epoch 4").noneMatch(e -> e.startsWith("+switch"));
  }

  @Test
  void aStartKeepsTwoReplicasWhoseNamesResolveToOneAddressForNow() {
    FakeWorld world = new FakeWorld();
    world.hosts.put("cache-1", "10.0.0.3");
    world.hosts.put("cache-2", "10.0.0.3");
    world.configure(
        "resolve-hostnames yes",
        "monitor m 10.0.0.1 6379 1",
        "known-replica m cache-1 6379",
        "known-replica m cache-2 6379");
    world.sentinel.start();

    world.hosts.put("cache-2", "10.0.0.4");
    FakeServer moved = world.server("10.0.0.4", 6379);
    world.advance(2_000);
    assertThat(moved.connections).hasSize(2);
  }

  @Test
  void theFileHasNoHostNamesOnceTheyAreNoLongerResolved() {
    FakeWorld world = watching("known-replica m redis-1 6379");
    world.call("config", "set", "resolve-hostnames", "no");

    assertThat(world.sentinel.lines())
        .contains(
            List.of("monitor", "m", "10.0.0.1", "6379", "1"),
            List.of("known-replica", "m", "10.0.0.2", "6379"));
  }

  @Test
  void shouldRejectUnresolvableHostNames() {
    FakeWorld world = watching();
    Reply refusal = new Reply.Failure("ERR Invalid IP address or hostname specified");
    assertThat(world.call("monitor", "x", "nowhere", "6379", "1")).isEqualTo(refusal);
    assertThat(world.call("monitor", "x", "redis-1", "6379", "1")).isEqualTo(SentinelQueries.OK);
    assertThat(FakeWorld.watching().call("monitor", "x", "redis-1", "6379", "1"))
        .isEqualTo(refusal);
  }

  @ParameterizedTest
  @CsvSource({
    "127.0.0.1, 127.0.0.1",
    "::1, ::1",
    "0:0:0:0:0:0:0:1, ::1",
    "2001:DB8:0:0:1:0:0:0, 2001:db8:0:0:1::",
    "2001:db8::1:0:0:1, 2001:db8::1:0:0:1",
    "1:2:3:4:5:6:7:8, 1:2:3:4:5:6:7:8",
    "1:0:3:4:5:6:7:8, 1:0:3:4:5:6:7:8",
    "::, ::",
    "redis-0, ''",
    "'', ''",
  })
  void shouldNormalizeIpAddresses(String text, String expected) {
    assertThat(IpText.of(text)).isEqualTo(expected);
  }
}
