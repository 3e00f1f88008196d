package dev.millrace.engine.consensus.voter;

import dev.millrace.engine.config.ReplicaOf;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes voters that belong to another deployment, even if they use the same names, addresses
 * and password. Each deployment commits a random ID to its Raft log, and its voters send that ID
 * with every call.
 *
 * <p>A voter has no ID while its directory is new, or until the first ID is committed. Suppose
 * voter A calls voter B, and either has no ID. B then verifies A by calling the address that A
 * claims to have. The ID in the reply must match the ID in A's call.
 *
 * <p>Threads: any.
 */
final class Deployment {
  /** The value used while a voter has no deployment ID. */
  static final String NO_ID = "";

  /** Whether a caller belongs to this deployment. */
  enum Membership {
    OURS,
    FOREIGN,
    /**
     * The caller is not verified yet. This voter must first call it back and compare the deployment
     * ID in the reply.
     */
    UNVERIFIED
  }

  private final Supplier<String> ownId;
  private final Map<ReplicaOf, String> reportedIds = new ConcurrentHashMap<>();
  private volatile Set<ReplicaOf> listed;

  /** Starts with the voters listed in {@code consensus-voters}. */
  Deployment(Supplier<String> ownId, List<ReplicaOf> configured) {
    this.ownId = ownId;
    listed = Set.copyOf(configured);
  }

  String id() {
    return ownId.get();
  }

  /** Sets the known voters, collected from the configuration, the Raft log and other voters. */
  void setKnownVoters(Set<ReplicaOf> voters) {
    listed = Set.copyOf(voters);
  }

  /** Records the deployment ID in a voter's reply. */
  void replied(ReplicaOf voter, String id) {
    reportedIds.put(voter, id);
  }

  /** Classifies a caller; {@code caller} is null if its address is invalid. */
  Membership of(@Nullable ReplicaOf caller, String id) {
    String own = id();
    if (!own.equals(NO_ID) && !id.equals(NO_ID)) {
      return own.equals(id) ? Membership.OURS : Membership.FOREIGN;
    }
    String reported = caller == null ? null : reportedIds.get(caller);
    // If neither this voter nor the caller has a deployment ID, accept a known caller without
    // verifying it. Verification connects to the caller, so it fails if the caller's host name does
    // not resolve here. That could cost the quorum.
    boolean isOurs =
        reported == null
            ? own.equals(id) && caller != null && listed.contains(caller)
            : reported.equals(id);
    return isOurs ? Membership.OURS : Membership.UNVERIFIED;
  }

  /** Whether this voter or any of the given voters is known to have no deployment ID. */
  boolean isMissingAmong(List<ReplicaOf> others) {
    return id().equals(NO_ID) || others.stream().map(reportedIds::get).anyMatch(NO_ID::equals);
  }

  /**
   * Returns the deployment ID that the Raft leader should propose now, or null. Nothing is proposed
   * while a voter that may have an ID is unreachable.
   *
   * @param others fresh reports of all other voters
   * @param createdLog whether this leader has created the Raft log
   */
  @Nullable String idToPropose(List<VoterReport> others, boolean createdLog) {
    List<ReplicaOf> replying =
        others.stream().filter(VoterReport::isReachable).map(VoterReport::voter).toList();
    if ((replying.size() < others.size() && !createdLog) || !isMissingAmong(replying)) {

      return null;
    }
    if (!id().equals(NO_ID)) {
      return id();
    }
    // Generate an ID only if no other voter has one. Never copy another voter's ID, because the
    // voter at that address may belong to a different deployment.
    boolean isFirst = replying.stream().map(reportedIds::get).allMatch(NO_ID::equals);
    return isFirst ? UUID.randomUUID().toString() : null;
  }
}
