package dev.millrace.engine.admin;

import dev.millrace.engine.admin.clients.Waiting;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.HelpText;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ConfigException;
import dev.millrace.engine.config.ConfigRewriter;
import dev.millrace.engine.config.Directive;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * The CONFIG command. CONFIG REWRITE writes the file on another thread while the client waits.
 *
 * <p>Owned by: executor thread.
 */
public final class ConfigCommands implements CommandGroup {
  private static final CommandError NO_FILE =
      new CommandError("ERR The server is running without a config file");

  private final Config config;
  private final Clients clients;
  private final OffExecutor files;
  private final Supplier<List<String>> userLines;
  private final List<Runnable> resets;
  private final BooleanSupplier loading;

  /**
   * Creates the commands.
   *
   * @param userLines supplies the {@code user} lines for the configuration file
   * @param resets actions run by CONFIG RESETSTAT
   * @param loading whether a dataset is being loaded
   */
  public ConfigCommands(
      Config config,
      Clients clients,
      OffExecutor files,
      Supplier<List<String>> userLines,
      List<Runnable> resets,
      BooleanSupplier loading) {
    this.userLines = userLines;
    this.config = config;
    this.clients = clients;
    this.files = files;
    this.resets = List.copyOf(resets);
    this.loading = loading;
  }

  @Override
  public void declare(CommandTable table) {
    table.add(
        ConfigDeclarations.config()
            .subcommand(ConfigDeclarations.configRewrite().handledBy(this::rewrite))
            .subcommand(
                ConfigDeclarations.configHelp()
                    .handledBy(
                        HelpText.of(
                            "CONFIG",
                            "GET <pattern> [<pattern> ...]",
                            "    The directives that match the patterns, with their values.",
                            "SET <directive> <value> [<directive> <value> ...]",
                            "    Sets directives atomically.",
                            "RESETSTAT",
                            "    Resets the INFO counters.",
                            "REWRITE",
                            "    Writes the current values to the configuration file.")))
            .subcommand(ConfigDeclarations.configGet().handledBy(this::get))
            .subcommand(
                ConfigDeclarations.configResetstat()
                    .handledBy(call -> resetStatistics(call, table)))
            .subcommand(ConfigDeclarations.configSet().handledBy(this::set)));
  }

  private static List<String> arguments(Call call) {
    List<String> texts = new ArrayList<>();
    for (int i = 2; i < call.argc(); i++) {
      texts.add(call.text(i));
    }
    return texts;
  }

  private void get(Call call) {
    Map<String, String> found = config.get(arguments(call));
    call.reply().map(found.size());
    found.forEach((name, value) -> {
      call.reply().bulk(name);
      call.reply().bulk(value);
    });
  }

  private void set(Call call) {
    if (call.argc() % 2 != 0) {
      throw CommandError.SYNTAX;
    }
    List<String> namesAndValues = arguments(call);
    if (loading.getAsBoolean() && anyFixedWhileLoading(namesAndValues)) {
      throw CommandError.LOADING;
    }
    try {
      config.set(
          namesAndValues, Permissions.allows(config.server.enableProtectedConfigs, call.client()));
    } catch (ConfigException refused) {
      throw new CommandError("ERR " + refused.text());
    }
    call.reply().ok();
  }

  /** Whether any of the named directives cannot be changed while a dataset is loading. */
  private boolean anyFixedWhileLoading(List<String> namesAndValues) {
    for (int i = 0; i < namesAndValues.size(); i += 2) {
      Directive directive = config.find(namesAndValues.get(i));
      if (directive != null && directive.isFixedWhileLoading()) {
        return true;
      }
    }
    return false;
  }

  private void rewrite(Call call) {
    rewrite(call, false);
  }

  /** Like CONFIG REWRITE, but also writes directives that have their default value. */
  public void rewriteAll(Call call) {
    rewrite(call, true);
  }

  private void rewrite(Call call, boolean all) {
    Path path = config.file();
    if (path == null) {
      throw NO_FILE;
    }
    ConfigRewriter rewriter = new ConfigRewriter(config, userLines.get(), all);
    Waiting waiting = Waiting.begin(clients, call);
    files.run(
        () -> {
          rewriter.write(path);
          return path;
        },
        (written, failure) ->
            waiting.end(client -> {
              if (failure == null) {
                client.reply().ok();
              } else {
                client.reply().error("ERR Rewriting config file: " + failure.getMessage());
              }
            }));
  }

  private void resetStatistics(Call call, CommandTable table) {
    table
        .all()
        .forEach(command -> {
          command.statistics().reset();
          command.subcommands().values().forEach(child -> child.statistics().reset());
        });
    resets.forEach(Runnable::run);
    call.reply().ok();
  }
}
