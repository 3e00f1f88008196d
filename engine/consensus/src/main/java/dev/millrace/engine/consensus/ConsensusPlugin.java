package dev.millrace.engine.consensus;

import dev.millrace.engine.admin.info.InfoSection;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandHandler;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.following.connection.MasterCheck;
import dev.millrace.engine.pipeline.Gatekeeper;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.plugin.Plugin;
import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.plugin.ShardRole;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The plugin that adds a server to a consensus group if {@code consensus-voters} is set. Every data
 * server instantiates this class, so it creates its components only if consensus is enabled.
 */
public final class ConsensusPlugin implements Plugin {
  /** Commands that would change the server's role without the voters. */
  private static final Set<String> ROLE_CHANGES =
      Set.of("replicaof", "slaveof", "failover", "cluster|failover", "cluster|replicate");

  private boolean isOn;
  private @Nullable PluginContext server;
  private @Nullable ConsensusNode node;

  @Override
  public void prepare(Config config) {
    isOn = config.consensus.isOn();
  }

  @Override
  public void initialize(PluginContext context) {
    if (isOn) {
      server = context;
      node = new ConsensusNode(context);
    }
  }

  private ConsensusNode node() {
    return Objects.requireNonNull(node);
  }

  @Override
  public CommandHandler around(String command, CommandHandler handler) {
    if (!isOn) {
      return handler;
    }
    if (ROLE_CHANGES.contains(command)) {
      return call -> {
        if (call.client().connection() != null) {
          throw new CommandError(
              "ERR not allowed in consensus mode, where the voters elect the leader: see"
                  + " MILLRACE CONSENSUS");
        }
        handler.run(call);
      };
    }
    if (command.equals("cluster|reset")) {
      return call -> {
        // Refuse CLUSTER RESET on a follower. It would delete the keys of a node that still counts
        // as an in-sync replica.
        if (node().isFollower()) {
          throw new CommandError(
              "ERR not allowed on a follower in consensus mode, which the voters can still elect."
                  + " To remove this node, stop it; to keep it, run CLUSTER MEET");
        }
        handler.run(call);
      };
    }
    if (command.equals("publish") || command.equals("spublish")) {
      return call -> {
        node().checkPublishAllowed(call.client());
        handler.run(call);
      };
    }
    return command.equals("millrace|consensus")
        ? new ConsensusCommand(this::node, () -> Objects.requireNonNull(server).clients())
        : requiringReplicaSupport(command, handler);
  }

  /**
   * Wraps a handler so that the leader refuses the command if any follower cannot apply it. This
   * repeats the {@link Gatekeeper}'s check to cover the cases that it misses: RESTORE payloads,
   * imports, and the commands that a script runs after its first write.
   */
  private CommandHandler requiringReplicaSupport(String command, CommandHandler handler) {
    return call -> {
      if (node != null && !node.abilities().areComplete() && node.isLeader()) {
        node.abilities().require(command, call);
      }
      handler.run(call);
    };
  }

  @Override
  public List<Gatekeeper> gatekeepers() {
    return isOn ? List.of(new Guard()) : List.of();
  }

  /**
   * Delegates to the consensus node. The node cannot be registered directly, because it does not
   * exist yet when gatekeepers are registered.
   */
  private final class Guard implements Gatekeeper {
    @Override
    public @Nullable String refusal(Command command, Context asked) {
      return node().refusal(command, asked);
    }

    @Override
    public void refused(Client client) {
      node().refused(client);
    }
  }

  @Override
  public MasterCheck masterCheck() {
    return node == null ? MasterCheck.NONE : node;
  }

  @Override
  public void joinShard(ShardRole role) {
    if (node != null) {
      node.joinShard(role);
    }
  }

  @Override
  public List<Periodic> jobs() {
    return isOn ? List.of(_ -> node().tick()) : List.of();
  }

  @Override
  public List<InfoSection> sections() {
    return isOn ? List.of(InfoSection.of("Consensus", node()::write)) : List.of();
  }

  @Override
  public void stop() {
    if (node != null) {
      node.close();
    }
  }
}
