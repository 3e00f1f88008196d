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
 * Every command the server knows, found by the bytes of its name in any case without allocation.
 *
 * <p>An open-addressed table of power-of-two size, keyed by a multiplicative hash over the
 * case-folded name; filled at start, read by any thread afterwards.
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

  /** Says what the server is there for, before anything is declared. */
  public CommandTable of(Mode mode) {
    this.mode = mode;
    return this;
  }

  /** What the server is there for. */
  public Mode mode() {
    return mode;
  }

  /** Sets the version that the server reports, before anything is declared. */
  public CommandTable reporting(RedisVersion reported) {
    version = reported;
    return this;
  }

  /** The version that the server reports; some declarations depend on it. */
  public RedisVersion version() {
    return version;
  }

  /** Says how the keyspace hashes keys, before anybody looks a command up. */
  public CommandTable on(KeyHashing keys) {
    hashing = keys;
    return this;
  }

  /** Sets who may do the commands' work, before any is declared. */
  public CommandTable around(Interception somebody) {
    interception = somebody;
    return this;
  }

  @Override
  public KeyHashing hashing() {
    return hashing;
  }

  /** Declares a command, unless a server of this mode has none like it. Only at the start. */
  public void add(Command.Builder declaration) {
    if (!version.isRedis70()) {
      LaterDeclarations.update(declaration);
    }
    Command command = declaration.build(interception);
    if (!mode.keepsData() && !command.has(Trait.FOR_SENTINEL)) {
      return;
    }
    nextNumber = command.number(nextNumber);
    if (byName.putIfAbsent(command.name(), command) != null) {
      throw new IllegalStateException("declared twice: " + command.name());
    }
    if (mode.keepsData() || !command.has(Trait.UNSHOWN_BY_SENTINEL)) {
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
   * Declares a command that Redis 7.0 lacks. With {@code redis-version 7.0} clients and scripts do
   * not see it, but it is still applied when a master or an AOF has it.
   */
  public void addLater(Command.Builder declaration) {
    add(declaration);
    Command command = byName.get(declaration.name());
    if (command != null && version.isRedis70()) {
      shown.remove(command);
      typed.rename(command.name(), "");
    }
  }

  /** Notes that a Redis module's commands are declared by {@link #addLater}. */
  public void standsInFor(RedisModuleName module) {
    if (!version.isRedis70()) {
      modules.add(module);
    }
  }

  /** The Redis modules whose commands clients can use. */
  public List<RedisModuleName> modules() {
    return Collections.unmodifiableList(modules);
  }

  /** These arguments for a declaration; none with {@code redis-version 7.0}. */
  public Argument[] laterArguments(Argument... arguments) {
    return version.isRedis70() ? new Argument[0] : arguments;
  }

  /** Declares all commands of some groups. Only while the server starts. */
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

  /** Finds a command by name in any case; {@code config|get} finds a subcommand. */
  public @Nullable Command find(String name) {
    String folded = name.toLowerCase(Locale.ROOT);
    int bar = folded.indexOf('|');
    if (bar < 0) {
      return byName.get(folded);
    }
    Command container = byName.get(folded.substring(0, bar));
    return container == null ? null : container.subcommands().get(folded.substring(bar + 1));
  }

  /** The names under which clients and scripts find commands. */
  public TypedNames typed() {
    return typed;
  }

  /** Those that COMMAND tells of. */
  public Collection<Command> shown() {
    return Collections.unmodifiableList(shown);
  }

  /** Every command, in order of declaration. */
  public Collection<Command> all() {
    return Collections.unmodifiableCollection(byName.values());
  }
}
