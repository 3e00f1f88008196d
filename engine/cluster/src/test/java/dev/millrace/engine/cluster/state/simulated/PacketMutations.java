package dev.millrace.engine.cluster.state.simulated;

import dev.millrace.engine.cluster.state.Cluster;
import dev.millrace.engine.cluster.state.Node;
import dev.millrace.engine.cluster.wire.Body;
import dev.millrace.engine.cluster.wire.Header;
import dev.millrace.engine.cluster.wire.NodeFlag;
import dev.millrace.engine.cluster.wire.Packet;
import dev.millrace.engine.cluster.wire.PacketType;
import java.util.List;

/**
 * Simulates an injected bug ({@link Mistake}) by altering the packets that a node receives. If no
 * bug is injected, the packets pass unchanged.
 */
final class PacketMutations {
  private PacketMutations() {}

  static List<Packet> of(Packet packet, SimulatedNode receiver) {
    Header header = packet.header();
    if (!header.flags().contains(NodeFlag.MASTER)) {
      return List.of(packet);
    }
    return switch (receiver.network.injectedBug) {
      case GENEROUS_WIRE ->
          packet.type() == PacketType.PONG
              ? List.of(packet, new Packet(PacketType.VOTE, header, new Body.Nothing()))
              : List.of(packet);
      case EPOCH_BLINDNESS ->
          header.configEpoch() == receiver.self().configEpoch()
              ? List.of(withConfigEpoch(packet, header.configEpoch() - 1))
              : List.of(packet);
      case CREDULITY ->
          isOutdated(header, receiver.cluster())
              ? List.of(withConfigEpoch(packet, receiver.cluster().currentEpoch() + 1))
              : List.of(packet);
      default -> List.of(packet);
    };
  }

  /** Whether another node owns one of the claimed slots with a higher epoch. */
  private static boolean isOutdated(Header header, Cluster cluster) {
    return header.slots().stream()
        .mapToObj(cluster.slots()::owner)
        .anyMatch(owner -> isNewer(owner, header));
  }

  private static boolean isNewer(Node owner, Header header) {
    return owner != null
        && !owner.id().equals(header.sender())
        && owner.configEpoch() > header.configEpoch();
  }

  private static Packet withConfigEpoch(Packet packet, long epoch) {
    Header header = packet.header();
    return new Packet(
        packet.type(),
        new Header(
            header.sender(),
            header.master(),
            header.flags(),
            header.address(),
            header.currentEpoch(),
            epoch,
            header.offset(),
            header.slots(),
            header.ok(),
            header.paused(),
            header.forced()),
        packet.body());
  }
}
