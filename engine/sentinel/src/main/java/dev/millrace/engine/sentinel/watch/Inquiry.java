package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.sentinel.watch.World.Level;
import dev.millrace.engine.statefile.StateFileWriter;
import java.util.List;

/** Asks the other Sentinels whether they also consider a master down, and requests their votes. */
final class Inquiry {
  /** A peer's reply expires after this multiple of {@code ask-period}. */
  private static final int VALID_PERIODS = 5;

  private final World world;
  private final Clock clock;
  private final Self self;
  private final Names names;
  private final StateFileWriter stateFile;

  Inquiry(World world, Clock clock, Self self, Names names, StateFileWriter stateFile) {
    this.world = world;
    this.clock = clock;
    this.self = self;
    this.names = names;
    this.stateFile = stateFile;
  }

  /** Queries the peers that are due. */
  void tick(Master master) {
    // Request votes only once the epoch is on disk. Otherwise the epoch and its votes could be
    // reused after a crash.
    boolean seeksVotes = master.failover != null && stateFile.isSaved(self.epochChange);
    for (Peer peer : master.peers) {
      if (clock.since(peer.repliedAt) > clock.period(Period.ASK) * VALID_PERIODS) {
        peer.seesMasterDown = false;
        peer.vote = new Vote("", peer.vote.epoch());
      }
      boolean isDue = clock.since(peer.askedAt) >= clock.period(Period.ASK);
      boolean isUrgent = seeksVotes && peer.voteRequestEpoch != self.epoch;
      boolean isReachable = !peer.link.isBroken() && peer.link.hasRoom();
      if (master.isDown && isReachable && (isDue || isUrgent)) {
        peer.voteRequestEpoch = seeksVotes ? self.epoch : peer.voteRequestEpoch;
        if (seeksVotes && master.restart == null) {
          askWhenAlive(peer);
        }
        ask(peer, seeksVotes ? self.id : "*");
      }
    }
  }

  /**
   * Asks when the peer first and last knew the master, because a partition may have hidden either
   * from this Sentinel. The reply precedes the peer's vote, so a leader has heard a majority.
   */
  private void askWhenAlive(Peer peer) {
    Master master = peer.master();
    peer.link.send(
        InstanceCommands.command(peer, "SENTINEL", "master", master.name()),
        reply -> {
          // Without a run ID, the peer has never reached the master and counts from its own start.
          if (!field(reply, "runid").isEmpty()
              && field(reply, "config-epoch").equals(Long.toString(master.configEpoch))) {
            long silence = Numbers.leading(field(reply, "last-ok-ping-reply"));
            master.aliveAt = Math.max(master.aliveAt, clock.now() - silence);
            long tenure = Numbers.leading(field(reply, "role-reported-time"));
            master.promotedAt = Math.min(master.promotedAt, clock.now() - tenure);
          }
        });
  }

  private static String field(Reply reply, String name) {
    List<Reply> pairs = reply instanceof Reply.Items(List<Reply> all) ? all : List.of();
    for (int i = 0; i + 1 < pairs.size(); i += 2) {
      if (pairs.get(i).equals(new Reply.Text(name))
          && pairs.get(i + 1) instanceof Reply.Text(String value)) {
        return value;
      }
    }
    return "";
  }

  private void ask(Peer peer, String candidate) {
    Address master = peer.master().address;
    peer.askedAt = clock.now();
    peer.link.send(
        InstanceCommands.command(
            peer,
            "SENTINEL",
            "is-master-down-by-addr",
            names.announced(master),
            Integer.toString(master.port()),
            Long.toString(self.epoch),
            candidate),
        reply -> {
          if (reply instanceof Reply.Items(List<Reply> all)
              && all.size() == 3
              && all.get(0) instanceof Reply.Number(long isDown)
              && all.get(1) instanceof Reply.Text(String leader)
              && all.get(2) instanceof Reply.Number(long epoch)) {
            onReply(peer, isDown == 1, leader, epoch);
          }
        });
  }

  private void onReply(Peer peer, boolean isDown, String leader, long epoch) {
    peer.repliedAt = clock.now();
    peer.seesMasterDown = isDown;
    if (leader.equals("*")) {
      return;
    }
    if (peer.vote.epoch() != epoch) {
      world.log(Level.WARNING, peer.runId + " voted for " + leader + " " + epoch);
    }
    peer.vote = new Vote(leader, epoch);
  }
}
