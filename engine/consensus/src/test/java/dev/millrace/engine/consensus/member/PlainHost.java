package dev.millrace.engine.consensus.member;

/** A host outside a cluster, whose clients have no connections. */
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
}
