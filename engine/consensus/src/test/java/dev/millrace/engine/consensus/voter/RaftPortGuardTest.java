package dev.millrace.engine.consensus.voter;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.stream.Stream;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.junit.jupiter.api.Test;

class RaftPortGuardTest {
  private static final MethodDescriptor<?, ?> VOTE =
      RaftServerProtocolServiceGrpc.getRequestVoteMethod();
  private static final MethodDescriptor<?, ?> APPEND =
      RaftServerProtocolServiceGrpc.getAppendEntriesMethod();

  private static RaftPortGuard guard(boolean mayVote, String... passwords) {
    return new RaftPortGuard(
        Stream.of(passwords).map(each -> each.getBytes(StandardCharsets.UTF_8)).toList(),
        "a:1",
        _ -> mayVote);
  }

  private static Status.Code append(RaftPortGuard from, RaftPortGuard to) {
    return to.check(APPEND, from.signed(new Metadata())).getCode();
  }

  @Test
  void shouldServeOnlyCallsWithThePassword() {
    RaftPortGuard guarded = guard(true, "", "secret");
    assertThat(append(guard(true, "secret", ""), guarded)).isEqualTo(Status.Code.OK);
    assertThat(append(guard(true, "other"), guarded)).isEqualTo(Status.Code.UNAUTHENTICATED);
    assertThat(append(guard(true, ""), guarded)).isEqualTo(Status.Code.UNAUTHENTICATED);
    assertThat(append(guarded, guard(true, ""))).isEqualTo(Status.Code.OK);
  }

  @Test
  void shouldAcceptEntriesButGrantNoVoteWhileCatchingUp() {
    assertThat(guard(false).check(APPEND, new Metadata()).isOk()).isTrue();
    assertThat(guard(false).check(VOTE, new Metadata()).isOk()).isFalse();
    assertThat(guard(true).check(VOTE, new Metadata()).isOk()).isTrue();
  }
}
