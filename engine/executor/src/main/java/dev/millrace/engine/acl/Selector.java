package dev.millrace.engine.acl;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandFlag;
import dev.millrace.engine.command.KeyFinder;
import dev.millrace.engine.command.KeySpec;
import dev.millrace.engine.protocol.Request;
import java.util.ArrayList;
import java.util.List;

/**
 * An ACL selector: command, key and channel permissions, all of which must allow a call. A user has
 * one or more selectors, and a call is allowed if any selector allows it.
 *
 * <p>Owned by: executor thread.
 */
final class Selector {
  final CommandSet commands;
  final List<Pattern> keys = new ArrayList<>();
  final List<Pattern> channels = new ArrayList<>();
  boolean allKeys;
  boolean allChannels;

  /** Index of the argument that {@link #check} denied. */
  private int deniedArgument;

  /** Creates a selector that allows nothing, except all channels if requested. */
  Selector(boolean allChannels) {
    this.commands = new CommandSet();
    this.allChannels = allChannels;
  }

  Selector(Selector other) {
    commands = new CommandSet(other.commands);
    keys.addAll(other.keys);
    channels.addAll(other.channels);
    allKeys = other.allKeys;
    allChannels = other.allChannels;
  }

  boolean allowsEverything() {
    return commands.isEverything() && allKeys && allChannels;
  }

  int deniedArgument() {
    return deniedArgument;
  }

  /**
   * Checks whether this selector allows a call.
   *
   * @param at index of the command name in the request
   */
  Denial check(Command command, Request request, int at) {
    deniedArgument = 0;
    if (!command.has(CommandFlag.NO_AUTH)
        && !commands.contains(command)
        && !allowsFirstArgument(command, request, at)) {
      return Denial.COMMAND;
    }
    if (!allKeys && !allowsKeys(command, request, at)) {
      return Denial.KEY;
    }
    if (!allChannels && !allowsChannels(command, request, at)) {
      return Denial.CHANNEL;
    }
    return Denial.NONE;
  }

  private boolean allowsFirstArgument(Command command, Request request, int at) {
    List<String> allowedArgs = commands.firstArguments(command);
    if (allowedArgs.isEmpty() || request.argc() < at + 2) {
      return false;
    }
    String given = request.text(at + 1);
    return allowedArgs.stream().anyMatch(given::equalsIgnoreCase);
  }

  private boolean allowsKeys(Command command, Request request, int at) {
    List<KeySpec> specs = command.keySpecs();
    // The fast path below handles only simple ranges of keys with fixed flags. If the command has
    // any other key spec, use KeyFinder for all of its keys, because one spec can affect another.
    // For example, MIGRATE ignores its single key argument when KEYS is given.
    for (int i = 0; i < specs.size(); i++) {
      if (!isPlain(specs.get(i))) {
        return allowsFoundKeys(command, request, at);
      }
    }
    for (int i = 0; i < specs.size(); i++) {
      KeySpec spec = specs.get(i);
      List<String> flags = spec.flags();
      if (flags.contains("not_key")) {
        continue;
      }
      int first = at + spec.beginIndex();
      int last = spec.lastKey() < 0 ? request.argc() + spec.lastKey() : first + spec.lastKey();
      int wanted = permissions(flags);
      for (int k = first; k <= last && k < request.argc(); k += Math.max(1, spec.step())) {
        if (!allowsKey(request, k, wanted)) {
          return false;
        }
      }
    }
    return true;
  }

  private static boolean isPlain(KeySpec spec) {
    List<String> flags = spec.flags();
    return flags.contains("not_key")
        || (spec.find() == KeySpec.Find.RANGE
            && spec.keyword().isEmpty()
            && spec.limit() <= 1
            && !flags.contains("variable_flags"));
  }

  /**
   * Whether this selector allows the call and also grants read access to every key in the keyspace.
   */
  boolean allowsReadingAllKeys(Command command, Request request, int at) {
    return (allKeys || keys.stream().anyMatch(each -> each.grantsAllKeys(Pattern.READ)))
        && check(command, request, at) == Denial.NONE;
  }

  /**
   * Whether this selector allows the call and has a read pattern that is identical to the key. For
   * the key {@code foo}, the pattern {@code ~foo} counts, but {@code ~f*} does not.
   */
  boolean allowsReadingByName(Command command, Request request, int key) {
    return keys.stream()
            .filter(each -> (each.permissions() & Pattern.READ) != 0)
            .anyMatch(each -> each.equalsLiteral(request.address(key), request.length(key)))
        && check(command, request, 0) == Denial.NONE;
  }

  /** Whether this selector allows the call, and reading a key that is not among its arguments. */
  boolean allowsReading(Command command, Request request, long address, int length) {
    return (allKeys
            || keys.stream()
                .anyMatch(each ->
                    (each.permissions() & Pattern.READ) != 0 && each.matches(address, length)))
        && check(command, request, 0) == Denial.NONE;
  }

  /** Checks the keys of a command whose key positions are not fixed. */
  private boolean allowsFoundKeys(Command command, Request request, int at) {
    List<KeyFinder.Key> found;
    try {
      found = KeyFinder.find(command, request, at);
    } catch (CommandError notFound) {
      // The keys cannot be found, because the arguments are invalid. Allow the call, so that the
      // command itself reports the error.
      return true;
    }
    for (KeyFinder.Key key : found) {
      if (!allowsKey(request, key.argument(), permissions(key.flags()))) {
        return false;
      }
    }
    return true;
  }

  private boolean allowsKey(Request request, int argument, int wanted) {
    long address = request.address(argument);
    int length = request.length(argument);
    for (int i = 0; i < keys.size(); i++) {
      Pattern pattern = keys.get(i);
      if ((pattern.permissions() & wanted) == wanted && pattern.matches(address, length)) {
        return true;
      }
    }
    deniedArgument = argument;
    return false;
  }

  private static int permissions(List<String> flags) {
    int wanted = flags.contains("access") ? Pattern.READ : 0;
    boolean writes =
        flags.contains("insert") || flags.contains("delete") || flags.contains("update");
    return writes ? wanted | Pattern.WRITE : wanted;
  }

  private boolean allowsChannels(Command command, Request request, int at) {
    if (!command.has(CommandFlag.PUBSUB)) {
      return true;
    }
    return switch (command.name()) {
      case "publish", "spublish" -> allowsChannels(request, at + 1, at + 1, false);
      case "subscribe", "ssubscribe" -> allowsChannels(request, at + 1, request.argc() - 1, false);
      case "psubscribe" -> allowsChannels(request, at + 1, request.argc() - 1, true);
      default -> true;
    };
  }

  private boolean allowsChannels(Request request, int from, int to, boolean patterns) {
    for (int i = from; i <= to && i < request.argc(); i++) {
      if (!allowsChannel(request.address(i), request.length(i), patterns)) {
        deniedArgument = i;
        return false;
      }
    }
    return true;
  }

  /**
   * Whether a channel or a PSUBSCRIBE pattern is allowed. A channel must match one of the allowed
   * patterns. A PSUBSCRIBE pattern must be identical to one of them.
   */
  boolean allowsChannel(long address, int length, boolean isPattern) {
    if (allChannels) {
      return true;
    }
    for (int i = 0; i < channels.size(); i++) {
      Pattern pattern = channels.get(i);
      if (isPattern ? pattern.equalsLiteral(address, length) : pattern.matches(address, length)) {
        return true;
      }
    }
    return false;
  }
}
