package dev.millrace.engine.server;

import dev.millrace.engine.admin.info.ClientsInfo;
import dev.millrace.engine.admin.info.CommandsInfo;
import dev.millrace.engine.admin.info.InfoSection;
import dev.millrace.engine.admin.info.InfoSections;
import dev.millrace.engine.admin.info.KeyspaceInfo;
import dev.millrace.engine.admin.info.ServerInfo;
import dev.millrace.engine.admin.info.StatsInfo;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.process.Supervision;
import dev.millrace.engine.replication.resync.ReplicaLinks;
import dev.millrace.engine.warmup.WarmUp;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Collects the sections of INFO from the subsystems, and resets their counters.
 *
 * <p>Owned by: executor thread.
 */
final class ServerStatistics {
  private final Subsystems server;
  private final StatsInfo stats;
  private final List<InfoSection> own;
  private final AtomicReference<WarmUp.State> warmUpState = new AtomicReference<>(WarmUp.State.OFF);

  ServerStatistics(Subsystems server, ServerLifecycle lifecycle, Supervision supervision) {
    this.server = server;
    Core core = server.core();
    Config config = core.config();
    ClientServices clients = server.clients();
    ReplicaLinks replication = server.master().replication();
    ServerFacts facts =
        new ServerFacts(
            core.environment(),
            core.commands().version(),
            supervision,
            server.listeners(),
            replication,
            server.storage().snapshots(),
            lifecycle,
            server.plugins().membership(),
            warmUpState::get);
    stats =
        new StatsInfo(
            facts,
            core.statistics(),
            core.dataset().keyspace,
            clients.messaging(),
            clients.tracking(),
            clients.access(),
            server.observers().slowlog(),
            config);
    List<InfoSection> sections = new ArrayList<>();
    sections.add(new ServerInfo(config, facts, core.clock()::wallMillis).section());
    sections.add(
        new ClientsInfo(config, facts, core.clients(), clients.tracking(), core.dataset().call)
            .section());
    sections.add(server.limits().infoSection(facts::nodeConnectionBytes));
    sections.add(server.storage().infoSection(replication.replicas()::anyAwaitsBase));
    sections.add(stats.section());
    sections.add(server.following().infoSection());
    sections.addAll(
        new CommandsInfo(config, core.commands(), core.statistics(), server.observers().latency())
            .sections());
    sections.add(
        new KeyspaceInfo(core.dataset().keyspace, config.server.redisVersion.value()).section());
    if (!core.commands().version().isRedis70()) {
      sections.add(server.observers().hotKeys().section());
    }
    own = InfoSections.inOrder(config, core.commands().modules(), sections);
  }

  /** All sections: the server's, then those of the plugins. */
  List<InfoSection> sections() {
    return server.plugins().sections(own);
  }

  /** What INFO shows of the warm-up, which sets it. */
  AtomicReference<WarmUp.State> warmUpState() {
    return warmUpState;
  }

  /** The job that samples the instantaneous rates. */
  Periodic rates() {
    return stats.rates();
  }

  /** Resets the counters, for CONFIG RESETSTAT. */
  void reset() {
    stats.reset();
    server.observers().latency().reset();
    server.limits().memoryPeak().reset();
    server.listeners().network().resetStatistics();
    server.master().replication().resetStatistics();
    server.storage().resetStatistics();
  }
}
