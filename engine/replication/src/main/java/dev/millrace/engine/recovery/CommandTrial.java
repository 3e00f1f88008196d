package dev.millrace.engine.recovery;

import dev.millrace.backlog.Environment;
import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.Trait;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.core.Dataset;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.EvictionPolicy;
import dev.millrace.engine.keyspace.ExpiryMode;
import dev.millrace.engine.keyspace.SourceFacts;
import dev.millrace.engine.pipeline.Unsupported;
import dev.millrace.engine.protocol.Request;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Dry-runs a command to find out early whether it is {@link Unsupported}. This is useful when the
 * command will run only later, for example when it is queued in a transaction, or when a replica
 * stores it before applying it.
 *
 * <p>Only a command's handler knows which options are valid. So if a command has options, this
 * class runs the handler on an empty scratch dataset. The dry run can miss an unsupported option,
 * because some options are parsed only if the key exists.
 *
 * <p>Owned by: one thread at a time.
 */
public final class CommandTrial implements AutoCloseable {
  private enum When {
    NEVER,
    WITH_OPTIONAL_ARGUMENTS,
    ALWAYS
  }

  private final Environment environment;
  private final Config config;
  private final PluginCommands plugins;
  private final IdentityHashMap<Command, When> known = new IdentityHashMap<>();
  private @Nullable PastDataset scratch;
  private SourceFacts sourceFacts = SourceFacts.NONE;

  /** Creates the checker. The scratch dataset is allocated on first use. */
  public CommandTrial(Environment environment, Config config, PluginCommands plugins) {
    this.environment = environment;
    this.config = config;
    this.plugins = plugins;
  }

  /** Describes the server that wrote the commands. */
  public void sourceFacts(SourceFacts facts) {
    sourceFacts = facts;
  }

  /** Describes the command if it is unsupported; null if it appears to be supported. */
  public @Nullable String unsupported(Request request) {
    if (Unsupported.isSkipped(request, config.persistence.skipUnsupportedTypes.value())) {
      return null;
    }
    String declared = Unsupported.byDeclaration(request, true);
    if (declared != null) {
      return declared;
    }
    Command command = (Command) Objects.requireNonNull(request.command());
    Command called = command.resolveSubcommand(request);
    return switch (known.computeIfAbsent(called, CommandTrial::when)) {
      case NEVER -> null;
      case WITH_OPTIONAL_ARGUMENTS ->
          request.argc() > Math.abs(called.arity()) ? run(command.name(), request) : null;
      case ALWAYS -> run(command.name(), request);
    };
  }

  private static When when(Command command) {
    if (command.has(Trait.OPTION_IN_ARGUMENT)) {
      return When.ALWAYS;
    }
    if (command.has(Trait.LATER_OPTIONS)) {
      return When.WITH_OPTIONAL_ARGUMENTS;
    }
    boolean needsDryRun =
        command.isWrite()
            && !command.keySpecs().isEmpty()
            && !command.has(CommandFlag.BLOCKING)
            && !command.has(Trait.ALLOCATES_BY_ARGUMENT)
            && hasKeyword(command.arguments());
    if (!needsDryRun) {
      return When.NEVER;
    }
    return command.arity() > 0 ? When.ALWAYS : When.WITH_OPTIONAL_ARGUMENTS;
  }

  private static boolean hasKeyword(List<Argument> arguments) {
    return arguments.stream().anyMatch(each -> !each.token().isEmpty() || hasKeyword(each.parts()));
  }

  private @Nullable String run(String name, Request request) {
    PastDataset trial = scratch();
    Command found = trial.commands().find(name);
    if (found == null) {
      return null;
    }
    Command command = found.resolveSubcommand(request);
    Dataset dataset = trial.dataset();
    dataset.keyspace.sourceFacts(sourceFacts);
    dataset.call.begin(dataset.internal, request, command, dataset.clock.getAsLong());
    try {
      Objects.requireNonNull(command.handler()).run(dataset.call);
      return null;
    } catch (CommandError e) {
      // Ignore errors that depend on the configuration, such as "DB index is out of range". The
      // caller may be an offline tool, which does not know the server's configuration.
      boolean isConfigError = e.kind() == CommandError.Kind.CONFIGURATION;
      return isConfigError ? null : Unsupported.byError(command, e);
    } finally {
      dataset.effects.truncate(0);
      dataset.internal.reply().truncate(0);
      clear(dataset, command.firstKey());
    }
  }

  /**
   * Empties the scratch dataset after a dry run. Nearly always, only the first key argument exists.
   */
  private static void clear(Dataset dataset, int key) {
    Call call = dataset.call;
    Database database = call.database();
    if (database.size() > 0) {
      database.delete(call.address(key), call.length(key), call.keyHash(key));
    }
    if (database.size() > 0) {
      database.flush(true);
    }
    while (!dataset.keyspace.lazyFree().isIdle()) {
      dataset.keyspace.lazyFree().slice(Long.MAX_VALUE);
    }
    dataset.handOver();
  }

  private PastDataset scratch() {
    PastDataset trial = scratch;
    if (trial == null) {
      trial = new PastDataset(environment, config, plugins, EvictionPolicy.NOEVICTION);
      trial.dataset().keyspace.expiryMode(ExpiryMode.IGNORE);
      scratch = trial;
    }
    return trial;
  }

  @Override
  public void close() {
    if (scratch != null) {
      scratch.close();
      scratch = null;
    }
  }
}
