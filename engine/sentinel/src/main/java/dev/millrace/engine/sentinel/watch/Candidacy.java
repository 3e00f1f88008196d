package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.sentinel.watch.Failover.Cause;
import dev.millrace.engine.sentinel.watch.Failover.State;
import dev.millrace.engine.sentinel.watch.World.Level;
import dev.millrace.engine.statefile.StateFileWriter;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/** Starts failovers and waits for this Sentinel to be elected leader. */
final class Candidacy {
  private static final DateTimeFormatter LOG_TIME =
      DateTimeFormatter.ofPattern("EEE MMM ppd HH:mm:ss yyyy", Locale.ROOT);

  private final World world;
  private final Clock clock;
  private final Self self;
  private final Votes votes;
  private final StateFileWriter stateFile;
  private final Events events;

  Candidacy(
      World world, Clock clock, Self self, Votes votes, StateFileWriter stateFile, Events events) {
    this.world = world;
    this.clock = clock;
    this.self = self;
    this.votes = votes;
    this.stateFile = stateFile;
    this.events = events;
  }

  /** Starts a failover if the master is ODOWN and there was no recent attempt. */
  void beginIfDue(Master master) {
    if (!master.isObjectivelyDown || master.failover != null) {
      return;
    }
    long pause = master.settings.failoverTimeout * 2;
    if (clock.since(master.failoverAt) >= pause) {
      begin(master, Cause.MASTER_DOWN);
    } else if (master.delayLoggedFor != master.failoverAt) {
      master.delayLoggedFor = master.failoverAt;
      Instant next = Instant.ofEpochMilli(world.now() + pause - clock.since(master.failoverAt));
      world.log(
          Level.WARNING,
          "Next failover delay: I will not start a failover before "
              + LOG_TIME.format(next.atZone(ZoneId.systemDefault())));
    }
  }

  /** Starts a failover in a new epoch. */
  Failover begin(Master master, Cause cause) {
    votes.advanceEpoch(self.epoch + 1, master);
    events.emit(Level.WARNING, "+try-failover", master);
    votes.delay(master);
    Failover failover = new Failover(self.epoch, cause, clock.now());
    master.failover = failover;
    return failover;
  }

  /** Proceeds once this Sentinel is elected, or aborts on timeout. */
  void tick(Master master, Failover failover) {
    if (failover.epoch != self.epoch) {
      // Move the election to the latest epoch, because Sentinels grant no votes in older epochs.
      // Each epoch still has at most one leader.
      failover.epoch = self.epoch;
      failover.retryAt = Clock.NEVER;
    }
    String leader = votes.leader(master, failover.epoch);
    // The master may have recovered by the time the votes arrive.
    boolean isWanted = master.isObjectivelyDown && leader.equalsIgnoreCase(self.id);
    boolean mayLead = failover.isForced || isWanted;
    if (mayLead && stateFile.isSaved(self.epochChange)) {
      events.emit(Level.WARNING, "+elected-leader", master);
      if (self.crashes.contains(Self.Crash.AFTER_ELECTION)) {
        world.crash();
      }
      failover.enter(State.SELECT_SLAVE, clock.now());
      events.emit(Level.WARNING, "+failover-state-select-slave", master);
      return;
    }
    long limit = Math.min(clock.period(Period.ELECTION), master.settings.failoverTimeout);
    if (clock.since(failover.isForced ? failover.stateSince : master.failoverAt) > limit) {
      failover.obstacle = "this Sentinel cannot save its config file. Check server logs.";
      events.emit(Level.WARNING, "-failover-abort-not-elected", master);
      master.failover = null;
    } else if (votes.areSplit(master, failover.epoch)) {
      retry(master, failover);
    }
  }

  /** Retries a split vote in a new epoch, after a random delay to avoid another split. */
  private void retry(Master master, Failover failover) {
    if (failover.retryAt == Clock.NEVER) {
      failover.retryAt = clock.now() + world.random(Votes.MAX_DELAY);
    } else if (clock.now() >= failover.retryAt) {
      votes.advanceEpoch(self.epoch + 1, master);
    }
  }
}
