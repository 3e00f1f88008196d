package dev.millrace.engine.acl;

import dev.millrace.engine.command.Command;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The set of allowed commands, stored as one bit per command and subcommand. A command can also be
 * allowed only with certain first arguments. For example, {@code +select|0} allows only SELECT 0.
 *
 * <p>Owned by: executor thread.
 */
final class CommandSet {
  private final BitSet bits = new BitSet();
  private final Map<Integer, List<String>> firstArguments = new HashMap<>();

  /**
   * The rules applied since {@link #setAll}, in order. A rule is removed when a later rule
   * overrides it.
   */
  private final List<String> rules = new ArrayList<>();

  /** Whether commands added in future releases are allowed. */
  private boolean future;

  /** True if all commands were allowed and none has been denied since. */
  private boolean everything;

  CommandSet() {}

  CommandSet(CommandSet other) {
    bits.or(other.bits);
    other.firstArguments.forEach(
        (number, args) -> firstArguments.put(number, new ArrayList<>(args)));
    rules.addAll(other.rules);
    future = other.future;
    everything = other.everything;
  }

  boolean isEverything() {
    return everything;
  }

  boolean allowsFuture() {
    return future;
  }

  boolean contains(Command command) {
    return everything || bits.get(command.number());
  }

  /**
   * Returns the first arguments with which an otherwise denied command is allowed. After the rule
   * {@code +select|0}, the result for SELECT contains "0".
   */
  List<String> firstArguments(Command command) {
    return firstArguments.getOrDefault(command.number(), List.of());
  }

  void allowFirstArgument(Command command, String arg) {
    List<String> args = firstArguments.computeIfAbsent(command.number(), _ -> new ArrayList<>());
    if (args.stream().noneMatch(arg::equalsIgnoreCase)) {
      args.add(arg);
    }
  }

  List<String> rules() {
    return List.copyOf(rules);
  }

  /** Records an applied rule, replacing earlier rules for the same name or its subcommands. */
  void record(String rule) {
    String added = rule.toLowerCase(Locale.ROOT);
    String name = added.substring(1);
    rules.removeIf(each -> each.substring(1).equals(name) || each.startsWith(name + "|", 1));
    rules.add(added);
  }

  /** Allows or denies all commands, including those that future releases add. */
  void setAll(boolean allowed, Collection<Command> commands) {
    bits.clear();
    firstArguments.clear();
    rules.clear();
    future = allowed;
    everything = allowed;
    if (allowed) {
      for (Command command : commands) {
        bits.set(command.number());
        command.subcommands().values().forEach(child -> bits.set(child.number()));
      }
    }
  }

  /** Allows or denies a command with all its subcommands. */
  void set(Command command, boolean allowed) {
    setOne(command, allowed);
    for (Command child : command.subcommands().values()) {
      setOne(child, allowed);
    }
  }

  private void setOne(Command command, boolean allowed) {
    bits.set(command.number(), allowed);
    firstArguments.remove(command.number());
    everything &= allowed;
  }

  /** Allows or denies the commands and subcommands of a category. */
  void setCategory(String category, boolean allowed, Collection<Command> commands) {
    for (Command command : commands) {
      if (command.categories().contains(category)) {
        set(command, allowed);
      }
      for (Command child : command.subcommands().values()) {
        if (child.categories().contains(category)) {
          setOne(child, allowed);
        }
      }
    }
  }
}
