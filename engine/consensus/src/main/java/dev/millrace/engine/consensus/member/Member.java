package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Answer;
import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.consensus.group.Leader;
import dev.millrace.engine.consensus.group.Proposal;
import dev.millrace.engine.consensus.group.Roster;
import dev.millrace.engine.consensus.member.Role.Standby;
import dev.millrace.engine.pipeline.CommitOffset;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A node's state machine: discovers and follows the leader, or replaces it when it is lost.
 *
 * <pre>
 *   SEARCHING ──► FOLLOWING ◄──► STANDING ──► LEADING ──► SEARCHING (deposed, or resigned)
 * </pre>
 *
 * <p>The leader and its in-sync replicas are called members. These rules always hold:
 *
 * <ol>
 *   <li>A reply is sent only after all members have fsynced its data ({@link InSync#committed}).
 *   <li>The leader starts requiring a node's ACKs before the node becomes a member. It stops only
 *       after the node is removed.
 *   <li>To be elected, a member must have reached the commit offset stored by the voters.
 *   <li>A new leader acknowledges nothing until all members have reached its starting offset.
 *   <li>A deposed leader fails every held reply with UNCOMMITTED.
 *   <li>A member grants the leader a lease, and does not replace the leader until that lease
 *       expires or is released.
 *   <li>A node that has restarted or resigned leads only when it is elected again.
 *   <li>A node takes a new name if it has lost its AOF or is a copy of a running node.
 *   <li>A node syncs only with an elected leader that has all of the node's committed writes.
 *   <li>A restarted node does not lead while another member may have more data ({@link RollCall}).
 * </ol>
 *
 * <p>Owned by: executor thread. Roles change only between executor loop iterations, never inside a
 * command.
 */
public final class Member implements CommitOffset.Source {
  /** The node's current role. */
  public enum State {
    /** Discovering the leader. */
    SEARCHING,
    /** Replicating from the leader. */
    FOLLOWING,
    /** A candidate, after losing the leader. */
    STANDING,
    /** Serving as the leader. */
    LEADING
  }

  /** Adds a 10 % margin to leases, to allow for clocks that run at different rates. */
  private static final int MARGIN_DIVISOR = 10;

  /** How often the voters are polled within one {@code consensus-timeout}. */
  private static final int POLLS_PER_TIMEOUT = 4;

  /** The time that a takeover allows for the voters' replies. */
  private static final long VOTERS_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final String name;
  private final long timeout;
  private final Host host;
  private final VoterRequests requests;
  private final Affiliation self;
  private final DiskWatch disk;
  private final RollCall rollCall;
  private final Candidacy candidacy;
  private final LeaderWatch watch;
  private final Availability availability;
  private final FollowerReads reads;
  private final Peers peers;

  private Role role = Standby.SEARCHING;
  private @Nullable Group group;
  private @Nullable Takeover takeover;
  private @Nullable Departure departure;

  private long resignedEpoch;

  /**
   * Creates the state machine at startup.
   *
   * @param name the group's name
   * @param timeoutMillis the lease length that this node grants, and the longest that it accepts
   */
  public Member(String name, long timeoutMillis, NodeIdentity identity, Host host, Voters voters) {
    this.name = name;
    this.timeout = TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
    this.host = host;
    requests = new VoterRequests(voters, host, timeout / POLLS_PER_TIMEOUT, this::onAnswer);
    self = new Affiliation(name, identity, host);
    disk = new DiskWatch(host, 2 * timeout);
    // A lease that this node granted before its restart may still be valid. That lease may be
    // longer than the current consensus-timeout.
    long longest = TimeUnit.MILLISECONDS.toNanos(Math.max(timeoutMillis, identity.leaseMillis()));
    rollCall = new RollCall(name, self, host, timeout);

    watch = new LeaderWatch(self, host, timeout);
    availability = new Availability(this, host, watch);
    // Reads wait up to two timeouts, as the leader may first have to remove a failed follower.
    reads = new FollowerReads(self, host, 2 * timeout, availability::groupIfReadable);
    peers = new Peers(this, self, host, watch);
    long mayLeadFrom = host.nanos() + withMargin(longest);
    candidacy =
        new Candidacy(
            name, self, host, rollCall, peers.profiles(), timeout / POLLS_PER_TIMEOUT, mayLeadFrom);
  }

  static long withMargin(long lease) {
    return lease + lease / MARGIN_DIVISOR;
  }

  public State state() {
    return role.state();
  }

  /** Performs every state transition and logs its reason. */
  private void enter(Role next, String reason) {
    role = next;
    reads.leaderChanged();
    host.info(reason);
  }

  /** The group as last reported by the voters; null before the first report. */
  public @Nullable Group group() {
    return group;
  }

  /** How many in-sync replicas this leader has. */
  public int replicas() {
    return role instanceof Leadership leadership ? leadership.replicas() : 0;
  }

  @Override
  public boolean isLeader() {
    return role instanceof Leadership;
  }

  @Override
  public long committed() {
    return role instanceof Leadership leadership
        ? leadership.committedOffset()
        : CommitOffset.NOTHING;
  }

  @Override
  public FollowerReads reads() {
    return reads;
  }

  /** The handler of node-to-node messages. */
  public Peers peers() {
    return peers;
  }

  /** The leader's state, or null if this node is not the leader. */
  @Nullable Leadership leadership() {
    return role instanceof Leadership leadership ? leadership : null;
  }

  /** Which commands this node can serve now. */
  public Availability availability() {
    return availability;
  }

  /** Makes this node the leader, or reports why not. */
  public void takeOver(Takeover.Mode mode, Takeover.Listener listener) {
    if (departure != null || (takeover != null && !takeover.isOver())) {
      listener.ended(new Takeover.Outcome(false, "TRYAGAIN A takeover or shutdown is under way"));
      return;
    }
    long deadline = Math.max(host.nanos(), candidacy.mayLeadFrom()) + 3 * timeout + VOTERS_NANOS;
    takeover = new Takeover(this, host, mode, deadline, listener);
    host.tickSoon();
  }

  /** Starts leaving the group before a shutdown. Leaving takes at most one timeout. */
  public void leave() {
    departure = new Departure(this, self.node(), host, host.nanos() + timeout);
    host.tickSoon();
  }

  boolean isLeaving() {
    return departure != null;
  }

  /** Whether the node can stop without making the others wait. */
  public boolean hasLeft() {
    return departure == null || departure.isOver();
  }

  /** Cancels a planned stop. */
  public void cancelLeave() {
    if (departure != null) {
      departure = null;
      // Reconnect, because the leader readmits this node only on a new connection.
      watch.forgetLink();
    }
  }

  /** Called when the node at the leader's address has refused {@code hello}. */
  public void refused(Message.Hello hello, Verdict verdict) {
    if (isLeader() || !hello.node().equals(self.node())) {
      return;
    }
    if (verdict == Verdict.DUPLICATE) {
      self.warn("This directory is a copy of a running node's; joining the group as a new node");
      host.awaitLeader();
      enter(Standby.SEARCHING, "Looking for the leader under a new node name");
      self.updateIdentity(self.identity().withName(host.newName()));
      pollSoon();
    } else if (verdict == Verdict.LACKS_WRITES) {
      self.warn(
          "The leader lacks writes that this node has acknowledged, so this node keeps its data and"
              + " does not follow. To restore them, run MILLRACE CONSENSUS TAKEOVER FORCE here; to"
              + " discard them, start this node in an empty directory");
    }
  }

  /** Advances the state machine. Called periodically. */
  public void tick() {
    long now = host.nanos();
    disk.check(now);
    reads.tick(now);
    long leaseMillis = TimeUnit.NANOSECONDS.toMillis(timeout);
    if (self.identity().leaseMillis() > leaseMillis && now >= candidacy.mayLeadFrom()) {
      self.updateIdentity(self.identity().withLease(leaseMillis));
    }
    if (takeover != null && !takeover.isOver()) {
      takeover.tick(now);
    }
    if (departure != null) {
      departure.tick(now);
    }
    Group known = group;
    if (known != null && peers.hasResigned(known) && standAtOnce(known.epoch())) {
      peers.forgetResignation();
      candidacy.released(now);
      rollCall.confirm();
    }
    Group empty = self.takeYielded();
    if (empty != null && self.identity().group().isEmpty()) {
      // The voters refuse this if the group has had another election, and so may have writes.
      force(empty);
    }
    if (role instanceof Leadership leadership) {
      lead(leadership, now);
    } else if (role == Standby.FOLLOWING) {
      watch(now);
    } else if (known != null && isElected(known)) {
      begin(known, "");
    }
    if (requests.isIdle()) {
      ask(now);
    }
  }

  private void ask(long now) {
    Group known = group;
    if (known != null && peers.knowsLaterLeader(known)) {
      peers.forgetLaterLeader();
      askQuorum(_ -> {});
      return;
    }
    Proposal proposal = known == null ? null : proposal(known, now);
    if (proposal != null) {
      requests.propose(proposal, answer -> rollCall.answered(proposal, answer));
    } else if (requests.takePoll(now)) {
      poll();
    }
  }

  private @Nullable Proposal proposal(Group known, long now) {
    if (role instanceof Leadership leadership) {
      return leadership.proposal(now);
    }
    if (isElected(known) || !mayStand(known)) {
      return isElected(known) ? null : candidacy.answerRollCall(known);
    }
    if (role != Standby.STANDING) {
      // If the leader is unreachable, report this node's offset to the voters right away. The best
      // candidate is then already known when the leader's lease expires.
      return watch.isLost() ? candidacy.reportOffset(known) : null;
    }
    boolean isUnanswered = now - Math.max(requests.lastReply(), candidacy.since()) >= 2 * timeout;
    if (isUnanswered && !known.leader().node().equals(self.node())) {
      // The voters are unreachable. Follow the old leader again, in case it is still alive.
      follow(known);
      return null;
    }
    return candidacy.next(known, now);
  }

  private void poll() {
    if (group == null) {
      askQuorum(this::bootstrapGroup);
      return;
    }
    requests.poll(
        name,
        () -> {
          if (role == Standby.STANDING) {
            // Proposals had to wait while this poll was in flight. Send the next one now.
            host.tickSoon();
          }
        });
  }

  void pollSoon() {
    requests.pollSoon();
  }

  /**
   * Reads the group's state from a quorum of voters, by sending a no-op proposal. Asking only one
   * voter could yield an old leader, and following that leader would discard committed writes.
   */
  void askQuorum(Consumer<@Nullable Answer> then) {
    requests.propose(new Proposal.Stand(name, self.groupId(), 0, self.node(), host.end()), then);
  }

  /** Proposes a change of the {@link Roster}. */
  public void report(Roster.Event event, String node, Consumer<@Nullable Answer> then) {
    requests.propose(
        new Proposal.RosterChange(name, self.groupId(), event, node, "", host.wallMillis()), then);
  }

  private void onAnswer(Answer answer) {
    Group view = answer.group();
    Group known = group;
    if (view == null) {
      group = null;
      if (!self.identity().group().isEmpty()) {
        self.warn(
            "The voters do not know this node's group '"
                + name
                + "': check consensus-voters. If the voters have lost their state, MILLRACE"
                + " CONSENSUS TAKEOVER FORCE recreates the group from this node's data");
      }
    } else if (known == null
        || view.version() >= known.version()
        || !view.id().equals(known.id())) {
      learn(view, known == null ? "" : known.leader().address());
      boolean isProgress = watch.isLost() || role == Standby.STANDING;
      if (peers.knowsLaterLeader(view) || (isProgress && !view.equals(known))) {
        host.tickSoon();
      }
    }
  }

  /** Creates a missing group. Nodes with data try first; empty ones with priority 0 try last. */
  private void bootstrapGroup(@Nullable Answer answer) {
    boolean isNew = answer != null && answer.group() == null && self.identity().group().isEmpty();
    long turn = candidacy.mayLeadFrom() + (host.profile().isElectable() ? 0 : 2 * timeout);
    if (isNew && (host.hasData() || host.nanos() >= turn)) {
      requests.propose(new Proposal.Lead(name, self.groupId(), 1, self.asLeader(), false), _ -> {});
    }
  }

  private void learn(Group view, String formerLeader) {
    // Leave the group if its leader lacks writes that this node has. A deposed leader skips this
    // check, because the new leader detects the missing writes in the replication handshake.
    if (!isLeader() && self.holdsBypassedWrites(view)) {
      if (role != Standby.SEARCHING) {
        host.awaitLeader();
        enter(Standby.SEARCHING, "Leaving the group, whose leader lacks writes of this node");
      }
      group = null;
      return;
    }
    if (!self.adopt(view)) {
      return;
    }
    group = view;
    if (!isMemberOf(view) || isElected(view) || !needsRollCall(view)) {
      rollCall.confirm();
    }
    if (role instanceof Leadership leadership
        && isElected(view)
        && view.epoch() == leadership.committed().epoch()) {
      leadership.learn(view);
      return;
    }
    if (role instanceof Leadership leadership) {
      stepDown(leadership, "Stepping down: the leader is now " + view.leader().address());
    }
    if (isElected(view)) {
      begin(view, formerLeader);
    } else {
      join(view);
    }
  }

  boolean isElected(Group view) {
    return self.is(view.leader()) && view.epoch() != resignedEpoch;
  }

  boolean isMemberOf(Group view) {
    return view.has(self.node());
  }

  boolean needsRollCall(Group view) {
    return rollCall.isNeeded(view);
  }

  boolean hasBadDisk() {
    return disk.isBad();
  }

  /** Whether this node has every acknowledged write and is healthy enough to lead. */
  boolean mayLead(Group view) {
    boolean isFit = host.mayBePromoted() && (!hasBadDisk() || view.members().size() == 1);
    return isFit && departure == null && isMemberOf(view) && hasCommitted(view);
  }

  private boolean mayStand(Group view) {
    return mayLead(view)
        && (candidacy.isEligible(view) || (takeover != null && !takeover.isOver()));
  }

  private boolean hasCommitted(Group view) {
    return host.end() >= view.committed();
  }

  /** Starts leading after an election, once the lease granted to the old leader has expired. */
  private void begin(Group elected, String formerLeader) {
    becomeCandidate("Elected for epoch " + elected.epoch() + ": waiting until this node may lead");
    if (host.nanos() < candidacy.mayLeadFrom() || (hasBadDisk() && elected.members().size() > 1)) {
      return;
    }
    host.lead();

    InSync inSync = new InSync(host, timeout, elected, peers.profiles());
    enter(
        new Leadership(name, host, timeout, elected, inSync),
        "This node is the leader for epoch " + elected.epoch());
    host.elected(elected);
    watch.reset();
    host.tickSoon();
    Set<String> others = new TreeSet<>(elected.members().values());
    others.add(formerLeader);
    others.removeAll(Set.of("", elected.leader().address()));
    others.forEach(address -> send(address, Message.Kind.ELECTED, elected, _ -> {}));
  }

  void send(String address, Message.Kind kind, Group about, Consumer<Verdict> then) {
    host.send(address, new Message.Notice(kind, about.id(), about.epoch(), self.node()), then);
  }

  private void becomeCandidate(String reason) {
    if (role != Standby.STANDING) {
      host.awaitLeader();
      // Wait until the old leader's lease expires, counting from the last data received from it.
      candidacy.begin(host.lastHeard() + withMargin(timeout));
      enter(Standby.STANDING, reason);
    }
  }

  /**
   * Starts an election to replace the given epoch's leader, without letting better candidates try
   * first. Returns false if this node cannot be a candidate.
   */
  boolean standAtOnce(long epoch) {
    Group known = group;
    if (known == null || known.epoch() != epoch || isLeader() || !mayLead(known)) {
      return false;
    }
    becomeCandidate(
        "The leader for epoch " + epoch + " is to be replaced: this node is now a candidate");
    candidacy.skipDelay();
    host.tickSoon();
    return true;
  }

  /**
   * Starts a forced takeover, which may lose data. Asks the voters to make this node the leader and
   * the group's only member.
   *
   * @param view the group's current state; null if it is unknown
   */
  void force(@Nullable Group view) {
    if (role instanceof Leadership leadership) {
      stepDown(leadership, "Stepping down for a forced takeover");
    }
    becomeCandidate("Proposing this node as the only member, for a forced takeover");
    group = null;
    String id = view == null ? self.groupId() : view.id();
    long epoch = view == null ? self.identity().epoch() : view.epoch();
    // If the voters have lost their state, they may reuse an epoch in which this node once
    // resigned. That old resignation must not stop it from leading now.
    resignedEpoch = Math.min(resignedEpoch, epoch);
    requests.propose(new Proposal.Lead(name, id, epoch + 1, self.asLeader(), true), _ -> {});
  }

  boolean handOver() {
    return role instanceof Leadership leadership && leadership.handOver(null);
  }

  boolean recordCommit() {
    return !(role instanceof Leadership leadership) || leadership.recordCommit();
  }

  private void stepDown(Leadership ended, String reason) {
    host.failHeldReplies();
    host.awaitLeader();
    host.disconnectClients();
    self.updateIdentity(self.identity().with(ended.committed()));
    resignedEpoch = ended.committed().epoch();
    enter(Standby.SEARCHING, reason);
    watch.reset();
  }

  private void join(Group view) {
    Leader leader = view.leader();
    if (isMemberOf(view) && host.mayBePromoted() && !hasCommitted(view)) {
      self.warn(
          "This node's data is older than the group's commit offset, as after restoring a snapshot;"
              + " it will not lead until it has caught up. If no other node has the data, run"
              + " MILLRACE CONSENSUS TAKEOVER FORCE");
    }
    if (leader.node().equals(self.node())) {
      // Either this node was the last leader, or it runs on a copy of that leader's directory.
      becomeCandidate("This node was the last leader, and is now a candidate");
      candidacy.checkForClone(view, watch.hello(view), this::refused);
      return;
    }
    boolean isCandidate =
        role == Standby.STANDING && view.epoch() <= watch.epoch() && mayStand(view);
    boolean isFollowing = role == Standby.FOLLOWING && watch.follows(view);
    if (!isCandidate && !isFollowing && departure == null) {
      follow(view);
    }
  }

  private void follow(Group view) {
    enter(
        Standby.FOLLOWING,
        "Following " + view.leader().address() + ", the leader for epoch " + view.epoch());
    watch.follow(view);
  }

  /** Monitors the leader, and becomes a candidate if the leader stays unreachable. */
  private void watch(long now) {
    Group known = group;
    if (known != null && watch.reportProgress(known, now)) {
      reads.extendDeadline();
    }
    if (watch.check(now)) {
      pollSoon();
    }
    if (known == null) {
      return;
    }
    if (!watch.isLost()) {
      rollCall.askLeader(known);
      watch.sendProfile(known);
    } else if (mayStand(known)
        && watch.hasWaitedEnough(
            now, requests.lastReply(), host.lastHeard() + withMargin(timeout))) {
      becomeCandidate(
          "Lost contact with leader " + watch.address() + ": this node is now a candidate");
    }
  }

  private void lead(Leadership current, long now) {
    if (current.hasYielded()) {
      resign(current, null, "Stepping down: this group has no data, and a node with data joins");
      return;
    }
    current.tick(now);
    Follower ready = current.readySuccessor();
    if (ready != null) {
      resign(current, ready, "Handing over to " + ready.address());
    } else if (hasBadDisk() && current.inSync().electableMembers() > 0) {
      host.warn("The disk of this leader takes no writes");
      resign(
          current,
          current.successor(null),
          "Stepping down because the disk takes no writes, so that another node can lead");
    }
  }

  private void resign(Leadership current, @Nullable Follower successor, String reason) {
    stepDown(current, reason);
    // If the successor fails to take over, this node becomes a candidate again.
    candidacy.begin(host.nanos() + withMargin(timeout));
    Optional<Departure> stop = Optional.ofNullable(departure);
    if (group != null && successor != null) {
      send(successor.address(), Message.Kind.RESIGNED, group, _ -> stop.ifPresent(Departure::left));
    }
  }
}
