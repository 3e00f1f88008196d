package dev.millrace.engine.consensus.member;

import dev.millrace.engine.pipeline.CommitOffset;
import dev.millrace.engine.pipeline.GatedReplies;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A simulated server with a replication stream, asynchronous fsyncs and links to other nodes. It
 * uses the production code for the reply gate and for sending and tracking ACKs.
 */
final class SimulatedNode extends SimulatedProcess implements PlainHost {
  /** Used while the node is down. Reports nothing as committed, so clients get no replies. */
  private static final CommitOffset.Source DOWN =
      new CommitOffset.Source() {
        @Override
        public boolean isLeader() {
          return true;
        }

        @Override
        public long committed() {
          return CommitOffset.NOTHING;
        }
      };

  static final long MILLI = 1_000_000;
  private static final long TICK = 100 * MILLI;

  /** A snapshot of the node's volume. */
  record Disk(NodeIdentity identity, List<Entry> log) {}

  long timeoutMillis = Simulation.TIMEOUT_MILLIS;
  int priority = Profile.UNKNOWN.priority();

  /** Extra latency added to each fsync. */
  long fsyncNanos;

  /** If true, replication data and voter replies do not reach this node. Other traffic does. */
  boolean isStreamStuck;

  private final int number;
  private final Simulation world;

  private final SplittableRandom random;

  // Persistent state.
  private NodeIdentity identity;
  private List<Entry> log = new ArrayList<>();
  private int fsynced;

  // Volatile state, lost in a crash.
  private @Nullable Member member;

  private final List<SimulatedLink> attached = new ArrayList<>();
  private GatedReplies replies = new GatedReplies(DOWN);
  private Message.@Nullable Hello hello;
  private boolean isFirstAttempt;
  private boolean isTickDue;
  private boolean isMaster;
  private @Nullable SimulatedNode followed;
  private @Nullable SimulatedLink link;
  private long lastReceivedNanos;
  private boolean receivedOnLink;
  private long lastAckNanos;

  private long slowDiskUntil;
  private boolean isStallDetected;
  private int disks;

  SimulatedNode(int number, Simulation world, SplittableRandom random) {
    super(world.time);
    this.number = number;
    this.world = world;

    this.random = random;
    identity = new NodeIdentity(newName(), 0, "", 0);
  }

  @Override
  public String newName() {
    disks++;
    return "node" + number + "disk" + disks;
  }

  // Lifecycle and faults

  void start() {
    identity = identity.restarted(random.nextLong(1, 1_000_000), timeoutMillis);
    beginIncarnation(0.97 + random.nextDouble() * 0.06);
    fsynced = log.size();
    lastAckNanos = 0;
    lastReceivedNanos = 0;
    isTickDue = false;
    Member created = world.rules.member(timeoutMillis, identity, this, world.voters.from(this));
    member = created;
    replies = new GatedReplies(created);
    every(TICK, created::tick);
    every(5 * MILLI, this::pump);
  }

  /** Crashes the process, losing all writes that were not fsynced. */
  void kill() {
    member = null;
    endIncarnation();
    log = new ArrayList<>(log.subList(0, fsynced));
    // Drop the replies that are waiting for a commit. Their clients will time out.
    replies = new GatedReplies(DOWN);
    attached.forEach(one -> one.closed = true);
    attached.clear();
    closeLink();
    isMaster = false;
  }

  /** Replaces the disk with an empty one. */
  void loseDisk() {
    boolean isAnother = world.rules != Rules.ANOTHER_LOG_IS_ANOTHER_NODE;
    identity = isAnother ? new NodeIdentity(newName(), 0, "", 0) : identity;
    log = new ArrayList<>();
    fsynced = 0;
  }

  Disk snapshot() {
    return new Disk(identity, List.copyOf(log.subList(0, fsynced)));
  }

  boolean hasAllOf(Disk disk) {
    return Collections.indexOfSubList(log, disk.log) == 0;
  }

  void restore(Disk disk) {
    identity = disk.identity;
    log = new ArrayList<>(disk.log);
    fsynced = log.size();
  }

  /** Starts an empty standalone master, unrelated to the group, at this node's address. */
  void startAsUnrelatedMaster() {
    isMaster = true;
  }

  /** Simulates a graceful shutdown by SIGTERM. */
  void stop() {
    Member alive = member;
    if (alive == null || world.rules == Rules.A_PLANNED_STOP_HANDS_OVER) {
      kill();
      return;
    }
    alive.leave();
    every(
        MILLI,
        () -> {
          if (alive.hasLeft()) {
            kill();
          }
        });
  }

  /** Runs MILLRACE CONSENSUS TAKEOVER. */
  void takeOver() {
    boolean isForced = world.rules == Rules.A_TAKEOVER_IS_NOT_FORCED;
    if (member != null) {
      member.takeOver(
          isForced ? Takeover.Mode.FORCE : Takeover.Mode.SAFE,
          outcome -> info("takeover: " + outcome.text()));
    }
  }

  /** Simulates a long command: the node pauses, but keeps telling its peers that it is busy. */
  void runLongCommand(long nanos) {
    Member busy = member;
    if (busy == null || isPaused()) {
      return;
    }

    for (long at = 150 * MILLI;
        at < nanos && world.rules != Rules.A_BUSY_NODE_IS_EXCUSED;
        at += TICK) {
      time.afterNanos(
          at, () -> busy.peers().busyNotices().forEach((to, notice) -> send(to, notice, _ -> {})));
    }
    pause(nanos);
    time.afterNanos(nanos - 1, () -> busy.peers().wasBusy(nanos));
  }

  /** Stalls fsyncs for {@code nanos}. The server notices only if {@code isDetected} is true. */
  void slowDisk(long nanos, boolean isDetected) {
    slowDiskUntil = time.nanos() + nanos;
    isStallDetected = isDetected;
  }

  /** Closes the replication links that cross a partition. */
  void breakConnections() {
    for (SimulatedLink one : attached) {
      one.closed |= !world.reaches(number, one.from.number);
    }
  }

  boolean leads() {
    return member != null && member.state() == Member.State.LEADING;
  }

  boolean isRunning() {
    return member != null || isMaster;
  }

  String name() {
    return identity.node();
  }

  boolean isPartitionedFromVoters() {
    return isStreamStuck || !world.reaches(number, Simulation.VOTERS);
  }

  @Override
  void roundEnded() {
    replies.release(leads() || !world.followerReads ? end() : 0);
  }

  // Client requests

  /**
   * Runs a client command.
   *
   * @param value the value to write, or null for a read
   * @param listener receives the value read and whether the outcome is known
   * @return the error if the command was rejected, otherwise null
   */
  @Nullable String execute(String key, @Nullable String value, ReplyListener listener) {
    Member running = member;
    if (running == null) {
      return "connection refused";
    }
    String refusal = running.availability().refusal(value != null, world.minReplicas, false);
    if (refusal != null) {
      return refusal;
    }
    if (value != null) {
      log.add(new Entry(world.nextNumber(), key, value));
    }
    String read = value == null ? Entry.valueOf(key, log) : null;
    int end = log.size();
    boolean isOnFollower = !leads();
    replies.reply(
        end,
        known -> {
          if (known && value != null && world.minReplicas > 0) {
            long copies = world.nodes().stream().filter(node -> node.fsynced >= end).count();
            world.require(copies > world.minReplicas, "an acknowledged write has its copies");
          }
          world.followerReadsServed += known && isOnFollower ? 1 : 0;
          listener.onReply(known, read);
        });
    return null;
  }

  /** Receives the outcome of a command. */
  interface ReplyListener {
    void onReply(boolean known, @Nullable String read);
  }

  // Replication

  private void pump() {
    long size = log.size();
    if (time.nanos() >= slowDiskUntil && fsynced < size) {
      Consumer<@Nullable Void> done =
          inThisIncarnation(_ -> {
            fsynced = Math.max(fsynced, (int) Math.min(size, log.size()));
            advance();
          });
      time.afterNanos(fsyncNanos + random.nextLong(3 * MILLI), () -> done.accept(null));
    }
    attached.removeIf(one -> one.closed);
    for (SimulatedLink one : attached) {
      send(one);
    }
    if (time.nanos() - lastAckNanos > 1_000 * MILLI) {
      acknowledge();
    }
    reconnect();
  }

  private void send(SimulatedLink to) {
    if (to.from.isStreamStuck || !world.reaches(number, to.from.number)) {
      return;
    }
    int from = (int) to.sent;
    if (from >= log.size()) {
      return;
    }
    List<Entry> next = List.copyOf(log.subList(from, log.size()));
    to.sent = log.size();
    deliver(to, () -> to.from.receive(to, from, next));
  }

  /** Delivers a message in order, unless the link closes first. */
  private void deliver(SimulatedLink by, Runnable message) {
    time.afterNanos(
        MILLI,
        () -> {
          if (!by.closed) {
            message.run();
          }
        });
  }

  private void receive(SimulatedLink by, int from, List<Entry> entries) {
    Consumer<@Nullable Void> taken =
        inThisIncarnation(_ -> {
          if (link == by && !by.closed && from == log.size()) {
            log.addAll(entries);
            lastReceivedNanos = time.nanos();
            receivedOnLink = true;
            if (entries.stream().anyMatch(entry -> entry.key() == null)) {
              by.sender.getackReceived();
            }
            advance();
          }
        });
    taken.accept(null);
  }

  private void advance() {
    if (link != null && link.sender.advance(log.size(), fsynced)) {
      acknowledge();
    }
  }

  private void acknowledge() {
    SimulatedLink by = link;
    SimulatedNode to = followed;
    if (by == null || to == null || by.closed || !world.reaches(number, to.number)) {
      return;
    }
    lastAckNanos = time.nanos();
    List<String> ack = by.sender.ack();
    deliver(
        by,
        () ->
            to.inThisIncarnation(
                    _ -> {
                      by.receiver.receive(ack);
                      Optional.ofNullable(to.member)
                          .map(Member::peers)
                          .ifPresent(Peers::acknowledged);
                    })
                .accept(null));
  }

  private void reconnect() {
    SimulatedNode to = followed;
    SimulatedLink current = link;
    if (to == null
        || (current != null && !current.closed)
        || !(isFirstAttempt || random.nextInt(8) == 0)) {
      return;
    }
    isFirstAttempt = false;
    link = null;
    if (!to.isMaster || !world.reaches(number, to.number) || to.isPaused()) {
      return;
    }
    Message.Hello greeting = Objects.requireNonNull(hello);
    Verdict verdict = to.handle(greeting);
    if (verdict != Verdict.OK && world.rules != Rules.THE_LINK_CHECKS_THE_LEADER) {
      refused(greeting, verdict);
      return;
    }
    // Roll back to the divergence point and resume from there.
    int common = Entry.commonPrefix(log, to.log);
    log = new ArrayList<>(log.subList(0, common));
    fsynced = Math.min(fsynced, common);
    lastAckNanos = time.nanos();
    SimulatedLink created = new SimulatedLink(this, greeting, common);
    link = created;
    receivedOnLink = false;
    to.attached.add(created);
    advance();
  }

  private Verdict handle(Message message) {
    Message received = Objects.requireNonNull(Message.of(message.text()));
    Verdict verdict = member == null ? Verdict.UNREACHABLE : member.peers().receive(received);
    boolean isHidden = world.rules == Rules.A_CLONE_TAKES_ANOTHER_NAME;
    return verdict == Verdict.DUPLICATE && isHidden ? Verdict.NOT_LEADER : verdict;
  }

  private void refused(Message.Hello greeting, Verdict verdict) {
    Objects.requireNonNull(member).refused(greeting, verdict);
  }

  private void closeLink() {
    SimulatedLink current = link;
    if (current != null) {
      current.closed = true;
    }
    link = null;
    followed = null;
  }

  // Host implementation

  @Override
  public long end() {
    return log.size();
  }

  @Override
  public long durable() {
    return fsynced;
  }

  @Override
  public boolean hasKeys() {
    return log.stream().anyMatch(entry -> entry.key() != null);
  }

  @Override
  public boolean mayBePromoted() {
    return true;
  }

  @Override
  public boolean isDiskFailing() {
    return isStallDetected && time.nanos() < slowDiskUntil;
  }

  @Override
  public String address() {
    return Integer.toString(number);
  }

  @Override
  public void awaitLeader() {
    isMaster = false;
    attached.forEach(one -> one.closed = true);
    attached.clear();
    closeLink();
  }

  @Override
  public long lastHeard() {
    return byOwnClock(lastReceivedNanos);
  }

  @Override
  public void follow(String address, Message.Hello greeting) {
    awaitLeader();
    followed = world.node(address);
    hello = greeting;
    isFirstAttempt = true;
  }

  @Override
  public long leaderIdleNanos() {
    boolean isUp = link != null && !link.closed && receivedOnLink;
    return isUp ? nanos() - byOwnClock(lastReceivedNanos) : -1;
  }

  @Override
  public void lead() {
    awaitLeader();
    isMaster = true;
  }

  @Override
  public long requestAcks() {
    log.add(new Entry(world.nextNumber(), null, null));
    return log.size();
  }

  @Override
  public List<Follower> followers() {
    return List.copyOf(attached.stream().filter(one -> !one.closed).toList());
  }

  @Override
  public void failHeldReplies() {
    if (world.rules != Rules.WHO_LEADS_NO_MORE_DOES_NOT_KNOW) {
      replies.failHeld();
    }
  }

  @Override
  public void tickSoon() {
    if (!isTickDue) {
      isTickDue = true;
      after(
          3 * MILLI,
          () -> {
            isTickDue = false;
            Objects.requireNonNull(member).tick();
          });
    }
  }

  @Override
  public String replicationId() {
    return log.isEmpty() ? "0" : Long.toString(log.getLast().number());
  }

  @Override
  public boolean contains(String replicationId, long offset) {
    return offset <= log.size()
        && log.get((int) offset - 1).number() == Long.parseLong(replicationId);
  }

  @Override
  public boolean isStuck() {
    return false;
  }

  @Override
  public int minReplicas() {
    return world.rules == Rules.WAITING_WRITES_NEED_THEIR_COPIES ? 0 : world.minReplicas;
  }

  @Override
  public void send(String address, Message message, Consumer<Verdict> then) {
    SimulatedNode to = world.node(address);
    Consumer<@Nullable Verdict> once =
        once(verdict -> then.accept(Objects.requireNonNullElse(verdict, Verdict.UNREACHABLE)));
    time.afterNanos(1_000 * MILLI, () -> once.accept(null));
    if (world.reaches(number, to.number)) {
      Consumer<@Nullable Void> delivery =
          to.inThisIncarnation(_ -> {
            Verdict verdict = to.handle(message);
            time.afterNanos(MILLI, () -> once.accept(verdict));
          });
      time.afterNanos(MILLI + random.nextLong(4 * MILLI), () -> delivery.accept(null));
    }
  }

  @Override
  public void confirmReads(String address, Message.Reads reads, Consumer<Verdict> then) {
    SimulatedNode to = world.node(address);
    if (world.reaches(number, to.number)) {
      Consumer<@Nullable Verdict> reply =
          once(verdict -> then.accept(Objects.requireNonNull(verdict)));
      to.after(
          MILLI,
          () -> to.confirm(reads, verdict -> time.afterNanos(MILLI, () -> reply.accept(verdict))));
    }
  }

  private void confirm(Message.Reads reads, Consumer<Verdict> then) {
    Verdict verdict = handle(reads);
    boolean waits = world.rules != Rules.A_FOLLOWERS_READ_WAITS_FOR_THE_COMMIT;
    if (waits && member != null && member.peers().mustCommitFirst(reads, verdict)) {
      replies.reply(log.size(), known -> then.accept(known ? verdict : Verdict.UNREACHABLE));
    } else {
      then.accept(verdict);
    }
  }

  @Override
  public void failReads(String error) {
    replies.failHeld();
  }

  @Override
  public boolean servesFollowerReads() {
    return world.followerReads;
  }

  @Override
  public boolean isLinkUp() {
    return link != null && !link.closed;
  }

  @Override
  public Profile profile() {
    return new Profile(priority, "", Set.of(), "");
  }

  @Override
  public void warn(String text) {
    info(text);
  }

  @Override
  public void saveIdentity(NodeIdentity newIdentity) {
    identity = newIdentity;
  }

  @Override
  public void info(String text) {
    world.note(identity.node() + ": " + text);
  }
}
