package dev.millrace.engine.consensus.member;

import dev.millrace.engine.simulation.Timeline;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A server with a log, a disk that forces it in its own time, and links to others: what {@link
 * Member} steers, without a byte of it being real.
 */
final class SimulatedNode implements Host {
  static final long MILLI = 1_000_000;
  private static final long TICK = 100 * MILLI;

  /** A write, or a question to followers; no other has its number. */
  private record Entry(long number, @Nullable String key, @Nullable String value) {}

  /** A reply that waits until what it tells of is agreed on. */
  private record Reply(long offset, Consumer<Boolean> sent) {}

  /** A connection by which one node follows another, as the other sees it. */
  private static final class Attached extends Said {
    final SimulatedNode from;
    long sent;
    boolean closed;

    Attached(SimulatedNode from, long offset) {
      super(from.identity.node(), from.address());
      this.from = from;
      this.sent = offset;
      this.applied = offset;
    }
  }

  private final int number;
  private final Simulation world;
  private final Timeline time;
  private final SplittableRandom random;

  // On its disk.
  private NodeIdentity identity;
  private List<Entry> log = new ArrayList<>();
  private int forced;

  // In its memory, and gone with its process.
  private @Nullable Member member;
  private long incarnations;
  private long startedAt;
  private double clockRate = 1;
  private final List<Attached> attached = new ArrayList<>();
  private final List<Reply> held = new ArrayList<>();
  private boolean isMaster;
  private @Nullable SimulatedNode followed;
  private @Nullable Attached link;
  private long heard;
  private long told;
  private long pausedUntil;
  private long slowDiskUntil;
  private boolean knowsOfDisk;
  private int disks;

  SimulatedNode(int number, Simulation world, SplittableRandom random) {
    this.number = number;
    this.world = world;
    this.time = world.time;
    this.random = random;
    identity = new NodeIdentity(newName(), 0, "", 0);
  }

  private String newName() {
    disks++;
    return "node" + number + "disk" + disks;
  }

  // What befalls it.

  void start() {
    identity = identity.startedAgain();
    startedAt = time.nanos();
    clockRate = 0.97 + random.nextDouble() * 0.06;
    forced = log.size();
    told = 0;
    Member begun =
        world.rules.member(Simulation.TIMEOUT_MILLIS, identity, this, world.voters.from(this));
    member = begun;
    incarnations++;
    every(TICK, begun::tick);
    every(5 * MILLI, this::pump);
  }

  private void every(long nanos, Runnable work) {
    Consumer<@Nullable Void> again =
        inThisIncarnation(_ -> {
          work.run();
          every(nanos, work);
        });
    time.afterNanos(nanos, () -> again.accept(null));
  }

  /** The process ends, and with it what was not forced to the disk. */
  void kill() {
    member = null;
    incarnations++;
    log = new ArrayList<>(log.subList(0, forced));
    List<Reply> unanswered = List.copyOf(held);
    held.clear();
    unanswered.forEach(reply -> reply.sent().accept(false));
    attached.forEach(one -> one.closed = true);
    attached.clear();
    cut();
    isMaster = false;
    pausedUntil = 0;
  }

  /** The disk is another one, without anything on it. */
  void loseDisk() {
    boolean isAnother = world.rules != Rules.ANOTHER_LOG_IS_ANOTHER_NODE;
    identity = isAnother ? new NodeIdentity(newName(), 0, "", 0) : identity;
    log = new ArrayList<>();
    forced = 0;
  }

  void pause(long nanos) {
    pausedUntil = time.nanos() + nanos;
  }

  /** The disk takes nothing for a while, which the server may know or not. */
  void slowDisk(long nanos, boolean isKnown) {
    slowDiskUntil = time.nanos() + nanos;
    knowsOfDisk = isKnown;
  }

  /** Those who cannot reach each other know it. */
  void breakConnections() {
    for (Attached one : attached) {
      one.closed |= !world.reaches(number, one.from.number);
    }
  }

  boolean leads() {
    return member != null && member.state() == Member.State.LEADING;
  }

  boolean isRunning() {
    return member != null;
  }

  String name() {
    return identity.node();
  }

  boolean isCutOffFromVoters() {
    return !world.reaches(number, Simulation.VOTERS);
  }

  /** Something that is for this incarnation of the process, and waits while that is paused. */
  <T> Consumer<@Nullable T> inThisIncarnation(Consumer<@Nullable T> work) {
    long alive = incarnations;
    return new Consumer<>() {
      @Override
      public void accept(@Nullable T value) {
        if (incarnations != alive) {
          return;
        }
        if (time.nanos() < pausedUntil) {
          time.afterNanos(pausedUntil - time.nanos(), () -> accept(value));
          return;
        }
        work.accept(value);
        release();
      }
    };
  }

  // What clients ask it.

  /**
   * A client's command.
   *
   * @param value to be written; null for a read
   * @param answer told what was read, and whether it is known to have been done
   * @return why it was refused, or null
   */
  @Nullable String ask(String key, @Nullable String value, Answered answer) {
    Member asked = member;
    if (asked == null) {
      return "connection refused";
    }
    String refusal = asked.refusal(value != null, 0, false);
    if (refusal != null) {
      return refusal;
    }
    if (value != null) {
      log.add(new Entry(world.nextNumber(), key, value));
    }
    String read = value == null ? valueOf(key) : null;
    held.add(new Reply(log.size(), known -> answer.told(known, read)));
    return null;
  }

  /** Told how a command has ended. */
  interface Answered {
    void told(boolean known, @Nullable String read);
  }

  private @Nullable String valueOf(String key) {
    Map<String, String> values = new HashMap<>();
    for (Entry entry : log) {
      if (entry.key() != null) {
        values.put(entry.key(), entry.value());
      }
    }
    return values.get(key);
  }

  private void release() {
    Member alive = member;
    if (alive == null || held.isEmpty()) {
      return;
    }
    long agreed = alive.agreed();
    while (!held.isEmpty() && held.getFirst().offset() <= agreed) {
      held.removeFirst().sent().accept(true);
    }
  }

  // The stream, from node to node.

  private void pump() {
    long size = log.size();
    if (time.nanos() >= slowDiskUntil && forced < size) {
      Consumer<@Nullable Void> done =
          inThisIncarnation(_ -> {
            forced = Math.max(forced, (int) Math.min(size, log.size()));
            acknowledge();
          });
      time.afterNanos(random.nextLong(3 * MILLI), () -> done.accept(null));
    }
    attached.removeIf(one -> one.closed);
    for (Attached one : attached) {
      send(one);
    }
    if (time.nanos() - told > 1_000 * MILLI) {
      acknowledge();
    }
    reconnect();
  }

  private void send(Attached to) {
    if (!world.reaches(number, to.from.number)) {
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

  /** Brings something over a connection in order, or breaks it. */
  private void deliver(Attached by, Runnable message) {
    time.afterNanos(
        MILLI,
        () -> {
          if (!by.closed) {
            message.run();
          }
        });
  }

  private void receive(Attached by, int from, List<Entry> entries) {
    Consumer<@Nullable Void> taken =
        inThisIncarnation(_ -> {
          if (link == by && !by.closed && from == log.size()) {
            log.addAll(entries);
            heard = time.nanos();
            acknowledge();
          }
        });
    taken.accept(null);
  }

  private void acknowledge() {
    Attached by = link;
    SimulatedNode to = followed;
    if (by == null || to == null || by.closed || !world.reaches(number, to.number)) {
      return;
    }
    told = time.nanos();
    long applied = log.size();
    long durable = forced;
    deliver(
        by,
        () ->
            to.inThisIncarnation(
                    _ -> {
                      by.applied = Math.max(by.applied, applied);
                      by.durable = Math.max(by.durable, durable);
                    })
                .accept(null));
  }

  private void reconnect() {
    SimulatedNode to = followed;
    Attached present = link;
    if (to == null || (present != null && !present.closed) || random.nextInt(8) != 0) {
      return;
    }
    link = null;
    if (!to.isMaster || !world.reaches(number, to.number) || time.nanos() < to.pausedUntil) {
      return;
    }
    // Back to where the two streams part, and on from there.
    int common = 0;
    while (common < log.size()
        && common < to.log.size()
        && log.get(common).equals(to.log.get(common))) {
      common++;
    }
    log = new ArrayList<>(log.subList(0, common));
    forced = Math.min(forced, common);
    told = time.nanos();
    heard = time.nanos();
    Attached begun = new Attached(this, common);
    link = begun;
    to.attached.add(begun);
  }

  private void cut() {
    Attached present = link;
    if (present != null) {
      present.closed = true;
    }
    link = null;
    followed = null;
  }

  // What the member asks of its server.

  @Override
  public long nanos() {
    return (long) ((time.nanos() - startedAt) * clockRate);
  }

  private long byOwnClock(long at) {
    return at == 0 ? 0 : (long) ((at - startedAt) * clockRate);
  }

  @Override
  public long end() {
    return log.size();
  }

  @Override
  public long durable() {
    return forced;
  }

  @Override
  public boolean hasKeys() {
    return log.stream().anyMatch(entry -> entry.key() != null);
  }

  @Override
  public boolean isWhole() {
    return true;
  }

  @Override
  public boolean isDiskLost() {
    return knowsOfDisk && time.nanos() < slowDiskUntil;
  }

  @Override
  public String address() {
    return Integer.toString(number);
  }

  @Override
  public void await() {
    isMaster = false;
    attached.forEach(one -> one.closed = true);
    attached.clear();
    cut();
  }

  @Override
  public long lastTold() {
    return byOwnClock(told);
  }

  @Override
  public void follow(String address) {
    await();
    followed = world.node(address);
  }

  @Override
  public long silence() {
    Attached present = link;
    return present == null || present.closed ? -1 : (long) ((time.nanos() - heard) * clockRate);
  }

  @Override
  public void lead() {
    await();
    isMaster = true;
  }

  @Override
  public long askFollowers() {
    log.add(new Entry(world.nextNumber(), null, null));
    return log.size();
  }

  @Override
  public List<Follower> followers() {
    return List.copyOf(attached.stream().filter(one -> !one.closed).toList());
  }

  @Override
  public void giveUpReplies() {
    if (world.rules == Rules.WHO_LEADS_NO_MORE_DOES_NOT_KNOW) {
      return;
    }
    List<Reply> unanswered = List.copyOf(held);
    held.clear();
    unanswered.forEach(reply -> reply.sent().accept(false));
  }

  @Override
  public void keep(NodeIdentity newIdentity) {
    identity = newIdentity;
  }

  @Override
  public void note(String text) {
    world.note(identity.node() + ": " + text);
  }
}
