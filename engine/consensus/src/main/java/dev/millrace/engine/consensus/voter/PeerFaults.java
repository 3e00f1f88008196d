package dev.millrace.engine.consensus.voter;

import dev.millrace.engine.config.ReplicaOf;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks address problems of other voters. Calls fail several times a second, so each fault is
 * logged only when it begins.
 *
 * <p>Threads: any.
 */
final class PeerFaults {
  private static final int REFUSALS_MAX = 100;
  private static final int UNVERIFIED_CALLS_MAX = 30;

  private final Consumer<String> log;
  private final Map<ReplicaOf, String> logged = new HashMap<>();
  private final Map<ReplicaOf, Integer> unverifiedCalls = new HashMap<>();
  private final Set<String> refusals = new HashSet<>();
  private final Set<ReplicaOf> suspects = new HashSet<>();

  PeerFaults(Consumer<String> log) {
    this.log = log;
  }

  synchronized void unresolved(ReplicaOf voter) {
    logIfNew(voter, "its host name does not resolve");
  }

  /** Records that a call addressed to the given voter reached a different voter. */
  synchronized void misdirected(ReplicaOf voter, String reason) {
    suspects.add(voter);
    logIfNew(voter, reason);
  }

  private void logIfNew(ReplicaOf voter, String fault) {
    if (!fault.equals(logged.put(voter, fault))) {
      log.accept("Cannot reach the voter " + voter.text() + ", will keep trying: " + fault);
    }
  }

  synchronized void replied(ReplicaOf voter) {
    if (logged.remove(voter) != null) {
      log.accept("The voter " + voter.text() + " is reachable again");
    }
  }

  /**
   * Records that another voter rejected a call because it could not verify this voter's identity.
   * If that keeps happening, the connection may lead to another deployment, so it is marked for
   * reconnection.
   */
  synchronized void unverified(ReplicaOf voter) {
    if (unverifiedCalls.merge(voter, 1, Integer::sum) % UNVERIFIED_CALLS_MAX == 0) {
      suspects.add(voter);
    }
  }

  /**
   * Returns and clears the list of voters whose connection may lead to the wrong process. The
   * caller reconnects to them, which repeats the DNS lookup.
   */
  synchronized List<ReplicaOf> takeSuspects() {
    List<ReplicaOf> taken = List.copyOf(suspects);
    suspects.clear();
    return taken;
  }

  /** Logs a refused incoming call, once per caller and reason. */
  synchronized void refused(@Nullable ReplicaOf caller, String why) {
    String name = caller == null ? "without an address" : caller.text();
    String line = "Refusing the Raft calls of the voter " + name + ": " + why;
    if (refusals.size() < REFUSALS_MAX && refusals.add(line)) {
      log.accept(line);
    }
  }
}
