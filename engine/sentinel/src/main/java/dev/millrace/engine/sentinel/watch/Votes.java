package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.sentinel.watch.World.Level;
import dev.millrace.engine.statefile.StateFileWriter;
import java.util.Collections;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Elects the failover leader. Each Sentinel votes once per epoch, and its vote counts only once it
 * is on disk.
 */
final class Votes {
  /**
   * The maximum random delay before a failover attempt. Without the delay, all Sentinels would
   * start at once and each would vote for itself.
   */
  static final int MAX_DELAY = 1_000;

  private final World world;
  private final Clock clock;
  private final Self self;
  private final StateFileWriter stateFile;
  private final Events events;

  Votes(World world, Clock clock, Self self, StateFileWriter stateFile, Events events) {
    this.world = world;
    this.clock = clock;
    this.self = self;
    this.stateFile = stateFile;
    this.events = events;
  }

  /** Advances the current epoch if the given one is greater. */
  void advanceEpoch(long epoch, Master master) {
    if (epoch > self.epoch) {
      self.epoch = epoch;
      self.epochChange = stateFile.changed();
      events.emitText(Level.WARNING, "+new-epoch", master, Long.toString(epoch));
    }
  }

  /** Votes, unless the epoch is stale or this Sentinel has already voted in it. */
  void cast(Master master, long epoch, String leader) {
    advanceEpoch(epoch, master);
    if (epoch < self.epoch
        || epoch <= master.vote.epoch()
        || !master.voteFor(new Vote(leader, epoch))) {
      return;
    }
    master.voteChange = stateFile.changed();
    if (!leader.equalsIgnoreCase(self.id)) {
      delay(master);
    }
    stateFile.save(
        master.voteChange,
        failure -> {
          if (failure == null) {
            events.emitText(Level.WARNING, "+vote-for-leader", master, leader + " " + epoch);
          }
        });
  }

  /** Postpones this Sentinel's next failover attempt, so that others can go first. */
  void delay(Master master) {
    master.failoverAt = clock.now() + world.random(MAX_DELAY);
  }

  /**
   * Returns the run ID of the epoch's election winner, or an empty string. Also casts this
   * Sentinel's vote, for the leading candidate or, if there is none, for itself.
   */
  String leader(Master master, long epoch) {
    Map<String, Integer> others = count(master, epoch);
    cast(master, epoch, others.isEmpty() ? self.id : frontRunner(others));
    Map<String, Integer> votes = count(master, epoch);
    String frontRunner = votes.isEmpty() ? "" : frontRunner(votes);
    return votes.getOrDefault(frontRunner, 0) >= votesNeeded(master) ? frontRunner : "";
  }

  /**
   * Whether the vote is split: enough Sentinels are reachable to elect a leader, but no candidate
   * can still get enough votes in this epoch.
   */
  boolean areSplit(Master master, long epoch) {
    Map<String, Integer> votes = count(master, epoch);
    int given = votes.values().stream().mapToInt(Integer::intValue).sum();
    int voters = 1 + (int) master.peers.stream().filter(Votes::isReachable).count();
    int maxVotes = votes.values().stream().mapToInt(Integer::intValue).max().orElse(0);
    return voters >= votesNeeded(master)
        && maxVotes + Math.max(0, voters - given) < votesNeeded(master);
  }

  private static boolean isReachable(Peer peer) {
    return !peer.isDown && !peer.link.isBroken();
  }

  private static int votesNeeded(Master master) {
    int majority = (master.peers.size() + 1) / 2 + 1;
    return Math.max(majority, master.settings.quorum);
  }

  private Map<String, Integer> count(Master master, long epoch) {
    Stream<Vote> own =
        stateFile.isSaved(master.voteChange) ? Stream.of(master.vote) : Stream.empty();
    return Stream.concat(own, master.peers.stream().map(peer -> peer.vote))
        .filter(vote -> vote.epoch() == epoch && !vote.leader().isEmpty())
        .collect(Collectors.toMap(Vote::leader, vote -> 1, Integer::sum));
  }

  private static String frontRunner(Map<String, Integer> votes) {
    return Collections.max(votes.entrySet(), Map.Entry.comparingByValue()).getKey();
  }
}
