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
    return unreadyReason(
        purpose,
        InfoReply.parse(run("INFO", "persistence", "replication", "consensus", "voter").text()));
  }

  private Optional<String> unreadyReason(Purpose purpose, InfoReply info) {
    return new Readiness(server).unreadyReason(purpose, info, clusterInfo());
  }

  /** CLUSTER INFO, or an empty reply outside a cluster. */
  private InfoReply clusterInfo() {
    boolean isNode = mode().hasDataset() && server.config().cluster.enabled.value();
    return InfoReply.parse(isNode ? run("CLUSTER", "INFO").text() : "");
  }

  /** Takes one sample for {@link History}. */
  InfoReply activity() {
    InfoReply info = InfoReply.parse(run("INFO", "stats", "persistence", "replication").text());
    info.fields().put(History.TIME_MILLIS, Long.toString(server.clock().wallMillis()));
    return info;
  }

  Metrics metrics() {
    InfoReply info = InfoReply.parse(run("INFO", "everything").text());
    List<Metrics.Source> sources = new ArrayList<>();
    sources.add(new FieldMetrics(info));
    sources.add(new ReplicationMetrics(info));
    sources.add(
        new HealthMetrics(
            startedMillis,
            unreadyReason(Purpose.READS, info).isEmpty(),
            unreadyReason(Purpose.WRITES, info).isEmpty()));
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
    if (info.text("cluster_enabled").equals("1")) {
      sources.add(new ClusterMetrics(clusterInfo()));
    }
    if (mode() == Mode.SENTINEL) {
      run("SENTINEL", "MASTERS").items().forEach(master -> sources.add(monitored(master)));
    }
    return new Metrics(sources);
  }

  private SentinelMetrics monitored(Reply master) {
    String name = master.get("name").text();
    return new SentinelMetrics(
        master,
        run("SENTINEL", "REPLICAS", name),
        run("SENTINEL", "SENTINELS", name),
        run("SENTINEL", "CKQUORUM", name));
  }

  PageState pageState() {
    InfoReply info = InfoReply.parse(run("INFO", "everything").text());
    return new PageState(
        info,
        unreadyReason(Purpose.READS, info),
        mode().hasDataset() ? run("MILLRACE", "LOG") : Reply.NONE,
        mode().hasDataset() ? run("MILLRACE", "RESYNCS", "8") : Reply.NONE,
        mode() == Mode.SENTINEL ? run("SENTINEL", "MASTERS") : Reply.NONE,
        info.has("consensus_state") ? run("MILLRACE", "CONSENSUS", "CHANGES") : Reply.NONE);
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
