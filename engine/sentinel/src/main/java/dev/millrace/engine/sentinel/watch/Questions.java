package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.client.Reply;
import java.util.List;

/** Sends the periodic PING, INFO and hello to every instance. */
final class Questions {
  /** The INFO interval during an outage, a restart or a failover. */
  private static final long FAST_INFO_MILLIS = 1_000;

  /** The INFO interval for the replica that is being promoted. */
  private static final long PROMOTION_INFO_MILLIS = 200;

  private final World world;
  private final Clock clock;
  private final Self self;
  private final Names names;
  private final Reports reports;

  Questions(World world, Clock clock, Self self, Names names, Reports reports) {
    this.world = world;
    this.clock = clock;
    this.self = self;
    this.names = names;
    this.reports = reports;
  }

  void tick(Instance one) {
    if (one.link.isBroken() || !one.link.hasRoom()) {
      return;
    }
    if (one instanceof Server server && clock.since(server.askedAt) > reportPeriod(server)) {
      askForReport(server);
    }
    if (isPingDue(one)) {
      ping(one);
    }
    if (one.carriesHellos() && clock.since(one.greetedAt) > clock.period(Period.PUBLISH)) {
      sendHello(one);
    }
  }

  private boolean isPingDue(Instance one) {
    long period = Math.min(one.downAfter(), clock.period(Period.PING));
    long last = one.link.pingedAt;
    return last == Clock.NEVER
        || clock.since(one.link.answeredAt) > period && clock.since(last) > period / 2;
  }

  private long reportPeriod(Server server) {
    Master master = server.master();
    Failover failover = master.failover;
    if (failover != null
        && failover.promoted == server
        && failover.state == Failover.State.WAIT_PROMOTION) {
      return PROMOTION_INFO_MILLIS;
    }
    boolean isReplica = server instanceof Replica;
    boolean isClose =
        master.restart != null
            || isReplica && (master.isDown || master.failover != null)
            || isReplica && server.report.linkDownMillis() != 0;
    return isClose
        ? Math.min(FAST_INFO_MILLIS, clock.period(Period.INFO))
        : clock.period(Period.INFO);
  }

  private void askForReport(Server server) {
    server.askedAt = clock.now();
    Link link = server.link;
    link.send(
        Orders.command(server, "INFO"),
        reply -> {
          if (reply instanceof Reply.Text(String text)) {
            InfoReport report = InfoReport.read(text, server.report);
            if (report.origin().hasMoreIds()) {
              link.send(
                  List.of("MILLRACE", "HISTORY"), ids -> take(server, report.withHistory(ids)));
            } else {
              take(server, report);
            }
          }
        });
  }

  private void take(Server server, InfoReport report) {
    Runnable taken =
        () -> {
          reports.take(server, report);
          if (report.isMillrace()
              && server instanceof Replica replica
              && replica.kinship == Server.Kinship.OURS) {
            guard(replica);
          }
        };
    names.whenKnown(report.hosts(), server.link.whileConnected(taken));
  }

  /** Makes a replica keep its data if its master restarts empty; see {@link LostData}. */
  private void guard(Replica replica) {
    Settings settings = replica.master().settings;
    long millis = settings.allowsEmptyMaster ? 0 : settings.failoverTimeout;
    replica.link.send(List.of("MILLRACE", "GUARD", Long.toString(millis)), reply -> {});
  }

  private void ping(Instance one) {
    Link link = one.link;
    link.pingedAt = clock.now();
    if (link.openPingAt == Clock.NEVER) {
      link.openPingAt = link.pingedAt;
    }
    link.send(Orders.command(one, "PING"), reply -> pinged(one, reply));
  }

  private void pinged(Instance one, Reply reply) {
    Link link = one.link;
    link.answeredAt = clock.now();
    String text =
        switch (reply) {
          case Reply.Status(String status) -> status;
          case Reply.Failure(String failure) -> failure;
          default -> "";
        };
    boolean isReady = text.startsWith("PONG");
    if (isReady || text.startsWith("LOADING") || text.startsWith("MASTERDOWN")) {
      link.availableAt = clock.now();
      link.openPingAt = Clock.NEVER;
      if (isReady && one instanceof Master master) {
        master.rebootingSince = Clock.NEVER;
      }
    } else if (text.startsWith("BUSY")
        && one.isDown
        && !one.wasFreed
        && !one.isUnrelatedReplica()) {
      one.wasFreed = true;
      link.send(Orders.command(one, "SCRIPT", "KILL"), killed -> {});
    }
  }

  private void sendHello(Instance one) {
    Master master = one.master();
    String ip = self.announcedIp.isEmpty() ? one.link.localAddress() : self.announcedIp;
    if (ip.isEmpty()) {
      return;
    }
    one.greetedAt = clock.now();
    Address current = master.currentAddress();
    Hello hello =
        new Hello(
            ip,
            self.announcedPort == 0 ? world.port() : self.announcedPort,
            self.id,
            self.epoch,
            master.name(),
            names.told(current),
            current.port(),
            master.configEpoch);
    one.link.send(Orders.command(one, "PUBLISH", Hello.CHANNEL, hello.message()), reply -> {});
  }
}
