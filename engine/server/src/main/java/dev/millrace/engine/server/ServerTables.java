package dev.millrace.engine.server;

import dev.millrace.engine.acl.AclException;
import dev.millrace.engine.acl.AclUser;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.Mode;
import dev.millrace.engine.core.Core;
import dev.millrace.engine.core.PausedExpiry;
import dev.millrace.engine.following.link.CurrentLink;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.net.Machine;
import dev.millrace.engine.plugin.DatasetContext;
import dev.millrace.engine.plugin.Plugins;
import dev.millrace.engine.process.Supervision;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * What a server of this release knows and accepts, for tools. It wires a server as far as its
 * command table, which opens no socket and changes no file.
 *
 * <p>Owned by: one thread.
 */
public final class ServerTables implements AutoCloseable {
  private final Subsystems subsystems;
  private final Core core;

  /** The tables of a server with a dataset. */
  public ServerTables() throws IOException {
    this(Mode.STANDALONE);
  }

  /** The tables of a server in this mode. */
  public ServerTables(Mode mode) throws IOException {
    Runnable never = () -> {};
    Plugins plugins = Plugins.load(mode);
    core = Core.of(Machine.SYSTEM.environment(), new Config(mode, plugins::declare));
    plugins.join(new DatasetContext(core.dataset().types, core.dataset().scratch));
    plugins.prepare(core.config());
    subsystems =
        Subsystems.build(
            Machine.SYSTEM, core, plugins, new CurrentLink(core.condition()), never, never);
    ServerLifecycle lifecycle =
        Server.newLifecycle(
            subsystems,
            Supervision.NONE,
            never,
            new ShutdownWatchdog(core.environment(), () -> 0, never));
    new CommandGroups(subsystems)
        .declare(
            new ServerStatistics(subsystems, lifecycle, Supervision.NONE),
            lifecycle,
            new Rounds(subsystems, lifecycle, new PausedExpiry(core, () -> false)).debugActions());
  }

  /** Finds a command by its name in {@code INFO commandstats}, such as {@code client|list}. */
  public @Nullable Command command(String fullName) {
    String[] names = fullName.toLowerCase(Locale.ROOT).split("\\|", 2);
    Command command = core.commands().find(names[0]);
    return command == null || names.length == 1 ? command : command.subcommands().get(names[1]);
  }

  /** Whether {@code MODULE LIST} shows this name. */
  public boolean hasModule(String name) {
    return core.commands().modules().stream().anyMatch(module -> module.name().equals(name));
  }

  /** Whether {@code TYPE} can reply with this name. */
  public boolean hasType(String name) {
    return IntStream.range(0, Keyspace.TYPES)
        .mapToObj(core.dataset().keyspace::valueType)
        .anyMatch(type -> type != null && type.name().equals(name));
  }

  /** Returns the errors of the {@code rename-command} lines. */
  public List<String> tryRenames(Config config) {
    return RenamedCommands.rename(config, core.commands());
  }

  /** Throws what a start would throw for the {@code user} lines or the ACL file. */
  public void tryUsers(Config config) throws IOException {
    Users.load(config, subsystems.clients().access());
  }

  /** Throws if the words of a line of {@code ACL LIST} are refused. */
  public void tryUser(List<String> words) throws AclException {
    subsystems.clients().access().configure(List.of(words));
  }

  /** Whether a user that {@link #tryUser} has accepted may run a command. */
  public boolean allows(String user, String commandName) {
    AclUser known = subsystems.clients().access().find(user);
    return known != null && known.mayRun(Objects.requireNonNull(command(commandName)));
  }

  /** Throws what a start would throw for the TLS directives and their files. */
  public static void tryTls(Config config) throws IOException {
    TlsDirectives tls = new TlsDirectives(config);
    tls.prepare();
    tls.close();
  }

  @Override
  public void close() throws IOException {
    subsystems.close();
  }
}
