package dev.millrace.engine.consensus.voter;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.InetAddress;
import java.net.InetSocketAddress;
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

  private static final InetSocketAddress HERE =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);

  private boolean isProtected = true;

  private RaftPortGuard guard(boolean mayVote, String... passwords) {
    return new RaftPortGuard(
        Stream.of(passwords).map(each -> each.getBytes(StandardCharsets.UTF_8)).toList(),
        () -> isProtected,
        "a:1",
        _ -> mayVote);
  }

  private static Status.Code append(RaftPortGuard from, RaftPortGuard to) {
    return to.check(APPEND, from.withCredentials(new Metadata()), HERE).getCode();
  }

  @Test
  void shouldRejectRaftCallsWithAWrongOrMissingPassword() {
    RaftPortGuard guarded = guard(true, "", "secret");
    assertThat(append(guard(true, "secret", ""), guarded)).isEqualTo(Status.Code.OK);
    assertThat(append(guard(true, "other"), guarded)).isEqualTo(Status.Code.UNAUTHENTICATED);
    assertThat(append(guard(true, ""), guarded)).isEqualTo(Status.Code.UNAUTHENTICATED);
    assertThat(append(guarded, guard(true, ""))).isEqualTo(Status.Code.OK);
  }

  @Test
  void protectedModeShouldAdmitOtherMachinesOnlyWithAPassword() {
    InetSocketAddress elsewhere = new InetSocketAddress(InetAddress.ofLiteral("192.0.2.1"), 1);
    RaftPortGuard guarded = guard(true, "secret");
    Metadata headers = guarded.withCredentials(new Metadata());
    assertThat(guarded.check(APPEND, headers, elsewhere).isOk()).isTrue();
    assertThat(guard(true).check(APPEND, headers, elsewhere).getDescription())
        .contains("protected mode");

    isProtected = false;
    assertThat(guard(true).check(APPEND, headers, elsewhere).isOk()).isTrue();
  }

  @Test
  void shouldRejectACallerThatDoesNotNameItself() {
    assertThat(guard(true, "secret").check(APPEND, new Metadata(), HERE).getDescription())
        .contains("upgrade an older release");
  }

  @Test
  void shouldAcceptEntriesButGrantNoVoteWhileCatchingUp() {
    Metadata headers = guard(true).withCredentials(new Metadata());
    assertThat(guard(false).check(APPEND, headers, HERE).isOk()).isTrue();
    assertThat(guard(false).check(VOTE, headers, HERE).isOk()).isFalse();
    assertThat(guard(true).check(VOTE, headers, HERE).isOk()).isTrue();
  }
}
