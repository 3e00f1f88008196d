package dev.millrace.engine.consensus.voter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class VoteSyncTest {
  @Test
  void aVoteShouldBeRequestedAndGrantedOnlyAfterAnFsync(@TempDir Path good) throws IOException {
    Path missing = good.resolve("missing");

    assertThat(requestVote(good, good).getTerm()).isEqualTo(7);
    assertThatThrownBy(() -> requestVote(missing, good)).hasMessageContaining("cannot fsync");
    assertThatThrownBy(() -> requestVote(good, missing)).isInstanceOf(StatusRuntimeException.class);
  }

  private static RequestVoteReplyProto requestVote(Path candidate, Path voter) throws IOException {
    Server server =
        NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
            .addService(new Granting())
            .intercept(new VoteSync(voter))
            .build()
            .start();
    ManagedChannel channel =
        NettyChannelBuilder.forAddress(server.getListenSockets().getFirst())
            .usePlaintext()
            .intercept(new VoteSync(candidate))
            .build();
    try {
      return RaftServerProtocolServiceGrpc.newBlockingStub(channel)
          .requestVote(RequestVoteRequestProto.getDefaultInstance());
    } finally {
      channel.shutdownNow();
      server.shutdownNow();
    }
  }

  private static final class Granting
      extends RaftServerProtocolServiceGrpc.RaftServerProtocolServiceImplBase {
    @Override
    public void requestVote(
        RequestVoteRequestProto request, StreamObserver<RequestVoteReplyProto> reply) {
      reply.onNext(RequestVoteReplyProto.newBuilder().setTerm(7).build());
      reply.onCompleted();
    }
  }
}
