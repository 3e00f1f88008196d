package dev.millrace.engine.cluster.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests the cluster bus codec. The packets under {@code /packets} were recorded between Redis
 * 7.0.15 nodes.
 */
class PacketCodecTest {
  private static final int ROUNDS = 2_000;

  private static Stream<String> recorded() {
    return Stream.of(
        "ping",
        "ping-of-a-paused-master",
        "pong-with-a-hostname",
        "meet",
        "fail",
        "publish",
        "publish-to-a-shard",
        "forced-vote-request",
        "vote",
        "update",
        "handover");
  }

  private static byte[] bytes(String name) throws IOException {
    try (InputStream in = PacketCodecTest.class.getResourceAsStream("/packets/" + name)) {
      return Objects.requireNonNull(in, name).readAllBytes();
    }
  }

  private static Packet packet(String name) throws IOException {
    return Objects.requireNonNull(PacketCodec.decode(bytes(name)), name);
  }

  @ParameterizedTest
  @MethodSource("recorded")
  void shouldRoundTripRecordedRedisPacketsExactly(String name) throws IOException {
    byte[] theirs = bytes(name);
    assertThat(PacketCodec.encode(packet(name))).isEqualTo(theirs);
    ByteBuffer head = ByteBuffer.wrap(theirs);
    assertThat(PacketCodec.length(head.getInt(), head.getInt())).isEqualTo(theirs.length);
  }

  @Test
  void shouldDecodeTheHeaderAndGossipOfAPing() throws IOException {
    Packet ping = packet("ping");
    assertThat(ping.type()).isEqualTo(PacketType.PING);
    Header header = ping.header();
    assertThat(NodeText.isId(header.sender())).isTrue();
    assertThat(header.address().busPort()).isEqualTo(header.address().port() + 10_000);
    assertThat(header.flags()).containsAnyOf(NodeFlag.MASTER, NodeFlag.REPLICA);
    assertThat(header.paused()).isFalse();
    assertThat(ping.body())
        .isInstanceOfSatisfying(
            Body.Nodes.class,
            nodes ->
                assertThat(nodes.gossip())
                    .isNotEmpty()
                    .allSatisfy(one -> assertThat(one.address().ip()).isEqualTo("127.0.0.1")));
  }

  @Test
  void shouldDecodeMessageFlagsAndTheHostName() throws IOException {
    assertThat(packet("ping-of-a-paused-master").header().paused()).isTrue();
    assertThat(packet("forced-vote-request").header().forced()).isTrue();
    assertThat(packet("pong-with-a-hostname").body())
        .isInstanceOfSatisfying(
            Body.Nodes.class,
            nodes ->
                assertThat(nodes.extensions().profile().hostname()).isEqualTo("node2.example.com"));
  }

  @Test
  void shouldDecodePublishAndUpdatePackets() throws IOException {
    assertThat(packet("publish").body())
        .isInstanceOfSatisfying(
            Body.Message.class,
            message -> {
              assertThat(message.channel()).asString().isEqualTo("news");
              assertThat(message.text()).asString().isEqualTo("hello there");
            });
    assertThat(packet("update").body())
        .isInstanceOfSatisfying(
            Body.Claim.class,
            claim -> {
              assertThat(claim.configEpoch()).isPositive();
              assertThat(claim.slots().cardinality()).isGreaterThan(5000);
            });
  }

  @Test
  void shouldIgnorePacketsWithAWrongLengthTypeOrVersion() throws IOException {
    byte[] longer = java.util.Arrays.copyOf(bytes("fail"), bytes("fail").length + 8);
    ByteBuffer.wrap(longer).putInt(4, longer.length);
    assertThat(PacketCodec.decode(longer)).isNull();
    byte[] unknown = bytes("vote");
    ByteBuffer.wrap(unknown).putShort(12, (short) 77);
    assertThat(PacketCodec.decode(unknown)).isNull();
    byte[] newer = bytes("vote");
    ByteBuffer.wrap(newer).putShort(8, (short) 2);
    assertThat(PacketCodec.decode(newer)).isNull();
    assertThat(PacketCodec.length(0x47455420, 3000)).isZero();
    assertThat(PacketCodec.length(ByteBuffer.wrap(bytes("vote")).getInt(), 100)).isZero();
  }

  @Test
  void shouldDropInvalidAddressesNodeIdsAndHostNames() {
    Header header =
        new Header(
            "a".repeat(40),
            "",
            NodeFlag.of(1),
            new Address("1.2.3.4\nx", 1, 0, 2),
            1,
            1,
            1,
            new BitSet(),
            true,
            false,
            false,
            false);
    Gossip bad = new Gossip("Not an ID", 0, 0, Address.UNKNOWN, NodeFlag.of(1));
    Packet packet =
        new Packet(PacketType.PING, header, new Body.Nodes(List.of(bad), "host name\n"));
    Packet read = Objects.requireNonNull(PacketCodec.decode(PacketCodec.encode(packet)));
    assertThat(read.header().address().ip()).isEmpty();
    assertThat(read.body())
        .isEqualTo(new Body.Nodes(List.of(), new Extensions(true, Profile.NONE, "", Map.of())));
  }

  /**
   * The decoder may accept or ignore a corrupt packet, but must not throw. If it accepts the
   * packet, re-encoding the result must not produce more bytes than the input had.
   */
  @ParameterizedTest
  @MethodSource("recorded")
  void shouldDecodeOrIgnoreCorruptPackets(String name) throws IOException {
    byte[] original = bytes(name);
    SplittableRandom random = new SplittableRandom(name.hashCode());
    int read = 0;
    for (int round = 0; round < ROUNDS; round++) {
      byte[] damaged = original.clone();
      for (int i = random.nextInt(1, 8); i > 0; i--) {
        // Aim half of the mutations at the first 16 bytes, which hold the length fields.
        int bound = random.nextBoolean() ? damaged.length : 16;
        damaged[random.nextInt(bound)] = (byte) random.nextInt();
      }
      ByteBuffer.wrap(damaged).putInt(4, damaged.length);
      Packet packet = PacketCodec.decode(damaged);
      if (packet != null) {
        read++;
        assertThat(PacketCodec.encode(packet)).hasSizeLessThanOrEqualTo(damaged.length);
      }
    }
    assertThat(read).as("packets that were read").isPositive();
  }

  @Test
  void shouldRoundTripBinaryPayloadsAndExtremeHeaderValues() {
    Body.Message message =
        new Body.Message("é".getBytes(StandardCharsets.UTF_8), new byte[] {0, -1, 10});
    Header header =
        new Header(
            "b".repeat(40),
            "",
            NodeFlag.of(2),
            new Address("::1", 65_535, 0, 40_000),
            -1,
            -2,
            Long.MAX_VALUE,
            new BitSet(),
            false,
            false,
            false,
            false);
    Packet packet = new Packet(PacketType.PUBLISH, header, message);
    Packet read = Objects.requireNonNull(PacketCodec.decode(PacketCodec.encode(packet)));
    assertThat(read.header()).isEqualTo(header);
    assertThat(read.body())
        .isInstanceOfSatisfying(
            Body.Message.class,
            same -> {
              assertThat(same.channel()).isEqualTo(message.channel());
              assertThat(same.text()).isEqualTo(message.text());
            });
  }

  @Test
  void aHiddenReplicaHasOffsetZeroForStockNodesAndItsTrueOffsetForOurs() {
    Header header =
        new Header(
            "b".repeat(40),
            "a".repeat(40),
            NodeFlag.of(2),
            new Address("::1", 1, 0, 2),
            1,
            1,
            4711,
            new BitSet(),
            true,
            false,
            false,
            true);
    byte[] bytes = PacketCodec.encode(new Packet(PacketType.VOTE, header, new Body.Nothing()));

    assertThat(ByteBuffer.wrap(bytes).getLong(32)).isZero();
    assertThat(Objects.requireNonNull(PacketCodec.decode(bytes)).header()).isEqualTo(header);
  }
}
