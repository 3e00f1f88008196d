package dev.millrace.engine.consensus.voter;

import dev.millrace.engine.config.ReplicaOf;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.jspecify.annotations.Nullable;

/** Translates between voter addresses and Ratis's peers. The IDs are stored in the Raft log. */
final class RaftPeers {
  /** The one Raft group that all voters form. */
  static final RaftGroupId GROUP =
      RaftGroupId.valueOf(
          UUID.nameUUIDFromBytes("millrace voters".getBytes(StandardCharsets.US_ASCII)));

  private static final int PORT_DISTANCE = 10_000;
  static final int PORT_MAX = 65535;

  private RaftPeers() {}

  /** The address without colons, which JMX names cannot contain. */
  static RaftPeerId idOf(ReplicaOf voter) {
    return RaftPeerId.valueOf(voter.text().replace(':', '~'));
  }

  static @Nullable ReplicaOf voterOf(@Nullable RaftPeerId id) {
    return id == null ? null : ReplicaOf.parse(id.toString().replace('~', ':'));
  }

  /** {@code port + 10000}, or {@code port - 10000} if that is not a valid port. */
  static int raftPort(ReplicaOf voter) {
    int above = voter.port() + PORT_DISTANCE;
    return above <= PORT_MAX ? above : voter.port() - PORT_DISTANCE;
  }

  static RaftPeer peerOf(ReplicaOf voter) {
    String address = new ReplicaOf(voter.host(), raftPort(voter)).text();
    return RaftPeer.newBuilder().setId(idOf(voter)).setAddress(address).build();
  }

  static List<RaftPeer> peersOf(List<ReplicaOf> voters) {
    return voters.stream().map(RaftPeers::peerOf).toList();
  }

  static RaftGroup groupOf(List<ReplicaOf> voters) {
    return RaftGroup.valueOf(GROUP, peersOf(voters));
  }

  static List<ReplicaOf> votersOf(Collection<RaftPeer> peers) {
    return peers.stream().map(peer -> voterOf(peer.getId())).filter(Objects::nonNull).toList();
  }
}
