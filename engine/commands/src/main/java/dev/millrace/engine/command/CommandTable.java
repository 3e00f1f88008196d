package dev.millrace.engine.command;

import dev.millrace.engine.config.Mode;
import dev.millrace.engine.config.RedisVersion;
import dev.millrace.engine.memory.KeyHashing;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.protocol.CommandLookup;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The registry of all commands, with case-insensitive, allocation-free lookup by name.
 *
 * <p>An open-addressed table of power-of-two size, using a multiplicative hash of the case-folded
 * name. It is filled at startup and may then be read by any thread.
 */
public final class CommandTable implements CommandLookup {
  private static final int NAME_BYTES_MAX = 64;

  private final Map<String, Command> byName = new LinkedHashMap<>();
  private final TypedNames typed = new TypedNames(this);
  private final List<Command> shown = new ArrayList<>();
  private Mode mode = Mode.STANDALONE;
  private RedisVersion version = RedisVersion.DEFAULT;
  private KeyHashing hashing = KeyHashing.PLAIN;
  private Interception interception = Interception.NONE;
  private final List<RedisModuleName> modules = new ArrayList<>();
  private int nextNumber;
  private @Nullable Command[] slots = new Command[1024];

  /** Sets the server mode. Call before declaring any command. */
  public CommandTable of(Mode mode) {
    this.mode = mode;
    return this;
  }

  public Mode mode() {
    return mode;
  }

  /** Sets the Redis version that the server reports. Call before declaring any command. */
  public CommandTable reporting(RedisVersion reported) {
    version = reported;
    return this;
  }

  /** The version that the server reports; some declarations depend on it. */
  public RedisVersion version() {
    return version;
  }

  /** Sets the keyspace's hash function. Call before any command lookup. */
  public CommandTable on(KeyHashing keys) {
    hashing = keys;
    return this;
  }

  /** Sets the hook that wraps command handlers. Call before declaring any command. */
  public CommandTable around(Interception hook) {
    interception = hook;
    return this;
  }

  @Override
  public KeyHashing hashing() {
    return hashing;
  }

  /** Declares a group whose handlers {@code inner} wraps, within the table's own hook. */
  public void addWithin(Interception inner, CommandGroup group) {
    Interception outer = interception;
    interception = (name, handler) -> outer.around(name, inner.around(name, handler));
    group.declare(this);
    interception = outer;
  }

  /** Registers a command if it is available in this server mode. Call only during startup. */
  public void add(Command.Builder declaration) {
    if (!version.isRedis70()) {
      LaterDeclarations.update(declaration);
    }
    Command command =
        declaration.build(
            (name, handler) -> interception.around(name, LaterTypeGuard.around(name, handler)));
    if (!mode.hasDataset() && !command.has(Trait.FOR_SENTINEL)) {
      return;
    }
    nextNumber = command.number(nextNumber);
    if (byName.putIfAbsent(command.name(), command) != null) {
      throw new IllegalStateException("declared twice: " + command.name());
    }
    if (mode.hasDataset() || !command.has(Trait.UNSHOWN_BY_SENTINEL)) {
      shown.add(command);
    }
    if (byName.size() * 4 > slots.length) {
      slots = new Command[slots.length * 2];
      byName.values().forEach(this::place);
    } else {
      place(command);
    }
  }

  /**
   * Registers a command added after Redis 7.0. With {@code redis-version 7.0} it is hidden from
   * clients and scripts, but is still applied from a master or the AOF.
   */
  public void addLater(Command.Builder declaration) {
    add(declaration);
    Command command = byName.get(declaration.name());
    if (command != null && version.isRedis70()) {
      shown.remove(command);
      typed.rename(command.name(), "");
    }
  }

  /** Registers an emulated Redis module, whose commands are declared with {@link #addLater}. */
  public void emulateModule(RedisModuleName module) {
    if (!version.isRedis70()) {
      modules.add(module);
    }
  }

  /** The Redis modules whose commands clients can use. */
  public List<RedisModuleName> modules() {
    return Collections.unmodifiableList(modules);
  }

  /**
   * Use this to declare arguments that were added after Redis 7.0. Returns an empty array if {@code
   * redis-version} is 7.0, and the given arguments otherwise.
   */
  public Argument[] laterArguments(Argument... arguments) {
    return version.isRedis70() ? new Argument[0] : arguments;
  }

  /** Registers all commands of the given groups. Call only during startup. */
  public CommandTable addAll(CommandGroup... groups) {
    for (CommandGroup group : groups) {
      group.declare(this);
    }
    return this;
  }

  private void place(Command command) {
    byte[] name = command.nameBytes();
    int hash = 0;
    for (byte b : name) {
      hash = hash * 31 + b;
    }
    int slot = spread(hash);
    while (slots[slot] != null) {
      slot = (slot + 1) & (slots.length - 1);
    }
    slots[slot] = command;
  }

  private int spread(int hash) {
    return ((hash * 0x9E3779B1) >>> 12) & (slots.length - 1);
  }

  @Override
  public @Nullable Command find(long nameAddress, int nameLength) {
    if (nameLength > NAME_BYTES_MAX) {
      return null;
    }
    int hash = 0;
    for (int i = 0; i < nameLength; i++) {
      hash = hash * 31 + lower(Memory.getByte(nameAddress + i));
    }
    int slot = spread(hash);
    while (true) {
      Command command = slots[slot];
      if (command == null) {
        return null;
      }
      if (Memory.equalIgnoreCase(nameAddress, nameLength, command.nameBytes())) {
        return command;
      }
      slot = (slot + 1) & (slots.length - 1);
    }
  }

  private static int lower(byte b) {
    return b >= 'A' && b <= 'Z' ? b + 32 : b;
  }

  /** Finds a command by name, ignoring case; {@code config|get} finds a subcommand. */
  public @Nullable Command find(String name) {
    String folded = name.toLowerCase(Locale.ROOT);
    int bar = folded.indexOf('|');
    if (bar < 0) {
      return byName.get(folded);
    }
    Command container = byName.get(folded.substring(0, bar));
    return container == null ? null : container.subcommands().get(folded.substring(bar + 1));
  }

  /** Returns the command lookup for clients and scripts, which applies {@code rename-command}. */
  public TypedNames typed() {
    return typed;
  }

  /** The commands listed by COMMAND. */
  public Collection<Command> shown() {
    return Collections.unmodifiableList(shown);
  }

  /** Every command, in order of declaration. */
  public Collection<Command> all() {
    return Collections.unmodifiableCollection(byName.values());
  }
}
