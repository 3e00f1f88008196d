package dev.millrace.engine.consensus;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The reply to {@code VOTER IDENTITY}. A node uses it to check that a voter belongs to the node's
 * own deployment.
 *
 * @param deployment the ID of the voter's deployment; empty while it has none
 * @param groupId the ID of the requested group; empty if the voter does not know that group
 * @param voters the addresses of all voters; empty if the replying voter has not been added yet
 */
public record VoterIdentity(String deployment, String groupId, Set<String> voters) {
  private static final String NONE = "-";

  public VoterIdentity {
    voters = Set.copyOf(voters);
  }

  /** Encodes this as one space-separated line. */
  public String line() {
    List<String> tokens = new ArrayList<>();
    tokens.add(deployment.isEmpty() ? NONE : deployment);
    tokens.add(groupId.isEmpty() ? NONE : groupId);
    tokens.addAll(voters.stream().sorted().toList());
    return String.join(" ", tokens);
  }

  /** Parses the output of {@link #line}; null if it is malformed. */
  static @Nullable VoterIdentity of(String line) {
    List<String> tokens = List.of(line.split(" ", -1));
    return tokens.size() < 2
        ? null
        : new VoterIdentity(
            tokens.get(0).equals(NONE) ? "" : tokens.get(0),
            tokens.get(1).equals(NONE) ? "" : tokens.get(1),
            Set.copyOf(tokens.subList(2, tokens.size())));
  }

  /** Whether both voters belong to the same deployment. Without IDs, compares their voter lists. */
  boolean isSameDeployment(VoterIdentity other) {
    return deployment.isEmpty() || other.deployment.isEmpty()
        ? voters.equals(other.voters)
        : deployment.equals(other.deployment);
  }
}
