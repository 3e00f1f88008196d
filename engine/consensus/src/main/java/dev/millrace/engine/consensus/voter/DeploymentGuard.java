package dev.millrace.engine.consensus.voter;

import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.consensus.voter.Deployment.Membership;
import java.net.UnknownHostException;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.jspecify.annotations.Nullable;

/**
 * Rejects Raft calls that come from another {@link Deployment} or reach the wrong voter. Ratis
 * detects neither case.
 *
 * <p>The Raft group ID does not help, because it is the same in all deployments. It cannot be
 * changed, because existing voter directories depend on it.
 *
 * <p>Threads: gRPC's.
 */
final class DeploymentGuard implements ServerInterceptor, ClientInterceptor {
  /** The status of a call that has reached the wrong voter. */
  static final Status WRONG_VOTER = Status.PERMISSION_DENIED;

  private static final Metadata.Key<String> ID =
      Metadata.Key.of("millrace-deployment", Metadata.ASCII_STRING_MARSHALLER);
  private static final String GROUP_INFO = "groupInfo";

  /**
   * Read-only calls that unverified callers may make, because voters use them to verify each other.
   */
  private static final Set<String> QUERIES = Set.of(GROUP_INFO, "groupList");

  /**
   * The gRPC method that creates the Raft group on a newly added voter. That voter may not know the
   * caller yet. So a voter without a deployment ID accepts this method even from unverified
   * callers.
   */
  private static final String GROUP_MANAGEMENT = "groupManagement";

  private final ReplicaOf self;
  private final Deployment deployment;
  private final PeerFaults faults;
  private final AtomicBoolean hasUnverifiedCaller = new AtomicBoolean(true);

  DeploymentGuard(ReplicaOf self, Deployment deployment, PeerFaults faults) {
    this.self = self;
    this.deployment = deployment;
    this.faults = faults;
  }

  /**
   * Returns whether the other voters should be asked for their deployment IDs, and resets that
   * flag. The flag is set at startup and by each unverified caller.
   */
  boolean takeVerificationRequest() {
    return hasUnverifiedCaller.getAndSet(false);
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    ServerCall<Q, R> tagged =
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendHeaders(Metadata reply) {
            super.sendHeaders(withDeploymentId(reply));
          }
        };
    return new SimpleForwardingServerCallListener<>(next.startCall(tagged, headers)) {
      // The result of checking this call. It is null until the first message arrives, because only
      // a message says which voter the call is meant for.
      private @Nullable Status verdict;

      @Override
      public void onMessage(Q message) {
        if (verdict == null) {
          verdict = check(call.getMethodDescriptor(), headers, RaftPeers.addresseeOf(message));
          if (!verdict.isOk()) {
            call.close(verdict, new Metadata());
          }
        }
        if (verdict.isOk()) {
          super.onMessage(message);
        }
      }

      @Override
      public void onHalfClose() {
        if (verdict == null || verdict.isOk()) {
          super.onHalfClose();
        }
      }
    };
  }

  /** Returns OK if an incoming call may be served, or else the status with which to reject it. */
  Status check(MethodDescriptor<?, ?> method, Metadata headers, @Nullable ReplicaOf addressee) {
    ReplicaOf caller = RaftPortGuard.senderOf(headers);
    if (addressee != null && !addressee.equals(self)) {
      faults.refused(caller, "they are meant for " + addressee.text());
      return WRONG_VOTER.withDescription("that address leads to another voter, " + self.text());
    }
    String id = Objects.requireNonNullElse(headers.get(ID), Deployment.NO_ID);
    Membership membership = deployment.of(caller, id);
    if (membership == Membership.FOREIGN) {
      faults.refused(caller, "it belongs to another deployment");
      return WRONG_VOTER.withDescription(
          "the voter at that address has Raft state of its own, from another deployment");
    }
    String name = Objects.requireNonNullElse(method.getBareMethodName(), "");
    if (membership == Membership.OURS
        || QUERIES.contains(name)
        || (name.equals(GROUP_MANAGEMENT) && deployment.id().equals(Deployment.NO_ID))) {
      return Status.OK;
    }
    hasUnverifiedCaller.set(true);
    return Status.ABORTED.withDescription(
        "the voter at that address has not verified yet that the caller is of its deployment");
  }

  /** Adds this voter's deployment ID to the headers of a call or a reply. */
  Metadata withDeploymentId(Metadata headers) {
    headers.put(ID, deployment.id());
    return headers;
  }

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    return new OutgoingCall<>(
        next.newCall(method, options), GROUP_INFO.equals(method.getBareMethodName()));
  }

  /** Sends the deployment ID, and notes what the reply says about the voter that was called. */
  private final class OutgoingCall<Q, R> extends SimpleForwardingClientCall<Q, R> {
    private final boolean isProbe;
    private volatile @Nullable ReplicaOf addressee;

    OutgoingCall(ClientCall<Q, R> call, boolean isProbe) {
      super(call);
      this.isProbe = isProbe;
    }

    @Override
    public void start(Listener<R> listener, Metadata headers) {
      super.start(new Replies(listener), withDeploymentId(headers));
    }

    @Override
    public void sendMessage(Q message) {
      if (addressee == null) {
        addressee = RaftPeers.addresseeOf(message);
      }
      super.sendMessage(message);
    }

    private final class Replies extends SimpleForwardingClientCallListener<R> {
      private String id = Deployment.NO_ID;

      Replies(Listener<R> listener) {
        super(listener);
      }

      @Override
      public void onHeaders(Metadata headers) {
        id = Objects.requireNonNullElse(headers.get(ID), Deployment.NO_ID);
        super.onHeaders(headers);
      }

      @Override
      public void onMessage(R reply) {
        ReplicaOf to = addressee;
        if (isProbe && to != null) {
          deployment.replied(to, id);
          faults.replied(to);
        }
        super.onMessage(reply);
      }

      @Override
      public void onClose(Status status, Metadata trailers) {
        ReplicaOf to = addressee;
        if (to != null) {
          record(to, status);
        }
        super.onClose(status, trailers);
      }
    }
  }

  private void record(ReplicaOf voter, Status status) {
    if (status.getCode() == WRONG_VOTER.getCode()) {
      faults.misdirected(voter, String.valueOf(status.getDescription()));
    } else if (status.getCode() == Status.Code.ABORTED) {
      faults.unverified(voter);
    } else if (status.getCause() != null && isUnresolved(status.getCause())) {
      faults.unresolved(voter);
    }
  }

  private static boolean isUnresolved(Throwable failure) {
    return failure instanceof UnknownHostException
        || (failure.getCause() != null && isUnresolved(failure.getCause()));
  }
}
