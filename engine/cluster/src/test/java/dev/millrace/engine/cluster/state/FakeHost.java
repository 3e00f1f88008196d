package dev.millrace.engine.cluster.state;

import dev.millrace.engine.cluster.wire.Address;
import dev.millrace.engine.promotion.PromotionRule;
import dev.millrace.engine.promotion.ReplicaFacts;
import dev.millrace.engine.promotion.ReplicaFacts.Content;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/** A fake server that records calls. The test sets its keys and replication state. */
final class FakeHost extends QuietHost {
  final BitSet slotsWithKeys = new BitSet();
  final BitSet dropped = new BitSet();
  long offset;
  long replicasOffset;
  long silenceMillis;
  long ageMillis = -1;
  int reconnects;
  @Nullable String obstacle;
  boolean holdsWrites;
  boolean hasVoters;
  boolean hasChangeStream;
  boolean stuck;
  boolean linkUp = true;
  final BitSet left = new BitSet();

  /** The IP address of this server's master; empty if this server is a master. */
  String masterIp = "";

  @Override
  public long offset() {
    return offset;
  }

  @Override
  public long replicasAt(long wanted) {
    return replicasOffset >= wanted ? 1 : 0;
  }

  @Override
  public ReplicaFacts facts() {
    return new ReplicaFacts(
        stuck ? Content.INCOMPLETE : Content.COMPLETE,
        ageMillis,
        silenceMillis,
        0,
        PromotionRule.NO_LIMIT,
        obstacle);
  }

  @Override
  public boolean isLinkUp() {
    return linkUp;
  }

  @Override
  public boolean isLedByVoters() {
    return hasVoters;
  }

  @Override
  public boolean isFollowing() {
    return !masterIp.isEmpty();
  }

  @Override
  public void follow(Address master) {
    masterIp = master.ip();
  }

  @Override
  public void reconnectIfStalled() {
    reconnects++;
  }

  @Override
  public void promote() {
    masterIp = "";
  }

  @Override
  public long keys() {
    return slotsWithKeys.cardinality();
  }

  @Override
  public long keys(int slot) {
    return slotsWithKeys.get(slot) ? 1 : 0;
  }

  @Override
  public void drop(int slot) {
    dropped.set(slot);
  }

  @Override
  public void holdWrites(boolean held) {
    holdsWrites = held;
  }

  @Override
  public void leftShard(int slot) {
    left.set(slot);
  }
}
