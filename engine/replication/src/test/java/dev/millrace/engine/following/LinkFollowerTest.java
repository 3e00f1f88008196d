package dev.millrace.engine.following;

import static org.assertj.core.api.Assertions.assertThat;

import dev.millrace.engine.following.link.MasterLink;
import dev.millrace.engine.pipeline.ExecutorCalls;
import org.junit.jupiter.api.Test;

class LinkFollowerTest {
  @Test
  @SuppressWarnings("NullAway") // position() does not use the null arguments
  void aCallbackFromAClosedMasterLinkShouldNotStartDelayedReplication() throws Exception {
    try (FollowerParts parts = new FollowerParts()) {
      parts.config.replication.replApplyDelay.value(3600);
      StreamOwnership stream =
          new StreamOwnership(
              parts.config.replication,
              parts.storage,
              parts.replication,
              parts.condition,
              parts.dataset,
              parts.clients);
      LinkFollower follower =
          new LinkFollower(
              stream,
              parts.link,
              parts.queue,
              parts.position,
              null,
              null,
              null,
              null,
              null,
              new ExecutorCalls(Runnable::run));
      MasterLink link = FollowerParts.newLink();

      follower.position(link);
      assertThat(parts.delay.isOn()).as("after the link was closed").isFalse();

      parts.link.set(link);
      follower.position(link);
      assertThat(parts.delay.isOn()).isTrue();
    }
  }
}
