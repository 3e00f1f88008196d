package dev.millrace.engine.sentinel;

import dev.millrace.engine.admin.info.InfoSection;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.config.Declarations;
import dev.millrace.engine.config.LineRefusedException;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.pipeline.Periodic;
import dev.millrace.engine.plugin.Plugin;
import dev.millrace.engine.plugin.PluginContext;
import dev.millrace.engine.sentinel.watch.ConfigurationError;
import dev.millrace.engine.sentinel.watch.Sentinel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The plugin that runs a server as a Sentinel, without a dataset.
 *
 * <p>Every server instantiates this class, just to ask {@code appliesTo} whether the plugin
 * applies. So the class creates its components only in Sentinel mode.
 */
public final class SentinelPlugin implements Plugin {
  private @Nullable SystemWorld world;
  private @Nullable Sentinel sentinel;
  private @Nullable Clients clients;

  @Override
  public boolean appliesTo(Mode mode) {
    return mode == Mode.SENTINEL;
  }

  @Override
  public void runOn(Machine machine) {
    world = new SystemWorld(machine);
    sentinel = new Sentinel(world);
  }

  @Override
  public void declare(Declarations directives) {
    directives.lines("sentinel", this::configure).setLineSupplier(sentinel()::lines);
  }

  private SystemWorld world() {
    return Objects.requireNonNull(world);
  }

  private Sentinel sentinel() {
    return Objects.requireNonNull(sentinel);
  }

  private void configure(List<List<String>> lines, Path directory) throws LineRefusedException {
    world().workingDirectory(directory);
    try {
      sentinel().configure(lines);
    } catch (ConfigurationError refused) {
      throw new LineRefusedException(refused.line(), String.valueOf(refused.getMessage()));
    }
  }

  @Override
  public void initialize(PluginContext server) throws IOException {
    Path file = server.config().file();
    if (file == null) {
      throw new IOException("Sentinel needs a config file on disk to save its state: specify one");
    }
    if (!Files.isWritable(file)) {
      throw new IOException(
          "Sentinel config file " + file + " is not writable; Sentinel needs it to save its state");
    }
    clients = server.clients();
    world().attach(server, file);
    server.executor().execute(sentinel()::start);
  }

  @Override
  public List<CommandGroup> commands() {
    return List.of(new SentinelCommands(sentinel(), () -> Objects.requireNonNull(clients)));
  }

  @Override
  public List<Periodic> jobs() {
    return List.of(now -> sentinel().tick());
  }

  @Override
  public List<InfoSection> sections() {
    return List.of(InfoSection.of("Sentinel", out -> sentinel().info().forEach(out::field)));
  }
}
