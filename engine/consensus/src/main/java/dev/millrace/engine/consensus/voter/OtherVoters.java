package dev.millrace.engine.consensus.voter;

import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.consensus.VoterConnection;
import dev.millrace.engine.part.PartContext;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;

/**
 * Fetches the current voter list from the running voters. The list may not include this voter yet.
 */
final class OtherVoters {
  private OtherVoters() {}

  /** Whether the other voter accepts our password and runs a release that predates VOTER STATUS. */
  static boolean isOfEarlierRelease(ReplicaOf other, PartContext around) {
    if (around.config().replication.masterauth.bytes().length == 0) {
      return false;
    }
    try (VoterConnection open = VoterConnection.to(other, around)) {
      // An earlier release rejects VOTER STATUS as an unknown subcommand. A current release would
      // start collecting the status, so add an invalid argument that makes it fail at once with a
      // different error.
      return open.askForLine("VOTER", "STATUS", "?").startsWith("-ERR unknown subcommand");
    } catch (IOException notThere) {
      return false;
    }
  }

  /** The voter list of the running voters; empty if none replies. */
  static List<ReplicaOf> known(List<ReplicaOf> named, ReplicaOf self, PartContext around) {
    return known(named, self, other -> listOf(other, around));
  }

  /**
   * Asks each configured voter for its voter list and returns the most trustworthy list.
   *
   * <p>If a voter is missing from its own list, the reply comes from another deployment and is
   * ignored. A list without the local voter is suspect too, and is used only if there is no better
   * one.
   */
  static List<ReplicaOf> known(
      List<ReplicaOf> named, ReplicaOf self, Function<ReplicaOf, List<ReplicaOf>> ask) {
    List<ReplicaOf> best = List.of();
    for (ReplicaOf other : named) {
      List<ReplicaOf> list = other.equals(self) ? List.of() : ask.apply(other);
      if (list.contains(other) && list.contains(self)) {
        return list;
      }
      if (list.contains(other) && countNamed(list, named) > countNamed(best, named)) {
        best = list;
      }
    }
    return best;
  }

  private static long countNamed(List<ReplicaOf> list, List<ReplicaOf> named) {
    return list.stream().filter(named::contains).count();
  }

  private static List<ReplicaOf> listOf(ReplicaOf other, PartContext around) {
    try (VoterConnection open = VoterConnection.to(other, around)) {
      return open.ask(List.of("VOTER", "LIST")).stream()
          .map(ReplicaOf::parse)
          .filter(Objects::nonNull)
          .toList();
    } catch (IOException startsLaterOrIsLost) {
      return List.of();
    }
  }
}
