package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.client.ErrorTexts;
import dev.millrace.engine.client.Reply;
import dev.millrace.engine.sentinel.watch.Failover.Handover;
import dev.millrace.engine.sentinel.watch.World.Level;

/**
 * Uses the FAILOVER command to make a healthy master hand over to a replica. No write is lost,
 * because the master pauses writes until the replica has caught up. Promoting the replica directly
 * could lose writes.
 */
final class Handovers {
  /** How long a master may pause writes. */
  private static final long MAX_PAUSE = 10_000;

  /** A replica may acknowledge only once a second. */
  private static final long MIN_PAUSE = 2_000;

  private static final String UNKNOWN_COMMAND = "ERR unknown command";

  private static final long REPLY_TIMEOUT = 2_000;

  /** Only the master sees why, such as that it lacks masterauth. */
  static final String LATE =
      "the replica did not become the master in time; the master's server log has the cause";

  static final String MASTER_LOST = "the master has stopped replying";

  private final Clock clock;
  private final Events events;
  private final InstanceCommands commands;

  Handovers(Clock clock, Events events, InstanceCommands commands) {
    this.clock = clock;
    this.events = events;
    this.commands = commands;
  }

  /**
   * Sends FAILOVER to the master, if that is possible and has not been done yet. Returns true while
   * the reply is pending.
   */
  boolean requestOrAwait(Master master, Failover failover) {
    boolean isPossible = failover.isForced && !master.isDown && !master.link.isBroken();
    if (failover.handover == Handover.NOT_ASKED) {
      failover.handover = isPossible ? Handover.ASKED : Handover.REFUSED;
      if (isPossible) {
        ask(master, failover);
      } else {
        failover.obstacle = MASTER_LOST;
      }
    } else if (failover.handover == Handover.ASKED
        && (!isPossible || clock.since(failover.stateSince) > REPLY_TIMEOUT)) {
      if (failover.cause == Failover.Cause.COORDINATED) {
        // The master may be handing over, and only its reply be lost. The replica's role will tell.
        failover.handover = Handover.AGREED;
      } else {
        refuse(master, failover, "no answer");
      }
    }
    return failover.handover == Handover.ASKED;
  }

  private void ask(Master master, Failover failover) {
    Replica replica = failover.chosen();
    master.link.send(
        InstanceCommands.command(
            master,
            "FAILOVER",
            "TO",
            replica.listedHost,
            Integer.toString(replica.address.port()),
            "TIMEOUT",
            Long.toString(pause(master))),
        reply -> {
          if (!failover.isHandingOver()) {
            return;
          }
          if (reply instanceof Reply.Failure(String why)) {
            // That error repeats the name, which is a secret if the command is renamed.
            boolean isUnknown = why.startsWith(UNKNOWN_COMMAND);
            refuse(master, failover, isUnknown ? UNKNOWN_COMMAND + " 'FAILOVER'" : why);
            if (why.startsWith(ErrorTexts.FAILOVER_TARGET_NOT_READY)) {
              failover.handover = Handover.VETOED;
            }
          } else {
            failover.handover = Handover.AGREED;
            events.emit(Level.NOTICE, "+handover", replica);
          }
        });
  }

  private void refuse(Master master, Failover failover, String why) {
    failover.handover = Handover.REFUSED;
    failover.obstacle = why;
    events.emit(Level.NOTICE, "-handover", master, "#" + why);
  }

  /**
   * The pause also blocks the other Sentinels' hellos and the PINGs behind them, so it must end
   * before they take the master for down.
   */
  private static long pause(Master master) {
    Settings settings = master.settings;
    return Math.min(
        Math.clamp(settings.downAfter / 2, MIN_PAUSE, MAX_PAUSE), settings.failoverTimeout);
  }

  /**
   * Whether the master has outlived an accepted FAILOVER command without the replica becoming the
   * master. One that has stopped replying is left to the failure detection.
   */
  boolean isOverdue(Master master, Failover failover) {
    return master.link.availableAt - failover.stateSince > pause(master) * 2;
  }

  /**
   * Sends FAILOVER ABORT for a handover that the master has accepted, so that it cannot complete
   * later.
   */
  void cancel(Master master, Failover failover, String why) {
    refuse(master, failover, why);
    master.link.send(InstanceCommands.command(master, "FAILOVER", "ABORT"), reply -> {});
  }

  /**
   * Disconnects the old master's clients after a promotion, so that they discover the new master.
   *
   * <p>Unless the old master accepted the FAILOVER command, it may still take writes, which would
   * be lost. So this method also makes it a replica, if {@link #mayConvertAtOnce} allows that.
   */
  void finish(Master master, Failover failover) {
    if (failover.handover == Handover.AGREED) {
      commands.finishRoleChange(master);
      commands.finishRoleChange(failover.chosen());
    } else if (mayConvertAtOnce(master) && commands.follow(master, failover.chosen().address)) {
      events.emit(Level.NOTICE, "+convert-to-slave", master);
    }
  }

  /**
   * Whether the old master may be made a replica without waiting for its next INFO.
   *
   * <p>After a restart, the process at the old master's address may be an unrelated server. Making
   * it a replica would destroy its dataset. So a restarted server qualifies only if it backs up its
   * dataset before replacing it, or is a Millrace server without persistence.
   */
  private static boolean mayConvertAtOnce(Master master) {
    return master.restart == null || master.report.origin().savesReplacedData();
  }
}
