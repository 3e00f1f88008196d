package dev.millrace.engine.consensus.voter;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a voter that may have lost Raft entries from voting until it has them again. Otherwise it
 * could form a majority with a voter that lags, and the two would discard committed decisions. A
 * marker file carries this across a restart.
 *
 * <p>Owned by: the starting thread, then the health thread; the queries are for any.
 */
final class CatchUp {
  private final Path marker;
  private volatile boolean mayVote;
  private volatile List<String> electable = List.of();
  private @Nullable VoterReport firstLeader;

  /** Call this before Ratis creates its storage in the voter's directory. */
  CatchUp(Path directory) throws IOException {
    marker = directory.resolve("votes.catching-up");
    mayVote = !Files.exists(marker);
    Path state = RaftSettings.storageIn(directory).resolve(RaftPeers.GROUP.getUuid().toString());
    if (!Files.exists(state.resolve("current"))) {
      begin();
    }
  }

  boolean mayVote() {
    return mayVote;
  }

  /** Whether this voter may vote for that candidate, which may be this voter itself. */
  boolean mayVoteFor(String candidate) {
    return mayVote || electable.contains(candidate);
  }

  /**
   * When every voter replies and none leads, the one with the most up-to-date log has all that is
   * left of the history, so electing it loses nothing.
   */
  void consider(List<VoterReport> all) {
    boolean isDecidable =
        all.stream().allMatch(VoterReport::isReachable) && VoterReport.leaderOf(all) == null;
    electable =
        all.stream()
            .filter(each -> isDecidable && all.stream().allMatch(each::isUpToDateWith))
            .map(each -> each.voter().text())
            .toList();
  }

  void begin() throws IOException {
    mayVote = false;
    firstLeader = null;
    Files.write(marker, new byte[0]);
    syncDirectory();
  }

  void end() throws IOException {
    Files.deleteIfExists(marker);
    syncDirectory();
    mayVote = true;
  }

  private void syncDirectory() throws IOException {
    try (FileChannel directory = FileChannel.open(marker.toAbsolutePath().getParent())) {
      directory.force(true);
    }
  }

  /**
   * Whether a voter may start to vote: it leads, has all of the leader's log, or is in a majority
   * that is founding the Raft group.
   *
   * @param own taken after the reports of the others
   */
  static boolean isComplete(VoterReport own, List<VoterReport> others) {
    if (!own.voters().contains(own.voter())) {
      return false;
    }
    VoterReport leader = VoterReport.leaderOf(others);
    if (leader != null) {
      // An applied entry is committed, so it is the leader's entry and not one of an older term.
      return leader.lastIndex() >= 0 && own.appliedIndex() >= leader.lastIndex();
    }
    List<VoterReport> reachable = others.stream().filter(VoterReport::isReachable).toList();
    return own.state() == VoterState.LEADER
        || (reachable.stream().allMatch(each -> each.lastIndex() < 0)
            && reachable.size() + 1 > own.voters().size() / 2);
  }

  /**
   * Whether this voter has reached the index that the current leader had when first seen, which
   * covers any lost entries. Under a steady flow of proposals it might never reach the leader's
   * latest entry.
   */
  boolean hasWhatItLost(VoterReport own, @Nullable VoterReport leader) {
    if (leader == null) {
      return false;
    }
    if (firstLeader == null || firstLeader.term() != leader.term()) {
      firstLeader = leader;
    }
    return isComplete(own, List.of(firstLeader));
  }

  /** Whether the leader has seen this voter commit entries that it no longer has. */
  static boolean hasLostEntries(VoterReport own, VoterReport leader) {
    return leader.commitIndexes().getOrDefault(own.voter(), -1L) > own.lastIndex();
  }
}
