package dev.millrace.engine.replication;

import dev.millrace.aof.BaseInfo;
import dev.millrace.aof.resync.BasePart;
import dev.millrace.aof.retention.BaseClaim;
import dev.millrace.aof.retention.Claim;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;

/**
 * The bases that were announced to replicas and are not loaded yet. Each is claimed while its
 * replica is connected, and for {@code aof-retention-grace} after the link has ended.
 *
 * <p>Owned by: executor thread.
 */
final class UnloadedBases {
  /** L7: beyond this many, the oldest grace ends. */
  private static final int GRACES_MAX = 64;

  private record BaseGrace(BaseClaim claim, long sinceMillis) {}

  private final Replicas replicas;
  private final LongSupplier streamEnd;
  private final Map<Replica, Long> offsetsBeingSent = new LinkedHashMap<>();
  private final List<BaseGrace> graces = new ArrayList<>();

  UnloadedBases(Replicas replicas, LongSupplier streamEnd) {
    this.replicas = replicas;
    this.streamEnd = streamEnd;
  }

  /** Servers whose hashes collide share a claim, which at worst costs one of them a new base. */
  private static int holder(Replica replica) {
    return replica.announced().text().hashCode();
  }

  /** Gives a grace to the claims that the last process left. */
  void restore(List<BaseClaim> left, long nowMillis) {
    left.forEach(claim -> grant(claim.holder(), claim.offset(), nowMillis));
  }

  /** No replica could return while the dataset was loading, so the graces count from now. */
  void restartGraces(long nowMillis) {
    graces.replaceAll(grace -> new BaseGrace(grace.claim(), nowMillis));
  }

  /** The replica is sent the base at this offset, in place of any that it was sent before. */
  void announced(Replica replica, long offset) {
    BasePart held = replica.heldPart();
    endGrace(replica, held == null ? offset : held.base().offset());
    offsetsBeingSent.put(replica, offset);
  }

  /** The replica has a dataset that stands at this offset or later. */
  void loaded(Replica replica, long offset) {
    offsetsBeingSent.remove(replica);
    endGrace(replica, offset);
  }

  /** Backups announce no port, so those of one host differ only by their offsets. */
  private void endGrace(Replica replica, long offset) {
    int holder = holder(replica);
    graces.removeIf(grace ->
        grace.claim().holder() == holder
            && (replica.isServer() || grace.claim().offset() == offset));
  }

  private void grant(int holder, long offset, long nowMillis) {
    if (graces.size() == GRACES_MAX) {
      graces.removeFirst();
    }
    Claim stream = new Claim(offset, streamEnd.getAsLong());
    graces.add(new BaseGrace(new BaseClaim(holder, stream), nowMillis));
  }

  /** Begins and ends graces as due, and returns what is to be claimed of the bases that exist. */
  List<BaseClaim> update(List<BaseInfo> bases, long nowMillis, long graceMillis) {
    List<BaseClaim> claims = new ArrayList<>();
    for (Replica replica : List.copyOf(offsetsBeingSent.keySet())) {
      long offset = Objects.requireNonNull(offsetsBeingSent.get(replica));
      if (replicas.attached().contains(replica) || replicas.channels().contains(replica)) {
        claims.add(new BaseClaim(holder(replica), Claim.connectedAt(offset)));
        continue;
      }
      offsetsBeingSent.remove(replica);
      boolean hasReturned = replica.isServer() && replicas.at(replica.announced()) != null;
      if (!hasReturned) {
        grant(holder(replica), offset, nowMillis);
      }
    }
    // By the absolute value, because the clock may have been set back.
    graces.removeIf(grace -> Math.abs(nowMillis - grace.sinceMillis()) >= graceMillis);
    graces.forEach(grace -> claims.add(grace.claim()));
    claims.removeIf(claim -> bases.stream().noneMatch(base -> base.offset() == claim.offset()));
    return claims;
  }
}
