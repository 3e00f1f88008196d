package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.cluster.wire.Body;
import dev.millrace.engine.promotion.PromotionRule;
import dev.millrace.engine.promotion.ReplicaFacts;
import dev.millrace.engine.promotion.ReplicaFacts.Content;

/** A stub server with no keys, clients or subscribers. */
class QuietHost implements Host {
  private boolean following;

  @Override
  public long offset() {
    return 0;
  }

  @Override
  public long replicasAt(long offset) {
    return 0;
  }

  @Override
  public ReplicaFacts facts() {
    return new ReplicaFacts(
        Content.COMPLETE, ReplicaFacts.UNKNOWN, 0, 0, PromotionRule.NO_LIMIT, null);
  }

  @Override
  public boolean isHidden() {
    return false;
  }

  @Override
  public boolean isLinkUp() {
    return true;
  }

  @Override
  public boolean isLedByVoters() {
    return false;
  }

  @Override
  public boolean isFollowing() {
    return following;
  }

  @Override
  public void follow(Address master) {
    following = true;
  }

  @Override
  public void reconnectIfStalled() {}

  @Override
  public void forgot(Address node) {}

  @Override
  public void promote() {
    following = false;
  }

  @Override
  public long keys() {
    return 0;
  }

  @Override
  public long keys(int slot) {
    return 0;
  }

  @Override
  public void drop(int slot) {}

  @Override
  public void deleteCopies(int slot) {}

  @Override
  public void flush() {}

  @Override
  public void holdWrites(boolean held) {}

  @Override
  public void leftShard(int slot) {}

  @Override
  public void deliver(Body.Message message, boolean toShard) {}
}
