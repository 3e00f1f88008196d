package dev.millrace.engine.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.following.FollowerParts;
import dev.millrace.engine.following.stream.StreamPipe;
import dev.millrace.engine.pipeline.StreamLookAhead;
import java.io.IOException;
import java.util.Objects;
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
}
