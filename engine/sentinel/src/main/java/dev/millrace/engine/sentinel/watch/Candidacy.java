package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.sentinel.watch.Failover.Cause;
import dev.millrace.engine.sentinel.watch.Failover.State;
import dev.millrace.engine.sentinel.watch.World.Level;
import dev.millrace.engine.statefile.StateFileWriter;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;

/** Begins to replace masters, and waits until enough Sentinels want this one to go on. */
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

  /** Begins when enough Sentinels hold the master to be down, and nobody has begun lately. */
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

  /** Begins now. */
  void begin(Master master, Cause cause) {
    votes.reach(self.epoch + 1, master);
    events.tell(Level.WARNING, "+try-failover", master);
    votes.delay(master);
    master.failover = new Failover(self.epoch, cause, clock.now());
  }

  /** Goes on once this Sentinel is elected, and gives up when that takes too long. */
  void tick(Master master, Failover failover) {
    if (failover.epoch != self.epoch) {
      // Votes are given in the latest epoch only, and no two leaders may have one epoch.
      failover.epoch = self.epoch;
      failover.retryAt = Clock.NEVER;
    }
    String leader = votes.leader(master, failover.epoch);
    // Votes may be late: the master can be back by then.
    boolean isWanted = master.isObjectivelyDown && leader.equalsIgnoreCase(self.id);
    boolean mayLead = failover.isForced || isWanted;
    if (mayLead && stateFile.isSaved(self.epochChange)) {
      events.tell(Level.WARNING, "+elected-leader", master);
      if (self.crashes.contains(Self.Crash.AFTER_ELECTION)) {
        world.crash();
      }
      failover.enter(State.SELECT_SLAVE, clock.now());
      events.tell(Level.WARNING, "+failover-state-select-slave", master);
      return;
    }
    long limit = Math.min(clock.period(Period.ELECTION), master.settings.failoverTimeout);
    if (clock.since(master.failoverAt) > limit) {
      events.tell(Level.WARNING, "-failover-abort-not-elected", master);
      master.failover = null;
    } else if (votes.areSplit(master, failover.epoch)) {
      retry(master, failover);
    }
  }

  /** Seeks votes in another epoch, at random so that not all do so at once again. */
  private void retry(Master master, Failover failover) {
    if (failover.retryAt == Clock.NEVER) {
      failover.retryAt = clock.now() + world.random(Votes.MAX_DELAY);
    } else if (clock.now() >= failover.retryAt) {
      votes.reach(self.epoch + 1, master);
    }
  }
}
