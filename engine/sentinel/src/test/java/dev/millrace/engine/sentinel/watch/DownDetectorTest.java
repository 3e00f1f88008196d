package dev.millrace.engine.sentinel.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.client.Reply;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests subjective (SDOWN) and objective (ODOWN) failure detection. */
class DownDetectorTest {
  private static final String SDOWN = "+sdown master m 10.0.0.1 6379";
  private static final String UP_AGAIN = "-sdown master m 10.0.0.1 6379";

  private final FakeWorld world =
      FakeWorld.watching("monitor m 10.0.0.1 6379 2", "down-after-milliseconds m 3000");
  private final FakeServer master = world.server("10.0.0.1", 6379);

  @BeforeEach
  void connect() {
    world.advance(1_000);
    world.events.clear();
  }

  @Test
  void shouldMarkAnUnresponsiveServerSdown() {
    master.isSilent = true;
    world.advance(2_900);
    assertThat(world.events).isEmpty();
    world.advance(1_400);
    assertThat(world.events).containsExactly(SDOWN);
    assertThat(world.field("flags", "master", "m")).startsWith("s_down,master");
    master.isSilent = false;
    world.advance(2_000);
    assertThat(world.events).containsExactly(SDOWN, UP_AGAIN);
  }

  @Test
  void shouldMarkAnUnreachableServerSdown() {
    master.stop();
    world.advance(4_300);
    assertThat(world.events).containsExactly(SDOWN);
    master.isUp = true;
    world.advance(2_000);
    assertThat(world.events).containsExactly(SDOWN, UP_AGAIN);
  }

  @Test
  void shouldAcceptLoadingAndMasterdownAsValidPingReplies() {
    master.reply("PING", new Reply.Failure("LOADING Redis is loading the dataset in memory"));
    world.advance(10_000);
    master.reply("PING", new Reply.Failure("MASTERDOWN Link with MASTER is down"));
    world.advance(10_000);
    assertThat(world.events).isEmpty();
  }

  @Test
  void shouldSendScriptKillToABusyServer() {
    master.reply("PING", new Reply.Failure("BUSY Redis is busy running a script."));
    world.advance(10_000);
    assertThat(world.events).contains(SDOWN);
    assertThat(master.takeReceived("SCRIPT")).containsExactly("SCRIPT KILL");
    assertThat(world.field("flags", "master", "m")).contains("script_kill_sent");
  }

  @Test
  void shouldMarkAMasterSdownIfItReportsTheReplicaRole() {
    master.masterHost = "10.0.0.7";
    world.advance(20_000);
    assertThat(world.events).noneMatch(event -> event.startsWith("+sdown"));
    world.advance(15_000);
    assertThat(world.events)
        .containsExactly("-role-change master m 10.0.0.1 6379 new reported role is slave", SDOWN);
  }

  @Test
  void shouldMarkAMasterSdownIfItsRestartTakesTooLong() {
    world.call("set", "m", "master-reboot-down-after-period", "4000");
    master.stop();
    master.isUp = true;
    master.runId = "b".repeat(40);
    master.reply("PING", new Reply.Failure("LOADING Redis is loading the dataset in memory"));
    world.events.clear();
    world.advance(3_000);
    assertThat(world.events).containsExactly("+reboot master m 10.0.0.1 6379");
    world.advance(3_000);
    assertThat(world.events).contains(SDOWN);
    master.reply("PING", new Reply.Status("PONG"));
    world.advance(2_000);
    assertThat(world.events).contains(UP_AGAIN);
  }

  @Test
  void shouldMarkAMasterOdownWhenTheQuorumAgrees() {
    FakeServer peer = world.peer("10.0.1.1", "m").actAsSentinel(false);
    master.stop();
    world.advance(6_000);
    assertThat(world.events).contains(SDOWN).noneMatch(event -> event.startsWith("+odown"));
    peer.actAsSentinel(true);
    world.advance(2_000);
    assertThat(world.events).contains("+odown master m 10.0.0.1 6379 #quorum 2/2");
    assertThat(world.field("flags", "sentinels", "m")).isEqualTo("sentinel,master_down");
    peer.isSilent = true;
    world.advance(6_000);
    assertThat(world.events)
        .as("an old answer says nothing")
        .contains("-odown master m 10.0.0.1 6379");
  }

  @Test
  void shouldReconnectWhenAConnectionIsUnresponsive() {
    world.advance(20_000);
    FakeConnection commands = master.connections.get(0);
    FakeConnection channel = master.connections.get(1);
    master.replyOverrides.put("PUBLISH", words -> new Reply.Number(0));
    world.advance(7_000);
    assertThat(commands.isOpen()).isTrue();
    assertThat(channel.isOpen()).as("it hears not even its own hello").isFalse();
    master.isSilent = true;
    world.advance(3_000);
    assertThat(commands.isOpen()).isFalse();
  }

  @Test
  void shouldNotCountTimeBeforeStartupAsDowntime() {
    FakeWorld late = new FakeWorld();
    late.configure("monitor m 10.0.0.1 6379 2", "down-after-milliseconds m 1000");
    late.server("10.0.0.1", 6379);
    late.now += 5_000;
    late.sentinel.start();
    late.advance(1_000);
    assertThat(late.events).noneMatch(event -> event.startsWith("+sdown"));
  }

  @Test
  void shouldMarkAServerDisconnectedIfItRejectsSubscribe() {
    master.reply("SUBSCRIBE", new Reply.Failure("NOPERM this user has no permissions"));
    world.call("set", "m", "auth-user", "nobody");
    world.advance(5_000);
    assertThat(world.field("flags", "master", "m")).isEqualTo("master,disconnected");
  }
}
