package dev.millrace.engine.cluster;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.following.connection.MasterCheck;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.plugin.Membership;
import dev.millrace.engine.plugin.Plugin;
import dev.millrace.engine.plugin.PluginContext;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The plugin that makes a server a Redis Cluster node. Every data server instantiates the plugin,
 * but the {@link ClusterNode} is created only if {@code cluster-enabled} is set.
 */
public final class ClusterPlugin implements Plugin {
  private Environment environment = Environment.SYSTEM;
  private @Nullable ClusterNode node;

  @Override
  public void runOn(Machine machine) {
    environment = machine.environment();
  }

  @Override
  public void prepare(Config config) throws IOException {
    if (config.cluster.enabled.value()) {
      node = new ClusterNode(environment, config);
    }
  }

  @Override
  public @Nullable Membership membership() {
    return node;
  }

  @Override
  public void initialize(PluginContext server) throws IOException {
    if (node != null) {
      node.attach(server);
    }
  }

  @Override
  public MasterCheck masterCheck() {
    return node == null ? MasterCheck.NONE : node.masterCheck();
  }

  @Override
  public CommandHandler around(String command, CommandHandler handler) {
    if (node == null) {
      return handler;
    }
    return switch (command) {
      case "ping" -> node.aroundPing(handler);
      case "scan", "keys", "dbsize", "randomkey" -> node.aroundListing(handler);
      default -> handler;
    };
  }

  @Override
  public List<Periodic> jobs() {
    ClusterNode own = node;
    return own == null ? List.of() : List.of(_ -> own.tick());
  }

  @Override
  public void endOfRound() {
    if (node != null) {
      node.endOfRound();
    }
  }

  @Override
  public void stop() {
    if (node != null) {
      node.stop();
    }
  }

  @Override
  public void close() throws IOException {
    if (node != null) {
      node.close();
    }
  }
}
