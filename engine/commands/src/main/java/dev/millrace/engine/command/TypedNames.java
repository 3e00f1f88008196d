package dev.millrace.engine.command;

import dev.millrace.engine.memory.KeyHashing;
import dev.millrace.engine.memory.Memory;
import dev.millrace.engine.protocol.CommandLookup;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Command lookup for clients and scripts, with {@code rename-command} applied. The AOF,
 * replication, ACLs and COMMAND use the original names.
 *
 * <p>Filled at startup; may then be read by any thread.
 */
public final class TypedNames implements CommandLookup {
  private record Renamed(byte[] name, Command command) {}

  private final CommandTable table;
  private final List<Renamed> renamed = new ArrayList<>();
  private final Set<Command> hidden = new HashSet<>();

  TypedNames(CommandTable table) {
    this.table = table;
  }

  /**
   * Renames or disables a command. Call only during startup.
   *
   * @param from the current name
   * @param to the new name, or empty to disable the command
   * @throws IllegalArgumentException if the command does not exist or the new name is taken
   */
  public void rename(String from, String to) {
    Command command = find(from);
    if (command == null) {
      throw new IllegalArgumentException("No such command in rename-command");
    }
    if (!to.isEmpty() && find(to) != null) {
      throw new IllegalArgumentException("Target command name already exists");
    }
    hidden.add(command);
    renamed.removeIf(each -> each.command == command);
    if (!to.isEmpty()) {
      byte[] name = to.toLowerCase(Locale.ROOT).getBytes(StandardCharsets.ISO_8859_1);
      renamed.add(new Renamed(name, command));
    }
  }

  /** Whether any command has been renamed. */
  public boolean any() {
    return !renamed.isEmpty();
  }

  private @Nullable Command find(String name) {
    for (Renamed each : renamed) {
      if (new String(each.name, StandardCharsets.ISO_8859_1).equalsIgnoreCase(name)) {
        return each.command;
      }
    }
    Command command = name.contains("|") ? null : table.find(name);
    return command == null || hidden.contains(command) ? null : command;
  }

  @Override
  public KeyHashing hashing() {
    return table.hashing();
  }

  @Override
  public @Nullable Command find(long nameAddress, int nameLength) {
    for (int i = 0; i < renamed.size(); i++) {
      Renamed each = renamed.get(i);
      if (Memory.equalIgnoreCase(nameAddress, nameLength, each.name)) {
        return each.command;
      }
    }
    Command command = table.find(nameAddress, nameLength);
    return command == null || (!hidden.isEmpty() && hidden.contains(command)) ? null : command;
  }
}
