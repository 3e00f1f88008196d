package dev.millrace.engine.cluster.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.cluster.wire.NodeFlag;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NodesTextTest {
  private static final String MASTER = "07c37dfeb235213a872192d90877d0cd55635b91";
  private static final String REPLICA = "67ed2db8d677e59ec4a4cefb06858cf2a1a89fa1";
  private static final String OTHER = "292f8b365bb7edb5e285caf0b7e6ddc7265d2f4f";

  /** A file written by redis-server 7.0 during a slot migration. */
  private static final String FILE =
      MASTER
          + " 127.0.0.1:7004@17004 master - 0 1797928173667 4 connected 5461-10922\n"
          + REPLICA
          + " 127.0.0.1:7002@17002,node2.example.com myself,master - 0 0 2 connected 0-5459 5461"
          + " [93->-"
          + MASTER
          + "] [77-<-"
          + OTHER
          + "]\n"
          + OTHER
          + " :0@0 slave,fail,noaddr "
          + MASTER
          + " 1797928184042 1797928182540 4 disconnected\n"
          + "vars currentEpoch 6 lastVoteEpoch 5\n";

  private static ClusterView read(String file) throws NodesFileException {
    ClusterView known = new ClusterView(new StubWorld(), new QuietHost());
    new NodesText(known, false).read(file, new StubWorld());
    return known;
  }

  @Test
  void shouldParseANodesConfWrittenByRedis() throws NodesFileException {
    ClusterView known = read(FILE);
    Node self = known.self();
    assertThat(self.id()).isEqualTo(REPLICA);
    assertThat(self.address()).isEqualTo(new Address("127.0.0.1", 7002, 0, 17002));
    assertThat(self.hostname()).isEqualTo("node2.example.com");
    assertThat(known.currentEpoch).isEqualTo(6);
    assertThat(known.lastVoteEpoch).isEqualTo(5);
    // If two lines claim a slot, the later line wins.
    assertThat(known.slots.owner(5461)).isEqualTo(self);
    assertThat(known.slots.owner(5460)).isNull();
    Node other = Objects.requireNonNull(known.nodes.find(OTHER));
    assertThat(known.slots.migratingTo(93)).isEqualTo(known.nodes.find(MASTER));
    assertThat(known.slots.importingFrom(77)).isEqualTo(other);
    assertThat(other.master()).isEqualTo(known.nodes.find(MASTER));
    assertThat(other.hasFailed()).isTrue();
    assertThat(other.hasAddress()).isFalse();
  }

  @Test
  void shouldRoundTripNodesConf() throws NodesFileException {
    String written = new NodesText(read(FILE), false).file();
    assertThat(new NodesText(read(written), false).file()).isEqualTo(written);
    assertThat(written)
        .contains(
            REPLICA
                + " 127.0.0.1:7002@17002,node2.example.com myself,master - 0 0 2 connected 0-5459"
                + " 5461 [77-<-"
                + OTHER
                + "] [93->-"
                + MASTER
                + "]")
        .endsWith("vars currentEpoch 6 lastVoteEpoch 5\n");
  }

  @Test
  void shouldTolerateBomCrlfTabsAndBlankLines() throws NodesFileException {
    String saved =
        "\uFEFF" + FILE.replace("\n", "\r\n").replace(" connected", "\tconnected") + "\n";
    assertThat(new NodesText(read(saved), false).file())
        .isEqualTo(new NodesText(read(FILE), false).file());
  }

  @Test
  void shouldTolerateFieldsFromNewerVersions() throws NodesFileException {
    String later =
        FILE.replace(
            "@17004 ", "@17004,,tls-port=0,shard-id=95b08a2b4d0a0f0a2a2dcb1b5f3a0e1d2c3b4a59 ");
    ClusterView known = read(later);
    assertThat(Objects.requireNonNull(known.nodes.find(MASTER)).hostname()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "5461-10922 | 5461-99999 | line 1: slot 99999 is out of range",
        "@17004 master | @17004 lord | line 1: unknown node flag lord",
        "myself,master | master | no line has the myself flag",
        "lastVoteEpoch 5 | lastVoteEpoch | line 4: a value is missing",
        "07c37d | 07C37D | line 1: 07C37Dfeb235213a872192d90877d0cd55635b91 is not a valid node ID"
      })
  void shouldReportTheLineAndCauseOfAParseError(String good, String bad, String message) {
    assertThatExceptionOfType(NodesFileException.class)
        .isThrownBy(() -> read(FILE.replaceFirst(good, bad)))
        .withMessage(message);
  }

  @Test
  void shouldMergeAdjacentSlotsIntoRanges() {
    ClusterView known = new ClusterView(new StubWorld(), new QuietHost());
    Node node = new Node(MASTER, java.util.Set.of(NodeFlag.MASTER, NodeFlag.MYSELF), 0);
    known.nodes.self(node);
    known.nodes.add(node);
    IntStream.of(0, 1, 2, 7, 16382, 16383).forEach(slot -> known.slots.assign(slot, node));
    assertThat(new NodesText(known, false).line(node, ":0"))
        .endsWith(" connected 0-2 7 16382-16383");
  }

  @Test
  void shouldPreserveRedis72ShardIdsAndTlsPorts() throws NodesFileException {
    String later =
        FILE.replace("@17004 ", "@17004,,tls-port=8004,shard-id=" + "5".repeat(40) + " ");
    ClusterView known = read(new NodesText(read(later), false).file());
    assertThat(Objects.requireNonNull(known.nodes.find(OTHER)).shardId()).isEqualTo("5".repeat(40));
    Address address = Objects.requireNonNull(known.nodes.find(MASTER)).address();
    assertThat(address.portFor(false, false)).isEqualTo(7004);
    assertThat(address.portFor(true, false)).isEqualTo(8004);
  }
}
