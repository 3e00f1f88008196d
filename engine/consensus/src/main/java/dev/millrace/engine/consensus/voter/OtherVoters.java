package dev.millrace.engine.consensus.voter;

import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.consensus.VoterConnection;
import dev.millrace.engine.plugin.PluginContext;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;

/**
 * Fetches the current voter list from the running voters. The list may not include this voter yet.
 */
final class OtherVoters {
  private OtherVoters() {}

  /** The voter list of the running voters; empty if none replies. */
  static List<ReplicaOf> known(List<ReplicaOf> configured, ReplicaOf self, PluginContext context) {
    return known(configured, self, other -> listOf(other, context));
  }

  /**
   * Asks each configured voter for its voter list and returns the most trustworthy list.
   *
   * <p>A list must contain the address that was asked. Otherwise it comes from another deployment
   * and is ignored. Lists that also contain {@code self} are preferred.
   */
  static List<ReplicaOf> known(
      List<ReplicaOf> configured, ReplicaOf self, Function<ReplicaOf, List<ReplicaOf>> ask) {
    List<ReplicaOf> best = List.of();
    for (ReplicaOf other : configured) {
      List<ReplicaOf> list = other.equals(self) ? List.of() : ask.apply(other);
      if (list.contains(other) && list.contains(self)) {
        return list;
      }
      if (list.contains(other)
          && countConfigured(list, configured) > countConfigured(best, configured)) {
        best = list;
      }
    }
    return best;
  }

  private static long countConfigured(List<ReplicaOf> list, List<ReplicaOf> configured) {
    return list.stream().filter(configured::contains).count();
  }

  private static List<ReplicaOf> listOf(ReplicaOf other, PluginContext context) {
    try (VoterConnection open = VoterConnection.to(other, context)) {
      return open.ask(List.of("VOTER", "LIST")).stream()
          .map(ReplicaOf::parse)
          .filter(Objects::nonNull)
          .toList();
    } catch (IOException unreachable) {
      return List.of();
    }
  }
}
