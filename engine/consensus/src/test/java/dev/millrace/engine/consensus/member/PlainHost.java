package dev.millrace.engine.consensus.member;

import dev.millrace.engine.config.ConsensusSettings.DismissSlow;
import java.util.concurrent.TimeUnit;

/** A {@link Host} with defaults for tests: no cluster mode and no client connections. */
interface PlainHost extends Host {
  @Override
  default boolean isInShard(Follower follower) {
    return true;
  }

  @Override
  default boolean isInCluster() {
    return false;
  }

  @Override
  default String takeSlotsRead() {
    return "";
  }

  @Override
  default boolean ownsSlots(String slots) {
    return true;
  }

  @Override
  default void disconnectClients() {}

  @Override
  default long wallMillis() {
    return TimeUnit.NANOSECONDS.toMillis(nanos());
  }

  @Override
  default DismissSlow dismissSlow() {
    return DismissSlow.DEGRADED;
  }
}
