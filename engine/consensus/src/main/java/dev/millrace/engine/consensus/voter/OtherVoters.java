package dev.millrace.engine.consensus.voter;

import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.consensus.VoterConnection;
import dev.millrace.engine.part.PartContext;
import java.io.IOException;
import java.util.List;
import java.util.Objects;

/** Asks the voters that run already whom they know: one that starts may be new to them. */
final class OtherVoters {
  private OtherVoters() {}

  /** Whether that voter accepts this one's password, and is of a release before VOTER STATUS. */
  static boolean isOfEarlierRelease(ReplicaOf other, PartContext around) {
    if (around.config().replication.masterauth.bytes().length == 0) {
      return false;
    }
    try (VoterConnection open = VoterConnection.to(other, around)) {
      // The extra argument makes a current voter reply at once, with another error.
      return open.askForLine("VOTER", "STATUS", "?").startsWith("-ERR unknown subcommand");
    } catch (IOException notThere) {
      return false;
    }
  }

  /** The voters that those who answer know; none when nobody does. */
  static List<ReplicaOf> known(List<ReplicaOf> named, ReplicaOf self, PartContext around) {
    for (ReplicaOf other : named) {
      if (!other.equals(self)) {
        try (VoterConnection open = VoterConnection.to(other, around)) {
          List<ReplicaOf> known =
              open.ask(List.of("VOTER", "LIST")).stream()
                  .map(ReplicaOf::parse)
                  .filter(Objects::nonNull)
                  .toList();
          if (!known.isEmpty()) {
            return known;
          }
        } catch (IOException notThere) {
          // It starts later, or is lost.
        }
      }
    }
    return List.of();
  }
}
