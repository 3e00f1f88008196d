package dev.millrace.engine.web;

import dev.millrace.engine.config.Mode;
import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.web.Readiness.Purpose;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Reads the server's state through its own commands.
 *
 * <p>Runs on: executor thread.
 */
final class Inspector {
  private final PluginContext server;
  private final long startedMillis;

  Inspector(PluginContext server) {
    this.server = server;
    this.startedMillis = server.clock().wallMillis();
  }

  String ping() {
    return run("PING").text();
  }

  /** Why the server is not ready; empty if it is. */
  Optional<String> unreadyReason(Purpose purpose) {
    InfoReply info =
        InfoReply.parse(run("INFO", "persistence", "replication", "consensus", "voter").text());
    return new Readiness(server).unreadyReason(purpose, info, clusterInfo());
  }

  /** CLUSTER INFO, or an empty reply outside a cluster. */
  private InfoReply clusterInfo() {
    boolean isNode = mode().hasDataset() && server.config().cluster.enabled.value();
    return InfoReply.parse(isNode ? run("CLUSTER", "INFO").text() : "");
  }

  /** Takes one sample for {@link History} and {@link Verdict}, from the sections that they need. */
  Facts activity() {
    Facts facts =
        facts("INFO", "stats", "errorstats", "persistence", "replication", "consensus", "voter");
    facts.info().fields().put(History.TIME_MILLIS, Long.toString(server.clock().wallMillis()));
    return facts;
  }

  private Facts facts(String... infoCommand) {
    InfoReply info = InfoReply.parse(run(infoCommand).text());
    InfoReply cluster = clusterInfo();
    Readiness readiness = new Readiness(server);
    Reply masters = mode() == Mode.SENTINEL ? run("SENTINEL", "MASTERS") : Reply.NONE;
    return new Facts(
        server.clock().getAsLong(),
        info,
        cluster,
        readiness.unreadyReason(Purpose.READS, info, cluster),
        readiness.unreadyReason(Purpose.WRITES, info, cluster),
        server.config().replication.replicaMaxStaleness.value(),
        masters.items().stream().map(this::monitored).toList());
  }

  Metrics metrics() {
    Facts facts = facts("INFO", "everything");
    InfoReply info = facts.info();
    List<Metrics.Source> sources = new ArrayList<>(facts.metrics(startedMillis));
    if (mode().hasDataset()) {
      sources.add(
          new CommandMetrics(
              info,
              run("LATENCY", "HISTOGRAM"),
              run("LATENCY", "LATEST"),
              run("SLOWLOG", "LEN"),
              run("SLOWLOG", "GET", "1")));
      sources.add(new ConfigMetrics(info, run(ConfigMetrics.COMMAND.toArray(String[]::new))));
    }
    return new Metrics(sources);
  }

  private MonitoredMaster monitored(Reply master) {
    String name = master.get("name").text();
    return new MonitoredMaster(
        master,
        run("SENTINEL", "REPLICAS", name),
        run("SENTINEL", "SENTINELS", name),
        run("SENTINEL", "CKQUORUM", name),
        run("SENTINEL", "CANDIDATES", name));
  }

  PageState pageState() {
    Facts facts = facts("INFO", "everything");
    return new PageState(
        facts,
        mode().hasDataset() ? run("MILLRACE", "LOG") : Reply.NONE,
        mode().hasDataset() ? run("MILLRACE", "RESYNCS", "8") : Reply.NONE,
        mode() == Mode.SENTINEL ? run("SENTINEL", "EVENTS") : Reply.NONE,
        facts.info().has("consensus_state") ? run("MILLRACE", "CONSENSUS", "CHANGES") : Reply.NONE);
  }

  /** The reply to MILLRACE WRITES. */
  Reply daysOfWrites() {
    return mode().hasDataset() ? run("MILLRACE", "WRITES") : Reply.NONE;
  }

  private Mode mode() {
    return server.config().mode();
  }

  private Reply run(String... arguments) {
    List<byte[]> command =
        Stream.of(arguments).map(each -> each.getBytes(StandardCharsets.ISO_8859_1)).toList();
    return Reply.parse(server.commands().query(command));
  }
}
