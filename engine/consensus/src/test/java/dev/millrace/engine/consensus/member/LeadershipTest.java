package dev.millrace.engine.consensus.member;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.consensus.group.Group;
import java.util.Objects;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the leader of a new group. Ten ticks make one timeout. */
class LeadershipTest {
  private static final int TIMEOUT_MILLIS = 1_000;

  private final StubHost host = new StubHost();
  private final StubVoters voters = new StubVoters();
  private final Member leader =
      new Member("g", TIMEOUT_MILLIS, new NodeIdentity("self", 1, "", 0), host, voters);

  @BeforeEach
  void elect() {
    for (int i = 0; i < 20 && !host.leads; i++) {
      ticks(1);
    }
    assertThat(host.leads).isTrue();
  }

  private void ticks(int count) {
    for (int i = 0; i < count; i++) {
      host.advance(TIMEOUT_MILLIS / 10);
      host.durable = host.end;
      leader.tick();
    }
  }

  private Group group() {
    return Objects.requireNonNull(voters.register.find("g"));
  }

  /** Connects a follower that acknowledges everything for a while, and then falls silent. */
  private void connect(String node, long epoch) {
    StubFollower follower = new StubFollower(node, node + ":1");
    follower.hello =
        new Message.Hello(
            group().id(),
            epoch,
            "self",
            node,
            1,
            follower.address(),
            TIMEOUT_MILLIS,
            Committed.NOTHING,
            Profile.UNKNOWN);
    host.followers.add(follower);
    for (int i = 0; i < 8; i++) {
      follower.applied = host.end;
      follower.durable = host.end;
      ticks(1);
    }
  }

  @Test
  void shouldAdmitOnlyAFollowerThatHasConnectedInThisEpoch() {
    connect("earlier", group().epoch() - 1);
    assertThat(group().members()).containsOnlyKeys("self");

    connect("current", group().epoch());
    assertThat(group().members()).containsOnlyKeys("self", "current");
    assertThat(host.logLines).anyMatch(line -> line.matches("Admitted .*current:1.*"));
  }

  @Test
  void shouldKeepItsOnlyFollowerWhileThatReportsALongCommand() {
    connect("busy", group().epoch());
    Message notice = new Message.Notice(Message.Kind.BUSY, group().id(), group().epoch(), "busy");
    for (int i = 0; i < 30; i++) {
      assertThat(leader.peers().receive(notice)).isEqualTo(Verdict.OK);
      ticks(1);
      assertThat(group().members()).containsKey("busy");
    }

    ticks(15);
    assertThat(group().members()).containsOnlyKeys("self");
  }

  @Test
  void shouldAskForNoEarlyTicksWhileIdle() {
    ticks(3);
    host.earlyTicks = 0;
    ticks(20);
    assertThat(host.earlyTicks).isZero();
  }

  @Test
  void theLastMemberShouldStopAsSoonAsTheVotersKnowItsLastWrite() {
    ticks(3);
    host.end += 100;
    long written = host.end;

    leader.leave();
    ticks(4);

    assertThat(leader.hasLeft()).isTrue();
    assertThat(group().committed()).isGreaterThanOrEqualTo(written);
  }
}
