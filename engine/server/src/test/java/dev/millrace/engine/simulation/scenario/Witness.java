package dev.millrace.engine.simulation.scenario;

import static dev.millrace.engine.simulation.scenario.Event.BRIEFLY_HUNG_DISK;
import static dev.millrace.engine.simulation.scenario.Event.DOWN;
import static dev.millrace.engine.simulation.scenario.Event.EVICTS_ANY_KEY;
import static dev.millrace.engine.simulation.scenario.Event.FAILING_DISK;
import static dev.millrace.engine.simulation.scenario.Event.FILE_REMOVED;
import static dev.millrace.engine.simulation.scenario.Event.HUNG_DISK;
import static dev.millrace.engine.simulation.scenario.Event.NO_AOF;
import static dev.millrace.engine.simulation.scenario.Event.RECONFIGURATION;
import static dev.millrace.engine.simulation.scenario.Event.ROLE_CHANGE;
import static dev.millrace.engine.simulation.scenario.Event.SLOW_DISK;
import static dev.millrace.engine.simulation.scenario.Event.TIGHT_DISK;
import static dev.millrace.engine.simulation.scenario.Event.UNSAVED_SHUTDOWN;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.simulation.machine.RespClient;
import dev.millrace.engine.simulation.machine.World;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * A client that checks the durability guarantees in the docs section "When a write is safe". It
 * writes increasing numbers to one key on the master, using SET with the GET option. If the
 * returned old value is too low, the master has lost a write.
 *
 * <p>This client sometimes sends FLUSHALL as one of its writes. No other client may send FLUSHALL,
 * because that would look like a lost write.
 */
final class Witness {
  private static final String KEY = "witness";
  private static final long KILL_WINDOW_NANOS = Duration.ofMillis(10).toNanos();
  private static final long EVERYSEC_WINDOW_NANOS = Duration.ofMillis(1200).toNanos();

  /** A kind of failure that can lose writes. The durability guarantees differ for each kind. */
  private enum Threat {
    NONE,
    KILL,
    POWER_CUT,
    PROMOTION
  }

  private record Write(long number, long acknowledgedNanos) {}

  private final World world;
  private final Deployment deployment;
  private final Draw draw;
  private final boolean flushes;

  /**
   * Maps each kind of failure to a write's sequence number. All writes up to that number must
   * survive such a failure.
   */
  private final Map<Threat, Long> safe = new EnumMap<>(Threat.class);

  /**
   * The acknowledged writes that must reach the master's AOF. The list is cleared when the master
   * restarts, and when that guarantee ends, for example because the AOF is disabled.
   */
  private final List<Write> logged = new ArrayList<>();

  private long lastNumber;
  private long lastFlush;
  private long changedNanos;
  private long verifiedNanos;
  private long finishNanos = Long.MAX_VALUE;

  Witness(World world, Deployment deployment, Draw draw) {
    this.world = world;
    this.deployment = deployment;
    this.draw = draw;
    this.flushes = draw.oneIn(2);
    deployment.members().forEach(member -> member.onEnd(end -> ended(member, end)));
  }

  /**
   * Asks the write loop in {@link #run} to stop. The loop first completes a final {@code SET ...
   * GET}, whose reply shows whether an earlier write was lost.
   */
  void finish() {
    finishNanos = world.nanos();
  }

  void run() {
    int pauseMillisMax = draw.logUniform(100, 1000);
    while (verifiedNanos < finishNanos) {
      Member master = deployment.master();
      try (RespClient client = master.connect()) {
        while (verifiedNanos < finishNanos && master.equals(deployment.master())) {
          write(master, client);
          world.sleep(draw.millis(1, pauseMillisMax));
        }
      } catch (IOException e) {
        world.sleep(Duration.ofMillis(50));
      }
    }
  }

  private void write(Member master, RespClient client) throws IOException {
    long number = ++lastNumber;
    long sentNanos = world.nanos();
    boolean isFlush = flushes && draw.oneIn(20);
    if (isFlush) {
      lastFlush = number;
      master.trace("FLUSHALL as write " + number);
    }
    Reply reply =
        isFlush ? client.call("FLUSHALL") : client.call("SET", KEY, Long.toString(number), "GET");
    if (reply instanceof Reply.Failure || changedNanos >= sentNanos) {
      return;
    }
    if (!isFlush) {
      verify(master, reply);
      verifiedNanos = sentNanos;
    }
    acknowledged(master, number, sentNanos);
    if (isFlush
        && savesRdb(master, sentNanos)
        && master.settings.hasSavePoints()
        && !master.events.since(sentNanos, TIGHT_DISK, FAILING_DISK)) {
      durable(number);
    }
    if (draw.oneIn(10)) {
      awaitDurability(master, client, number, sentNanos);
    }
  }

  private void verify(Member master, Reply previous) {
    long minExpected = safeFrom(Threat.NONE);
    if (previous instanceof Reply.Text text) {
      master.require(
          Long.parseLong(text.text()) >= minExpected,
          "has lost the acknowledged write " + minExpected + " and has " + text.text());
    } else {
      master.require(
          lastFlush >= minExpected || deployment.since(0, EVICTS_ANY_KEY),
          "has lost the acknowledged write " + minExpected + " and all before it");
    }
  }

  private void acknowledged(Member master, long number, long sentNanos) {
    raise(Threat.NONE, number);
    if (master.events.since(sentNanos, NO_AOF, FILE_REMOVED, RECONFIGURATION)) {
      logged.clear();
      return;
    }
    // Even if replies do not wait for the AOF, the master accepts no writes while it lags by more
    // than 10 ms. It has accepted this write. So writes acknowledged at least 10 ms before we sent
    // this one are in the AOF, and must
    // survive SIGKILL.
    raise(Threat.KILL, loggedBefore(sentNanos - KILL_WINDOW_NANOS));
    logged.add(new Write(number, world.nanos()));
    if (master.settings.is("appendfsync", "always")) {
      durable(number);
    } else if (!master.settings.is("aof-write-before-reply", "no")) {
      raise(Threat.KILL, number);
    }
  }

  /**
   * Sends WAIT, WAITAOF or SAVE, and records what the reply guarantees for the given write. After a
   * successful WAIT, the write must survive a promotion. After a successful WAITAOF or SAVE, it
   * must survive a kill or a power failure.
   */
  private void awaitDurability(Member master, RespClient client, long number, long sentNanos)
      throws IOException {
    int replicas = deployment.replicas().size();
    if (draw.oneIn(2)) {
      Reply reply = client.call("WAIT", Integer.toString(replicas), "100");
      if (reply.equals(new Reply.Number(replicas))
          && changedNanos < sentNanos
          && !deployment.since(sentNanos, DOWN, ROLE_CHANGE)) {
        raise(Threat.PROMOTION, number);
      }
    } else if (master.settings.is("appendonly", "yes")) {
      if (client.call("WAITAOF", "1", "0", "200") instanceof Reply.Items counts
          && counts.all().getFirst().equals(new Reply.Number(1))
          && changedNanos < sentNanos
          && !master.events.since(sentNanos, NO_AOF, FILE_REMOVED)) {
        durable(number);
      }
    } else if (client.call("SAVE") instanceof Reply.Status && savesRdb(master, sentNanos)) {
      durable(number);
    }
  }

  private boolean savesRdb(Member master, long sinceNanos) {
    return changedNanos < sinceNanos
        && master.settings.is("appendonly", "no")
        && !master.events.since(sinceNanos, RECONFIGURATION);
  }

  private void ended(Member member, Member.End end) {
    safe.remove(Threat.PROMOTION);
    if (!member.equals(deployment.master())) {
      return;
    }
    switch (end) {
      case CLEAN_EXIT -> {
        boolean hasAof = !member.events.isOngoing(NO_AOF, FILE_REMOVED);
        boolean hasSaved =
            member.settings.is("appendonly", "no")
                && member.settings.hasSavePoints()
                && !member.events.since(member.startedNanos(), UNSAVED_SHUTDOWN, RECONFIGURATION);
        if ((hasAof || hasSaved) && member.hadBeenReady()) {
          durable(safeFrom(Threat.NONE));
        }
        applyFailure(Threat.KILL);
      }
      case FAILURE -> {
        raiseByAge(member, Threat.KILL, KILL_WINDOW_NANOS);
        if (member.settings.is("appendfsync", "everysec")) {
          raiseByAge(member, Threat.POWER_CUT, EVERYSEC_WINDOW_NANOS);
        }
        applyFailure(Threat.KILL);
      }
      case POWER_CUT -> applyFailure(Threat.POWER_CUT);
      case WIPE -> resetGuarantees();
    }
  }

  /**
   * Requires old writes to survive the given kind of failure. A write is old if it was acknowledged
   * at least {@code windowNanos} ago.
   *
   * <p>Does nothing after a recent disk fault or reconfiguration, or while the AOF is being
   * replaced.
   */
  private void raiseByAge(Member master, Threat threat, long windowNanos) {
    if (!master.events.within(
            Duration.ofSeconds(3),
            SLOW_DISK,
            HUNG_DISK,
            BRIEFLY_HUNG_DISK,
            TIGHT_DISK,
            RECONFIGURATION)
        && !master.events.isOngoing(Event.UNSETTLED)
        && !master.events.since(master.startedNanos(), FAILING_DISK)) {
      raise(threat, loggedBefore(world.nanos() - windowNanos));
    }
  }

  /**
   * Stops requiring that past writes survive a restart of the master, because they may be missing
   * from its disk. A running master must still have them in memory.
   */
  void resetDiskGuarantees() {
    if (deployment.master().events.isOngoing(DOWN)) {
      safe.clear();
    }
    safe.remove(Threat.KILL);
    safe.remove(Threat.POWER_CUT);
    logged.clear();
    changedNanos = world.nanos();
  }

  /**
   * Records that a replica was promoted without FAILOVER. Such a promotion may lose any write that
   * WAIT has not confirmed.
   */
  void promoted() {
    applyFailure(Threat.PROMOTION);
    resetDiskGuarantees();
  }

  void resetGuarantees() {
    safe.clear();
    resetDiskGuarantees();
  }

  private void applyFailure(Threat threat) {
    long survivor = safeFrom(threat);
    safe.replaceAll((_, number) -> Math.min(number, survivor));
    logged.clear();
    changedNanos = world.nanos();
  }

  private long loggedBefore(long nanos) {
    return logged.reversed().stream()
        .filter(write -> write.acknowledgedNanos() <= nanos)
        .mapToLong(Write::number)
        .findFirst()
        .orElse(0);
  }

  private void durable(long number) {
    raise(Threat.KILL, number);
    raise(Threat.POWER_CUT, number);
  }

  private void raise(Threat threat, long number) {
    safe.merge(threat, number, Math::max);
  }

  private long safeFrom(Threat threat) {
    return safe.getOrDefault(threat, 0L);
  }
}
