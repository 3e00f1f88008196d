package dev.millrace.engine.consensus.voter;

import dev.millrace.aof.files.FileSegmentStore;
import java.io.IOException;
import java.nio.file.Path;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.ClientInterceptor;
import org.apache.ratis.thirdparty.io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerCallHandler;
import org.apache.ratis.thirdparty.io.grpc.ServerInterceptor;
import org.apache.ratis.thirdparty.io.grpc.Status;

/**
 * Makes a Raft vote durable before another voter learns of it. Ratis records a vote by renaming a
 * file, but does not fsync the directory, so a voter could vote twice in a term after a power
 * failure.
 *
 * <p>Threads: gRPC's and Ratis's.
 *
 * @param directory holds Ratis's file {@code raft-meta}
 */
record VoteSync(Path directory) implements ServerInterceptor, ClientInterceptor {
  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    return next.startCall(
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendMessage(R reply) {
            syncBefore(call.getMethodDescriptor());
            super.sendMessage(reply);
          }
        },
        headers);
  }

  /** A candidate has voted for itself. */
  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    syncBefore(method);
    return next.newCall(method, options);
  }

  private void syncBefore(MethodDescriptor<?, ?> method) {
    if (RaftPortGuard.REQUEST_VOTE.equals(method.getBareMethodName())) {
      try {
        FileSegmentStore.syncDirectory(directory);
      } catch (IOException e) {
        throw Status.INTERNAL.withDescription("cannot fsync the vote: " + e).asRuntimeException();
      }
    }
  }
}
