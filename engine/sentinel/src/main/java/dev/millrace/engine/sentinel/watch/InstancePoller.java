package dev.millrace.engine.sentinel.watch;

import dev.millrace.engine.client.Reply;
import java.util.List;

/** Sends the periodic PING, INFO and hello to every instance. */
final class InstancePoller {
  /** The INFO interval during an outage, a restart or a failover. */
  private static final long FAST_INFO_MILLIS = 1_000;

  /** The INFO interval for a server whose change of role is awaited. */
  private static final long PROMOTION_INFO_MILLIS = 200;

  private final World world;
  private final Clock clock;
  private final Self self;
  private final Names names;
  private final Reports reports;

  InstancePoller(World world, Clock clock, Self self, Names names, Reports reports) {
    this.world = world;
    this.clock = clock;
    this.self = self;
    this.names = names;
    this.reports = reports;
  }

  void tick(Instance instance) {
    if (instance.link.isBroken() || !instance.link.hasRoom()) {
      return;
    }
    if (instance instanceof Server server
        && clock.since(server.infoRequestedAt) > infoPeriod(server)) {
      requestInfo(server);
    }
    if (isPingDue(instance)) {
      ping(instance);
    }
    if (instance.carriesHellos()
        && !isPaused(instance)
        && clock.since(instance.helloSentAt) > clock.period(Period.PUBLISH)) {
      sendHello(instance);
    }
  }

  /** A paused master would block a hello, and behind it the PINGs and a FAILOVER ABORT. */
  private static boolean isPaused(Instance instance) {
    return instance instanceof Master master
        && master.failover != null
        && master.failover.isHandingOver();
  }

  private boolean isPingDue(Instance instance) {
    long period = Math.min(instance.downAfter(), clock.period(Period.PING));
    long last = instance.link.pingedAt;
    return last == Clock.NEVER
        || clock.since(instance.link.answeredAt) > period && clock.since(last) > period / 2;
  }

  private long infoPeriod(Server server) {
    Master master = server.master();
    Failover failover = master.failover;
    if (failover != null
        && failover.promoted == server
        && failover.state == Failover.State.WAIT_PROMOTION) {
      return PROMOTION_INFO_MILLIS;
    }
    boolean isReplica = server instanceof Replica;
    if (!isReplica
        && failover != null
        && failover.target != null
        && failover.state.hasNewMaster()) {
      return PROMOTION_INFO_MILLIS;
    }
    boolean needsFastInfo =
        master.restart != null
            || isReplica && (master.isDown || master.failover != null)
            || isReplica && server.report.linkDownMillis() != 0;
    return needsFastInfo
        ? Math.min(FAST_INFO_MILLIS, clock.period(Period.INFO))
        : clock.period(Period.INFO);
  }

  private void requestInfo(Server server) {
    server.infoRequestedAt = clock.now();
    Link link = server.link;
    link.send(
        InstanceCommands.command(server, "INFO"),
        reply -> {
          if (reply instanceof Reply.Text(String text)) {
            InfoReport report = InfoReport.read(text, server.report);
            if (report.origin().hasMoreIds()) {
              link.send(
                  List.of("MILLRACE", "HISTORY"), ids -> onInfo(server, report.withHistory(ids)));
            } else {
              onInfo(server, report);
            }
          }
        });
  }

  private void onInfo(Server server, InfoReport report) {
    Runnable process =
        () -> {
          reports.process(server, report);
          if (report.isMillrace()
              && server instanceof Replica replica
              && replica.membership == Server.Membership.OURS) {
            guard(replica);
          }
        };
    names.whenResolved(report.hosts(), server.link.whileConnected(process));
  }

  /** Makes a replica keep its data if its master restarts empty; see {@link LostData}. */
  private void guard(Replica replica) {
    Settings settings = replica.master().settings;
    long millis = settings.allowsEmptyMaster ? 0 : settings.failoverTimeout;
    replica.link.send(List.of("MILLRACE", "GUARD", Long.toString(millis)), reply -> {});
  }

  private void ping(Instance instance) {
    Link link = instance.link;
    link.pingedAt = clock.now();
    if (link.pendingPingAt == Clock.NEVER) {
      link.pendingPingAt = link.pingedAt;
    }
    link.send(InstanceCommands.command(instance, "PING"), reply -> onPingReply(instance, reply));
  }

  private void onPingReply(Instance instance, Reply reply) {
    Link link = instance.link;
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
      link.pendingPingAt = Clock.NEVER;
      if (isReady && instance instanceof Master master) {
        master.rebootingSince = Clock.NEVER;
        // A restarted master may have lost its data, and is then not the one that the replicas
        // followed.
        if (master.restart == null) {
          master.aliveAt = clock.now();
        }
      }
    } else if (text.startsWith("BUSY")
        && instance.isDown
        && !instance.scriptKillSent
        && !instance.isUnrelatedReplica()) {
      instance.scriptKillSent = true;
      link.send(InstanceCommands.command(instance, "SCRIPT", "KILL"), killed -> {});
    }
  }

  private void sendHello(Instance instance) {
    Master master = instance.master();
    String ip = self.announcedIp.isEmpty() ? instance.link.localAddress() : self.announcedIp;
    if (ip.isEmpty()) {
      return;
    }
    instance.helloSentAt = clock.now();
    Address current = master.currentAddress();
    Hello hello =
        new Hello(
            ip,
            self.announcedPort == 0 ? world.port() : self.announcedPort,
            self.id,
            self.epoch,
            master.name(),
            names.announced(current),
            current.port(),
            master.configEpoch);
    instance.link.send(
        InstanceCommands.command(instance, "PUBLISH", Hello.CHANNEL, hello.message()), reply -> {});
  }
}
