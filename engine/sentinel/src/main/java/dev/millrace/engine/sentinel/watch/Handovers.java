package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.sentinel.watch.Failover.Handover;
import dev.millrace.engine.sentinel.watch.World.Level;

/**
 * Has a master that is up hand over to its replica by itself. It holds its clients' writes until
 * the replica has all of them, so that none is lost, as would happen if the replica were just told
 * to lead.
 */
final class Handovers {
  /** How long a master may hold writes back. */
  private static final long MAX_PAUSE = 10_000;

  private static final long MAX_ANSWER = 2_000;

  private static final String TARGET_NOT_READY = "ERR FAILOVER target replica is not ready";

  private final Clock clock;
  private final Events events;
  private final Orders orders;

  Handovers(Clock clock, Events events, Orders orders) {
    this.clock = clock;
    this.events = events;
    this.orders = orders;
  }

  /** Asks the master where that makes sense; true while it has not answered. */
  boolean isOpen(Master master, Failover failover) {
    boolean isPossible = failover.isForced && !master.isDown && !master.link.isBroken();
    if (failover.handover == Handover.NOT_ASKED) {
      failover.handover = isPossible ? Handover.ASKED : Handover.REFUSED;
      if (isPossible) {
        ask(master, failover);
      }
    } else if (failover.handover == Handover.ASKED
        && (!isPossible || clock.since(failover.stateSince) > MAX_ANSWER)) {
      refuse(master, failover, "no answer");
    }
    return failover.handover == Handover.ASKED;
  }

  private void ask(Master master, Failover failover) {
    Replica replica = failover.chosen();
    master.link.send(
        Orders.command(
            master,
            "FAILOVER",
            "TO",
            replica.listedHost,
            Integer.toString(replica.address.port()),
            "TIMEOUT",
            Long.toString(pause(master))),
        reply -> {
          if (failover.handover != Handover.ASKED) {
            return;
          }
          if (reply instanceof Reply.Failure(String why)) {
            refuse(master, failover, why);
            if (why.startsWith(TARGET_NOT_READY)) {
              failover.handover = Handover.VETOED;
            }
          } else {
            failover.handover = Handover.AGREED;
            events.tell(Level.NOTICE, "+handover", replica);
          }
        });
  }

  private void refuse(Master master, Failover failover, String why) {
    failover.handover = Handover.REFUSED;
    events.tell(Level.NOTICE, "-handover", master, "#" + why);
  }

  private static long pause(Master master) {
    return Math.min(MAX_PAUSE, master.settings.failoverTimeout);
  }

  /** True when the master has agreed, but its replica does not lead in time. */
  boolean isOverdue(Master master, Failover failover) {
    return clock.since(failover.stateSince) > pause(master) * 2;
  }

  /** Makes sure that a master which has agreed does not hand over later. */
  void cancel(Master master, Failover failover) {
    refuse(master, failover, "the replica did not become the master in time");
    master.link.send(Orders.command(master, "FAILOVER", "ABORT"), reply -> {});
  }

  /**
   * Has the clients of the old master ask who is the master now. Where it still takes their writes
   * it follows the new one at once: they would be lost later.
   */
  void settle(Master master, Failover failover) {
    if (failover.handover == Handover.AGREED) {
      orders.settle(master);
      orders.settle(failover.chosen());
    } else if (mayConvertAtOnce(master) && orders.follow(master, failover.chosen().address)) {
      events.tell(Level.NOTICE, "+convert-to-slave", master);
    }
  }

  /** A new process there may have got keys of its own since its last report; the next one tells. */
  private static boolean mayConvertAtOnce(Master master) {
    return master.restart == null || master.report.origin().savesReplacedData();
  }
}
