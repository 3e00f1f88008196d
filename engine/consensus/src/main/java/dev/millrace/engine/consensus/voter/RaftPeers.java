package dev.millrace.engine.consensus.voter;

import dev.millrace.engine.config.ReplicaOf;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.Message;
import org.jspecify.annotations.Nullable;

/** Translates between voter addresses and Ratis's peers. The IDs are stored in the Raft log. */
final class RaftPeers {
  /**
   * The Raft group ID, which all deployments share. {@link Deployment} distinguishes between them.
   */
  static final RaftGroupId GROUP =
      RaftGroupId.valueOf(
          UUID.nameUUIDFromBytes("millrace voters".getBytes(StandardCharsets.US_ASCII)));

  private static final int PORT_OFFSET = 10_000;
  static final int PORT_MAX = 65535;

  private RaftPeers() {}

  /**
   * Derives a Raft peer ID from an address, replacing colons because JMX names cannot contain them.
   */
  static RaftPeerId idOf(ReplicaOf voter) {
    return RaftPeerId.valueOf(voter.text().replace(':', '~'));
  }

  static @Nullable ReplicaOf voterOf(@Nullable RaftPeerId id) {
    return id == null ? null : voterOf(id.toByteString());
  }

  /** The voter that a request on the Raft port is meant for; null if it names none. */
  static @Nullable ReplicaOf addresseeOf(Object request) {
    if (request instanceof Message message) {
      for (Object field : message.getAllFields().values()) {
        if (field instanceof RaftRpcRequestProto header) {
          return voterOf(header.getReplyId());
        }
      }
    }
    return null;
  }

  private static @Nullable ReplicaOf voterOf(ByteString id) {
    return ReplicaOf.parse(id.toStringUtf8().replace('~', ':'));
  }

  /**
   * Returns the Raft port: {@code port + 10000}, or {@code port - 10000} if the sum is too large.
   */
  static int raftPort(ReplicaOf voter) {
    int above = voter.port() + PORT_OFFSET;
    return above <= PORT_MAX ? above : voter.port() - PORT_OFFSET;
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
