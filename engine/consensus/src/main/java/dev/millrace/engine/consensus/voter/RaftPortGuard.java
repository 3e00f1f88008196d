package dev.millrace.engine.consensus.voter;

import dev.millrace.engine.config.Release;
import dev.millrace.engine.config.ReplicaOf;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Checks every incoming and outgoing Raft call. Each call must carry a digest of the password.
 * Without one, {@code protected-mode} admits only this machine. Vote requests are blocked unless
 * {@link CatchUp} allows them.
 *
 * <p>Threads: gRPC's.
 */
final class RaftPortGuard implements ServerInterceptor, ClientInterceptor {
  private static final Metadata.Key<byte[]> PASSWORD =
      Metadata.Key.of("millrace-password-bin", Metadata.BINARY_BYTE_MARSHALLER);
  private static final Metadata.Key<String> SENDER =
      Metadata.Key.of("millrace-voter", Metadata.ASCII_STRING_MARSHALLER);
  static final String REQUEST_VOTE = "requestVote";
  private static final Status WRONG_PASSWORD =
      Status.UNAUTHENTICATED.withDescription(
          "wrong or missing password: give all voters the same requirepass and masterauth");
  private static final Status PROTECTED =
      Status.UNAUTHENTICATED.withDescription(
          "this voter is in protected mode: give all voters the same requirepass and masterauth,"
              + " or set protected-mode no");
  private static final Status ANONYMOUS =
      Status.UNAUTHENTICATED.withDescription(
          "the caller does not name itself: " + Release.UPGRADE_ADVICE);
  private static final Status CATCHING_UP =
      Status.FAILED_PRECONDITION.withDescription("this voter is catching up and cannot vote yet");

  private final List<byte[]> digests;
  private final BooleanSupplier isProtected;
  private final String self;
  private final Predicate<String> mayVoteFor;

  /**
   * Outgoing calls use the first non-empty password; incoming calls may use any of the passwords.
   */
  RaftPortGuard(
      List<byte[]> passwords,
      BooleanSupplier isProtected,
      String self,
      Predicate<String> mayVoteFor) {
    this.isProtected = isProtected;
    this.digests =
        passwords.stream().filter(each -> each.length > 0).map(RaftPortGuard::digest).toList();
    this.self = self;
    this.mayVoteFor = mayVoteFor;
  }

  private static byte[] digest(byte[] password) {
    try {
      MessageDigest sha = MessageDigest.getInstance("SHA-256");
      sha.update("millrace raft port ".getBytes(StandardCharsets.US_ASCII));
      return sha.digest(password);
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JDK has SHA-256", e);
    }
  }

  boolean requiresPassword() {
    return !digests.isEmpty();
  }

  /** The calling voter; null if the caller does not identify itself. */
  static @Nullable ReplicaOf senderOf(Metadata headers) {
    return ReplicaOf.parse(Objects.requireNonNullElse(headers.get(SENDER), ""));
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    Status status =
        check(
            call.getMethodDescriptor(),
            headers,
            call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR));
    if (status.isOk()) {
      return next.startCall(call, headers);
    }
    call.close(status, new Metadata());
    return new ServerCall.Listener<>() {};
  }

  /** Returns OK if an incoming call may be served, or else the status with which to reject it. */
  Status check(MethodDescriptor<?, ?> method, Metadata headers, @Nullable SocketAddress from) {
    if (!headers.containsKey(SENDER)) {
      return ANONYMOUS;
    }
    if (requiresPassword() && !isAuthenticated(headers)) {
      return WRONG_PASSWORD;
    }
    boolean isLocal =
        from instanceof InetSocketAddress remote && remote.getAddress().isLoopbackAddress();
    if (!requiresPassword() && !isLocal && isProtected.getAsBoolean()) {
      return PROTECTED;
    }
    return isBarredVote(method, Objects.requireNonNullElse(headers.get(SENDER), ""))
        ? CATCHING_UP
        : Status.OK;
  }

  private boolean isAuthenticated(Metadata headers) {
    byte[] sent = headers.get(PASSWORD);
    return digests.stream().anyMatch(digest -> MessageDigest.isEqual(digest, sent));
  }

  private boolean isBarredVote(MethodDescriptor<?, ?> method, String candidate) {
    return REQUEST_VOTE.equals(method.getBareMethodName()) && !mayVoteFor.test(candidate);
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    if (isBarredVote(method, self)) {
      throw CATCHING_UP.asRuntimeException();
    }
    return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
      @Override
      public void start(Listener<R> listener, Metadata headers) {
        super.start(listener, withCredentials(headers));
      }
    };
  }

  /** Adds the sender and the password to the headers of an outgoing call. */
  Metadata withCredentials(Metadata headers) {
    headers.put(SENDER, self);
    if (requiresPassword()) {
      headers.put(PASSWORD, digests.getFirst());
    }
    return headers;
  }
}
