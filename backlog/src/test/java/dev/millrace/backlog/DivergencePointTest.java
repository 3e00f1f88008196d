package dev.millrace.backlog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.backlog.ReplicationHistory.Earlier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DivergencePointTest {
  private static final ReplicationId A = new ReplicationId("a".repeat(40));
  private static final ReplicationId B = new ReplicationId("b".repeat(40));
  private static final ReplicationId C = new ReplicationId("c".repeat(40));
  private static final ReplicationId D = new ReplicationId("d".repeat(40));

  /** Total number of steps across all seeds. */
  private static final int STEPS = 18_000;

  private static ReplicationHistory own(ReplicationId id, Earlier... earlier) {
    return new ReplicationHistory(id, List.of(earlier), true);
  }

  @Test
  void anOldMasterShouldDivergeAtTheFailoverOffset() {
    ReplicationHistory successor = own(B, new Earlier(A, 100));
    assertThat(DivergencePoint.of(own(A), 150, successor, 400))
        .isEqualTo(new DivergencePoint(A, 100));
  }

  @Test
  void shouldFindTheDivergencePointAcrossRestartsWithoutWrites() {
    ReplicationHistory restarted = own(C, new Earlier(A, 150));
    ReplicationHistory successor = own(D, new Earlier(B, 100), new Earlier(A, 100));
    assertThat(DivergencePoint.of(restarted, 150, successor, 100))
        .isEqualTo(new DivergencePoint(A, 100));
  }

  @Test
  void aReplicaAheadOfTheNewMasterShouldDivergeAtTheFailoverOffset() {
    ReplicationHistory ahead = ReplicationHistory.ofMaster(A);
    assertThat(DivergencePoint.of(ahead, 130, own(B, new Earlier(A, 120)), 500))
        .isEqualTo(new DivergencePoint(A, 120));
  }

  @Test
  void aTruncatedStreamShouldDivergeAtTheTruncationOffset() {
    assertThat(DivergencePoint.of(own(C, new Earlier(A, 80)), 80, own(B, new Earlier(A, 100)), 200))
        .isEqualTo(new DivergencePoint(A, 80));
  }

  @Test
  void unrelatedHistoriesShouldHaveNoDivergencePoint() {
    assertThat(DivergencePoint.of(own(A), 150, own(B), 150)).isNull();
    assertThat(DivergencePoint.of(own(A), 150, own(B, new Earlier(A, 0)), 150)).isNull();
  }

  @Test
  void aRollbackShouldKeepOnlyTheCommonHistory() {
    ReplicationHistory rolledBack =
        own(C, new Earlier(A, 150), new Earlier(D, 40)).rolledBackTo(new DivergencePoint(A, 100));
    assertThat(rolledBack.id()).isEqualTo(A);
    assertThat(rolledBack.idIsOwn()).isFalse();
    assertThat(rolledBack.psyncId(100)).isEqualTo(A);
    assertThat(rolledBack.writerAt(99)).isEqualTo(A);
    assertThat(rolledBack.validUpTo(D)).isEqualTo(40);
    assertThat(own(A, new Earlier(D, 40)).rolledBackTo(new DivergencePoint(A, 30)))
        .isEqualTo(new ReplicationHistory(A, List.of(new Earlier(D, 30)), false));
  }

  /** Models a server's replication history. Each write is a unique number. */
  private static final class Node {
    private long[] stream = {};
    private ReplicationHistory history;

    Node(ReplicationId id) {
      history = ReplicationHistory.startingWith(id);
    }

    long end() {
      return stream.length;
    }

    void keep(long bytes) {
      stream = Arrays.copyOf(stream, (int) bytes);
    }

    void write(long number) {
      stream = Arrays.copyOf(stream, stream.length + 1);
      stream[stream.length - 1] = number;
    }

    /**
     * Replicates from the master: a rollback and partial resync if possible, otherwise a full sync.
     */
    void follow(Node master, int bytes) {
      DivergencePoint fork = DivergencePoint.of(history, end(), master.history, master.end());
      if (fork == null) {
        stream = master.stream;
        ReplicationHistory masterHistory = master.history;
        history = new ReplicationHistory(masterHistory.id(), masterHistory.earlier(), false);
        return;
      }
      history = history.rolledBackTo(fork);
      // Without bytes, the master has failed between the rollback and the PSYNC.
      history = bytes == 0 ? history : history.adoptReported(master.history, fork.offset());
      int from = (int) fork.offset();
      int to = (int) Math.min(master.end(), fork.offset() + bytes);
      keep(to);
      System.arraycopy(master.stream, from, stream, from, to - from);
    }
  }

  private static long sharedPrefix(Node one, Node other) {
    int differs = Arrays.mismatch(one.stream, other.stream);
    return differs < 0 ? one.end() : differs;
  }

  /**
   * A node remembers only a limited number of replication IDs. As long as it remembers all of them,
   * the divergence point must be exact. Once old IDs are evicted, the point may be too early, but
   * never too late.
   */
  @ParameterizedTest
  @ValueSource(ints = {60, 600})
  @Tag("slow")
  void l5_shouldFindTheDivergencePointOfRandomHistories(int steps) {
    simulate(steps, 0, STEPS / steps / 4);
  }

  @ParameterizedTest
  @ValueSource(ints = {60, 600})
  @Tag("long")
  void l5_shouldFindTheDivergencePointOfMoreRandomHistories(int steps) {
    simulate(steps, STEPS / steps / 4, STEPS / steps);
  }

  private void simulate(int steps, long firstSeed, long endSeed) {
    for (long seed = firstSeed; seed < endSeed; seed++) {
      SplittableRandom random = new SplittableRandom(seed);
      List<Node> nodes = new ArrayList<>();
      for (int i = 0; i < 5; i++) {
        nodes.add(new Node(ReplicationId.random(random)));
      }
      List<ReplicationId> writers = new ArrayList<>();
      for (int step = 0; step < steps; step++) {
        Node node = nodes.get(random.nextInt(nodes.size()));
        Node other = nodes.get(random.nextInt(nodes.size()));
        switch (random.nextInt(6)) {
          // The node restarts as a master or is promoted. Sometimes it loses its last writes.
          case 0 -> {
            int lost = random.nextInt(3) == 0 ? random.nextInt(4) : 0;
            node.keep(Math.max(0, node.end() - lost));
            node.history = node.history.fork(ReplicationId.random(random), node.end());
          }
          case 1, 2 -> {
            if (node.history.idIsOwn()) {
              for (int i = random.nextInt(5); i >= 0; i--) {
                node.write(writers.size());
                writers.add(node.history.id());
              }
            }
          }
          default -> {
            if (node != other) {
              node.follow(other, random.nextInt(8));
            }
          }
        }
        for (int at = 0; at < node.end() && steps < ReplicationHistory.EARLIER_MAX; at++) {
          assertThat(node.history.writerAt(at))
              .as("the writer of byte %d, seed %d", at, seed)
              .isEqualTo(writers.get((int) node.stream[at]));
        }
        for (Node each : nodes) {
          check(node, each, steps < ReplicationHistory.EARLIER_MAX, seed);
        }
      }
    }
  }

  private static void check(Node one, Node other, boolean allRemembered, long seed) {
    DivergencePoint fork = DivergencePoint.of(one.history, one.end(), other.history, other.end());
    long found = fork == null ? 0 : fork.offset();
    long shared = sharedPrefix(one, other);
    if (found > shared || (allRemembered && found < shared)) {
      throw new AssertionError(
          "seed %d: the fork is %d, not %d%n%s%n%s"
              .formatted(seed, found, shared, one.history, other.history));
    }
  }
}
