package dev.millrace.engine.consensus.voter;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Prevents a voter that may have lost Raft log entries from voting until it has caught up.
 * Otherwise it could form a majority with a lagging voter and discard committed entries. A marker
 * file keeps the restriction across restarts.
 *
 * <p>Owned by: the startup thread, then the health thread; any thread may call the getters.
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
    Path state = RaftSettings.stateIn(directory);
    if (!Files.exists(state.resolve("current"))) {
      begin();
    }
  }

  boolean mayVote() {
    return mayVote;
  }

  /**
   * Whether this voter may vote for the given candidate. The candidate can be this voter itself.
   */
  boolean mayVoteFor(String candidate) {
    return mayVote || electable.contains(candidate);
  }

  /**
   * Updates the candidates that this voter may vote for while it is still catching up.
   *
   * <p>Normally there are none. The exception is when all voters are reachable but there is no
   * leader. Electing the voter with the most up-to-date Raft log is then safe, because it has every
   * surviving entry.
   */
  void updateElectable(List<VoterReport> all) {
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
   * Whether this voter may start voting. It may in three cases: it is the leader, it has the
   * leader's whole log, or it belongs to a majority that is bootstrapping the Raft group.
   *
   * @param own this voter's report, taken after the other reports
   */
  static boolean isComplete(VoterReport own, List<VoterReport> others) {
    if (!own.voters().contains(own.voter())) {
      return false;
    }
    VoterReport leader = VoterReport.leaderOf(others);
    if (leader != null) {
      // Use this voter's applied index, not its last index. Its log may end with uncommitted
      // entries of an older term, whereas applied entries are always committed.
      return leader.lastIndex() >= 0 && own.appliedIndex() >= leader.lastIndex();
    }
    List<VoterReport> reachable = others.stream().filter(VoterReport::isReachable).toList();
    return own.state() == VoterState.LEADER
        || (reachable.stream().allMatch(each -> each.lastIndex() < 0)
            && reachable.size() + 1 > own.voters().size() / 2);
  }

  /**
   * Whether this voter has caught up after possibly losing Raft log entries. The target is the end
   * of the leader's log at the time this voter first queried that leader. The target stays fixed,
   * because under steady load the voter might never reach the leader's newest entry.
   */
  boolean hasRecoveredEntries(VoterReport own, @Nullable VoterReport leader) {
    if (leader == null) {
      return false;
    }
    if (firstLeader == null || firstLeader.term() != leader.term()) {
      firstLeader = leader;
    }
    return isComplete(own, List.of(firstLeader));
  }

  /**
   * Whether this voter has lost Raft log entries: according to the leader, it once committed
   * entries beyond the current end of its log.
   */
  static boolean hasLostEntries(VoterReport own, VoterReport leader) {
    return leader.commitIndexes().getOrDefault(own.voter(), -1L) > own.lastIndex();
  }
}
