package dev.millrace.engine.recovery.stream;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.following.FollowerParts;
import dev.millrace.engine.following.stream.StreamPipe;
import dev.millrace.engine.pipeline.StreamLookAhead;
import dev.millrace.engine.protocol.Request;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class StreamApplierTest {
  @Test
  void l6_aTurnThatIsOverWhileATransactionIsQueuedShouldEndAfterItsExec()
      throws IOException, InterruptedException {
    int commands = 2 * StreamLookAhead.GROUP;
    byte[] sent =
        FollowerParts.bytes(("MULTI;" + "NOTE in;".repeat(commands) + "EXEC;NOTE out").split(";"));
    try (FollowerParts parts = new FollowerParts();
        StreamPipe pipe = parts.pipes.fromMaster(false, () -> {})) {
      pipe.write(sent, sent.length);
      StreamBatch batch = Objects.requireNonNull(pipe.peek());
      Client client = parts.dataset.newInternalClient(2);
      long turnNanos = 1;

      new StreamApplier(
              parts.dispatcher,
              client,
              parts.dataset.keyspace,
              () -> parts.nowMillis,
              parts.applier)
          .apply(batch, batch.end(), turnNanos);

      assertThat(parts.applied).hasSize(commands).containsOnly("in");
      assertThat(parts.stream.offset())
          .isEqualTo(sent.length - FollowerParts.bytes("NOTE out").length);
      client.transaction().close();
      pipe.discard();
    }
  }

  /** A replay adds up their lengths to find the time of each write. */
  @Test
  void theSourceShouldSeeEachCommandOfATransaction() throws IOException, InterruptedException {
    byte[] sent = FollowerParts.bytes("MULTI", "WRITE a", "WRITE longer", "EXEC");
    List<String> lastWords = new ArrayList<>();
    StreamApplier.Source source =
        new StreamApplier.Source() {
          @Override
          public boolean admit(Request request) {
            return lastWords.add(request.text(request.argc() - 1));
          }

          @Override
          public void unsupported(String description, boolean isPartlyApplied) {
            throw new AssertionError(description);
          }

          @Override
          public void failed(Request request, long errors, @Nullable String lostWrite) {
            throw new AssertionError(request.text(0));
          }
        };
    try (FollowerParts parts = new FollowerParts();
        StreamPipe pipe = parts.pipes.fromMaster(false, () -> {})) {
      pipe.write(sent, sent.length);
      StreamBatch batch = Objects.requireNonNull(pipe.peek());
      Client client = parts.dataset.newInternalClient(2);

      new StreamApplier(parts.dispatcher, client, parts.dataset.keyspace, () -> 0, source)
          .apply(batch, batch.end(), StreamApplier.UNLIMITED);

      assertThat(lastWords).containsExactly("MULTI", "a", "longer", "EXEC");
      client.transaction().close();
      pipe.discard();
    }
  }
}
