package dev.millrace.engine.consensus.marks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MarksTest {
  private static final long NOT_LEADER = Long.MIN_VALUE;
  private static final long HOUR = 3_600_000;

  private long trueMillis = 1_700_000_000_000L;

  private final class Node implements Marks.Node {
    final List<Mark> sent = new ArrayList<>();
    final GroupClock clock = new GroupClock(() -> TimeUnit.MILLISECONDS.toNanos(trueMillis));
    long skewMillis;
    long commit = NOT_LEADER;
    long end;
    long visibleOffset;
    int discards;
    String history = "a";
    boolean hasExpiries = true;
    boolean isLinkUp = true;
    boolean hasFollowerReads;
    final Marks marks = new Marks(this, clock);

    long groupMillis() {
      return wallMillis() - clock.lagMillis(wallMillis());
    }

    @Override
    public boolean leads() {
      return commit != NOT_LEADER;
    }

    @Override
    public long commitOffset() {
      return commit;
    }

    @Override
    public long end() {
      return end;
    }

    @Override
    public long changesEnd() {
      return end;
    }

    @Override
    public String history() {
      return history;
    }

    @Override
    public boolean isLinkUp() {
      return isLinkUp;
    }

    @Override
    public long wallMillis() {
      return trueMillis + skewMillis;
    }

    @Override
    public boolean hasExpiries() {
      return hasExpiries;
    }

    @Override
    public boolean hasFollowerReads() {
      return hasFollowerReads;
    }

    @Override
    public boolean append(Mark mark) {
      return sent.add(Objects.requireNonNull(Mark.parse(mark.text())));
    }

    @Override
    public void setVisibleOffset(long offset) {
      visibleOffset = offset;
    }

    @Override
    public void discardHeldMessages() {
      discards++;
    }
  }

  @Test
  void theExpiryClockShouldNotJumpAheadOnFailover() {
    SplittableRandom random = new SplittableRandom(7);
    Node leader = new Node();
    leader.commit = 0;
    for (int failover = 0; failover < 200; failover++) {
      Node follower = new Node();
      follower.skewMillis = random.nextLong(-HOUR, HOUR);
      follower.history = leader.history;
      follower.clock.set(leader.groupMillis() - random.nextInt(1, 20));
      for (int tick = random.nextInt(100); tick > 0; tick--) {
        leader.marks.tick();
        trueMillis += 100;
        leader.sent.forEach(follower.marks::received);
        leader.sent.clear();
        follower.skewMillis += random.nextInt(50) == 0 ? HOUR : 0;
      }
      follower.commit = 0;
      follower.history = "h" + failover;
      follower.marks.tick();
      trueMillis += random.nextInt(3000);
      long expected = Math.min(leader.groupMillis(), follower.wallMillis());
      assertThat(follower.groupMillis()).isBetween(expected - 200, leader.groupMillis() + 1);
      leader = follower;
    }
  }

  @Test
  void aofReplayShouldNotSetTheExpiryClockBack() {
    Node restarted = new Node();
    restarted.isLinkUp = false;
    restarted.marks.received(new Mark("a", trueMillis - HOUR, 5));
    assertThat(restarted.groupMillis()).isEqualTo(trueMillis);
  }

  @Test
  void shouldIgnoreTheClockOfAnEarlierLeaderWhileCatchingUp() {
    Node follower = new Node();
    follower.clock.set(trueMillis - HOUR);
    follower.marks.received(new Mark("earlier", trueMillis, 5));
    assertThat(follower.groupMillis()).isEqualTo(trueMillis - HOUR);
    assertThat(follower.visibleOffset).isEqualTo(5);
  }

  @Test
  void shouldFollowABackwardJumpOfTheLeadersClock() {
    Node follower = new Node();
    follower.clock.set(trueMillis);
    trueMillis += 4000;
    follower.marks.received(new Mark("a", trueMillis - HOUR, 0));
    assertThat(follower.groupMillis()).isEqualTo(trueMillis - HOUR);
  }

  @Test
  void theExpiryClockShouldResetToTheWallClockOnceNoKeyHasATtl() {
    Node leader = new Node();
    leader.clock.set(trueMillis - HOUR);
    leader.commit = 5;
    leader.end = 9;
    leader.hasExpiries = false;
    leader.marks.tick();
    assertThat(leader.groupMillis()).as("the last DEL is uncommitted").isEqualTo(trueMillis - HOUR);
    leader.commit = 9;
    leader.marks.tick();
    assertThat(leader.groupMillis()).isEqualTo(trueMillis);
  }

  @Test
  void shouldAnnounceEachCommitOffsetOnce() {
    Node leader = new Node();
    leader.end = 9;
    leader.commit = 0;
    leader.marks.tick();
    leader.commit = 9;
    leader.marks.tick();
    leader.marks.tick();
    assertThat(leader.sent).extracting(Mark::commitOffset).containsExactly(9L);
  }

  @Test
  void shouldDropUncommittedMessagesWhenAnotherNodeIsElected() {
    Node node = new Node();
    node.end = 20;
    node.marks.received(new Mark("a", trueMillis, 5));
    node.discards = 0;
    node.history = "b";
    node.marks.received(new Mark("b", trueMillis, 20));
    assertThat(node.discards).isEqualTo(1);
    node.history = "c";
    node.commit = 0;
    node.marks.tick();
    assertThat(node.discards).isEqualTo(1);
    assertThat(node.visibleOffset).isEqualTo(20);
  }

  @Test
  void shouldPersistHowFarTheExpiryClockIsBehindTheWallClock(@TempDir Path directory)
      throws IOException {
    assertThat(ClockFile.in(directory).read()).isZero();
    ClockFile.in(directory).write(HOUR);
    assertThat(ClockFile.in(directory).read()).isEqualTo(HOUR);
  }

  @Test
  void followerReadsShouldUseTheLeadersLastTimestamp() {
    Node leader = new Node();
    Node follower = new Node();
    leader.commit = 0;
    leader.hasFollowerReads = true;
    follower.hasFollowerReads = true;
    follower.marks.connected(trueMillis);

    trueMillis += 100;
    leader.marks.tick();
    leader.sent.forEach(follower.marks::received);
    trueMillis += 3000;
    assertThat(follower.marks.lagMillis(trueMillis)).isEqualTo(3000);

    follower.commit = 0;
    assertThat(follower.marks.lagMillis(trueMillis)).as("once it leads").isZero();
  }
}
