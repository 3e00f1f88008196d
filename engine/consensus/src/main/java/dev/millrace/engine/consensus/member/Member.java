package dev.millrace.engine.consensus.member;

import dev.millrace.engine.consensus.group.Answer;
import dev.millrace.engine.consensus.group.Group;
import dev.millrace.engine.consensus.group.Leader;
import dev.millrace.engine.consensus.group.Proposal;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One node of a group: looks for the leader and follows it, takes its place when it is lost, and
 * leads.
 *
 * <pre>
 *   SEARCHING ──► FOLLOWING ──► STANDING ──► LEADING
 *       ▲             ▲             │            │
 *       │             └─────────────┘            │ another was named
 *       └────────────────────────────────────────┘
 * </pre>
 *
 * <p>What it keeps to:
 *
 * <ol>
 *   <li>Clients are told what all members have on their disks, and nothing before ({@link
 *       InSync#agreed}).
 *   <li>A node is waited for before it is a member, and until it is none any more.
 *   <li>Only a member leads next; the one that has most goes first.
 *   <li>A new leader tells nothing before all members have what it began with.
 *   <li>Who leads no more answers that it does not know, in the place of every reply that waits.
 *   <li>A member takes no leader's place before the lease is over that it gave it.
 *   <li>A node that was started again leads only when it is named again.
 *   <li>A node that has lost its log has another name, and so is no member.
 * </ol>
 *
 * <p>Owned by: one thread, the executor's.
 */
public class Member {
  /** What it does at the moment. */
  public enum State {
    /** It does not know who leads. */
    SEARCHING,
    /** It follows the leader. */
    FOLLOWING,
    /** The leader is lost, and it would take its place. */
    STANDING,
    /** It leads. */
    LEADING
  }

  /** Beside the lease, a clock may go wrong by a tenth. */
  private static final int MARGIN_DIVISOR = 10;

  /** So many times in a timeout the voters are asked, and the followers. */
  private static final int LOOKS = 4;

  /** No group has this ID. */
  private static final String NO_GROUP = "-";

  private static final String NOT_ENOUGH = "NOREPLICAS Not enough good replicas to write.";
  private static final String QUORUM_LOST =
      "NOREPLICAS This node cannot confirm its leadership: it can reach neither its in-sync"
          + " replicas nor the voters.";
  private static final String NO_LEADER =
      "MASTERDOWN The voters have not elected a leader yet, or cannot be reached.";

  private final String name;
  private final long timeout;
  private final Host host;
  private final Voters voters;

  private State state = State.SEARCHING;
  private @Nullable Group group;
  private NodeIdentity identity;
  private @Nullable InSync inSync;
  private boolean asking;
  private long nextQuestion;
  private long nextMark;
  private long lastAnswer;
  private boolean quorumLost;

  /** Until then a leader may rely on us. */
  private long mayLeadFrom;

  /** Since when the leader cannot be reached; -1 while it can. */
  private long lostSince = -1;

  private long standingSince;

  // Who was followed last.
  private String followed = "";
  private long followedEpoch;

  private String noted = "";

  /**
   * A node that was just started.
   *
   * @param name of its group
   * @param timeoutMillis how long nobody takes the place of a leader that is silent
   * @param identity what it knows of itself, in this incarnation
   */
  public Member(String name, long timeoutMillis, NodeIdentity identity, Host host, Voters voters) {
    this.name = name;
    this.timeout = TimeUnit.MILLISECONDS.toNanos(timeoutMillis);
    this.identity = identity;
    this.host = host;
    this.voters = voters;
    // What it has promised in an earlier incarnation, it does not know any more.
    mayLeadFrom = host.nanos() + promise();
  }

  /** For how long it takes no leader's place after it has told it how far it is. */
  private long promise() {
    return timeout + timeout / MARGIN_DIVISOR;
  }

  public State state() {
    return state;
  }

  /** What the voters said last; null before. */
  public @Nullable Group group() {
    return group;
  }

  /** How many others have what clients were told. */
  public int copies() {
    return inSync == null ? 0 : inSync.copies();
  }

  /**
   * Up to where the stream may be told to clients: all of it where this node does not lead, for
   * there it is only asked about what may be old.
   */
  public long agreed() {
    return inSync == null ? Long.MAX_VALUE : inSync.agreed(host.nanos());
  }

  /**
   * Why a command on the dataset is not run now, or null.
   *
   * @param copiesWanted how many others are to have what is written
   */
  public @Nullable String refusal(boolean isWrite, int copiesWanted, boolean staleReads) {
    Group known = group;
    if (state == State.LEADING) {
      return quorumLost ? QUORUM_LOST : isWrite && copies() < copiesWanted ? NOT_ENOUGH : null;
    }
    if (!isWrite && staleReads) {
      return null;
    }
    return state == State.FOLLOWING && known != null
        ? "READONLY This node is a follower; send the command to the leader at "
            + known.leader().address()
            + "."
        : NO_LEADER;
  }

  /** Some time has gone by. */
  public final void tick() {
    long now = host.nanos();
    if (state == State.LEADING) {
      lead(now);
      return;
    }
    if (state == State.FOLLOWING) {
      watch(now);
    }
    if (asking) {
      return;
    }
    Group known = group;
    if (state == State.STANDING && known != null) {
      campaign(known, now);
    } else if (lostSince >= 0
        && known != null
        && known.has(identity.node())
        && !isStanding(known)) {
      // So that all know who has most before one of them may lead.
      stand(known);
    } else if (now >= nextQuestion) {
      look(now);
    }
  }

  private void look(long now) {
    nextQuestion = now + timeout / LOOKS;
    if (group == null) {
      askAll();
      return;
    }
    asking = true;
    voters.look(
        name,
        answer -> {
          asking = false;
          // One that knows nothing lags behind the others.
          if (answer != null && answer.group() != null) {
            heard(answer);
          }
        });
  }

  /**
   * Has the voters answer together, by a proposal that changes nothing. What one of them says may
   * be old; a node that was started again and followed a leader of old would give up what clients
   * were told since.
   */
  private void askAll() {
    asking = true;
    String id = identity.group().isEmpty() ? NO_GROUP : identity.group();
    voters.propose(
        new Proposal.Stand(name, id, 0, identity.node(), host.end()),
        answer -> {
          asking = false;
          heard(answer);
          if (answer != null && answer.group() == null) {
            bootstrapGroup();
          }
        });
  }

  private void propose(Proposal proposal) {
    asking = true;
    voters.propose(
        proposal,
        answer -> {
          asking = false;
          heard(answer);
        });
  }

  private void heard(@Nullable Answer answer) {
    if (answer == null) {
      return;
    }
    lastAnswer = host.nanos();
    Group told = answer.group();
    Group known = group;
    if (told == null) {
      group = null;
      if (!identity.group().isEmpty()) {
        note(
            "The voters do not know this node's group '"
                + name
                + "': check consensus-voters. If the voters have lost their state, MILLRACE"
                + " CONSENSUS TAKEOVER recreates the group from this node's data");
      }
    } else if (known == null || told.version() >= known.version()) {
      learn(told);
    }
  }

  /** There is no group of this name: it begins here, unless there was one. */
  private void bootstrapGroup() {
    // Who has keys goes first.
    if (identity.group().isEmpty() && (host.hasKeys() || host.nanos() >= mayLeadFrom)) {
      propose(new Proposal.Lead(name, newGroup(), 1, self(), false));
    }
  }

  private String newGroup() {
    return identity.node() + "." + identity.incarnation();
  }

  /** Has this node lead, whoever does; where it is no member, although it may lack something. */
  public final void takeOver() {
    Group known = group;
    boolean isMember = known != null && known.has(identity.node());
    String id = identity.group().isEmpty() ? newGroup() : identity.group();
    propose(new Proposal.Lead(name, id, identity.epoch() + 1, self(), !isMember));
  }

  private Leader self() {
    return new Leader(identity.node(), identity.incarnation(), host.address());
  }

  private boolean isSelf(Leader leader) {
    return leader.node().equals(identity.node()) && leader.incarnation() == identity.incarnation();
  }

  private void learn(Group told) {
    if (!isOurs(told)) {
      return;
    }
    group = told;
    if (!identity.group().equals(told.id()) || identity.epoch() != told.epoch()) {
      identity = identity.in(told.id(), told.epoch());
      host.keep(identity);
    }
    boolean isNamed = isSelf(told.leader());
    if (state == State.LEADING) {
      if (isNamed) {
        current().learn(told);
      } else {
        host.note("Stepping down: the leader is now " + told.leader().address());
        stepDown();
      }
    }
    if (state != State.LEADING) {
      if (isNamed) {
        begin(told);
      } else {
        join(told);
      }
    }
  }

  private InSync current() {
    InSync present = inSync;
    if (present == null) {
      throw new IllegalStateException("this node is not the leader");
    }
    return present;
  }

  private boolean isOurs(Group told) {
    if (identity.group().equals(told.id()) || told.has(identity.node())) {
      return true;
    }
    if (!identity.group().isEmpty()) {
      note("This node belongs to a different group than the one the voters know as '" + name + "'");
      return false;
    }
    if (host.hasKeys()) {
      note(
          "This node has keys of its own, which would be lost if it followed "
              + told.leader().address()
              + ". To join the group, start it in an empty directory");
      return false;
    }
    return true;
  }

  private void note(String text) {
    if (!text.equals(noted)) {
      noted = text;
      host.note(text);
    }
  }

  /** This node was named: it leads as soon as nobody relies on its not doing so. */
  private void begin(Group named) {
    if (state != State.STANDING) {
      cutLink();
    }
    boolean isForOthers = host.isDiskLost() && named.members().size() > 1;
    if (host.nanos() < mayLeadFrom || isForOthers) {
      return;
    }
    host.lead();
    host.note("This node is the leader for epoch " + named.epoch());
    inSync = newInSync(host, timeout, named);
    state = State.LEADING;
    nextMark = 0;
    lostSince = -1;
  }

  /** The nodes to wait for. */
  InSync newInSync(Host of, long lease, Group led) {
    return new InSync(of, lease, led);
  }

  private void cutLink() {
    host.await();
    // It may have been told something until then.
    mayLeadFrom = Math.max(mayLeadFrom, host.lastTold() + promise());
    state = State.STANDING;
    standingSince = host.nanos();
  }

  private void stepDown() {
    host.giveUpReplies();
    host.await();
    inSync = null;
    quorumLost = false;
    state = State.SEARCHING;
    lostSince = -1;
  }

  private void join(Group told) {
    Leader leader = told.leader();
    if (leader.node().equals(identity.node())) {
      // An earlier incarnation of this node: nobody leads.
      if (state != State.STANDING && host.isWhole()) {
        cutLink();
      }
      return;
    }
    boolean isLost = told.epoch() <= followedEpoch;
    if (state == State.STANDING && isLost && told.has(identity.node())) {
      return;
    }
    if (state != State.FOLLOWING || !leader.address().equals(followed)) {
      follow(told);
    }
  }

  private void follow(Group told) {
    followed = told.leader().address();
    followedEpoch = told.epoch();
    state = State.FOLLOWING;
    lostSince = -1;
    host.note("Following " + followed + ", the leader for epoch " + told.epoch());
    host.follow(followed);
  }

  /** Looks whether the leader is still there. */
  private void watch(long now) {
    long silence = host.silence();
    if (silence >= 0 && silence < timeout) {
      lostSince = -1;
      return;
    }
    if (lostSince < 0) {
      lostSince = now;
      nextQuestion = now;
    }
    Group known = group;
    boolean mayStand = known != null && known.has(identity.node()) && host.isWhole();
    // Without voters it would leave a leader alone that waits for it.
    boolean answered = lastAnswer > lostSince;
    boolean isOver =
        silence >= 0 || (now - lostSince >= timeout / 2 && now >= host.lastTold() + promise());
    if (mayStand && answered && isOver) {
      host.note("Lost contact with leader " + followed + ": this node is now a candidate");
      cutLink();
    }
  }

  private void campaign(Group known, long now) {
    boolean isNamed = isSelf(known.leader());
    if (!isNamed && now - Math.max(lastAnswer, standingSince) >= 2 * timeout) {
      // No voter can be reached: the leader may be there, and wait for this node.
      if (!known.leader().node().equals(identity.node())) {
        follow(known);
      } else {
        look(now);
      }
    } else if (isNamed) {
      look(now);
    } else if (!isStanding(known)) {
      stand(known);
    } else if (now >= mayLeadFrom + electionDelay(known, host.end())) {
      propose(new Proposal.Lead(name, known.id(), known.epoch() + 1, self(), false));
    } else if (now >= nextQuestion) {
      look(now);
    }
  }

  private boolean isStanding(Group known) {
    Long offset = known.candidates().get(identity.node());
    return offset != null && offset == host.end();
  }

  private void stand(Group known) {
    propose(new Proposal.Stand(name, known.id(), known.epoch(), identity.node(), host.end()));
  }

  /** Who has more goes first. */
  private long electionDelay(Group known, long offset) {
    long better =
        known.candidates().entrySet().stream()
            .filter(other ->
                other.getValue() > offset
                    || (other.getValue() == offset
                        && other.getKey().compareTo(identity.node()) < 0))
            .count();
    return better * timeout / LOOKS;
  }

  private void lead(long now) {
    InSync present = current();
    if (present.copies() > 0 && host.isDiskLost()) {
      host.note(
          "Stepping down because the disk cannot be written, so that another node can become"
              + " the leader");
      stepDown();
      return;
    }
    if (now >= nextMark) {
      nextMark = now + timeout / LOOKS;
      if (!host.followers().isEmpty()) {
        present.asked(host.askFollowers(), now);
      }
    }
    present.look(host.followers(), now);
    boolean isQuorumLost = present.isQuorumLost(now);
    if (isQuorumLost && !quorumLost) {
      host.note("Cannot reach the in-sync replicas or the voters");
      host.giveUpReplies();
    }
    quorumLost = isQuorumLost;
    if (asking) {
      return;
    }
    Group known = group;
    Proposal proposal = known == null ? null : present.proposal(name, known, self(), now);
    if (proposal != null) {
      propose(proposal);
    } else if (now >= nextQuestion) {
      look(now);
    }
  }
}
