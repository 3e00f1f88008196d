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
final class Misunderstandings {
  private Misunderstandings() {}

  static List<Packet> of(Packet said, SimulatedNode hearer) {
    Header header = said.header();
    if (!header.flags().contains(NodeFlag.MASTER)) {
      return List.of(said);
    }
    return switch (hearer.network.planted) {
      case GENEROUS_WIRE ->
          said.type() == PacketType.PONG
              ? List.of(said, new Packet(PacketType.VOTE, header, new Body.Nothing()))
              : List.of(said);
      case EPOCH_BLINDNESS ->
          header.configEpoch() == hearer.self().configEpoch()
              ? List.of(claimingBy(said, header.configEpoch() - 1))
              : List.of(said);
      case CREDULITY ->
          isOutdated(header, hearer.cluster())
              ? List.of(claimingBy(said, hearer.cluster().currentEpoch() + 1))
              : List.of(said);
      default -> List.of(said);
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

  private static Packet claimingBy(Packet said, long epoch) {
    Header header = said.header();
    return new Packet(
        said.type(),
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
        said.body());
  }
}
