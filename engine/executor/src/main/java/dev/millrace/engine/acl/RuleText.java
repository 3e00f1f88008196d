package dev.millrace.engine.acl;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandTable;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Formats an ACL user as the rules that would recreate it. Command rules are normally shown as they
 * were given.
 *
 * <p>With {@code redis-version 7.0}, command rules are computed from the set of allowed commands
 * instead. A greedy search first picks the categories that match this set best, such as {@code
 * +@read}. Rules for single commands, such as {@code -keys}, then correct the remaining
 * differences.
 */
final class RuleText {
  private final CommandTable commands;

  RuleText(CommandTable commands) {
    this.commands = commands;
  }

  /** The rules of a user, without its name. */
  String of(AclUser user) {
    List<String> tokens = new ArrayList<>(flags(user));
    user.passwords.forEach(hash -> tokens.add("#" + hash));
    tokens.add(of(user.root));
    user.selectors.forEach(selector -> tokens.add("(" + of(selector) + ")"));
    return String.join(" ", tokens);
  }

  /** Formats a user's flags as rules. */
  static List<String> flags(AclUser user) {
    List<String> flags = new ArrayList<>();
    flags.add(user.enabled ? "on" : "off");
    if (user.noPassword) {
      flags.add("nopass");
    }
    switch (user.sanitizing) {
      case SANITIZE -> flags.add("sanitize-payload");
      case SKIP -> flags.add("skip-sanitize-payload");
      case UNSAID -> {}
    }
    return flags;
  }

  String of(Selector selector) {
    List<String> tokens = new ArrayList<>();
    String keys = keys(selector);
    if (!keys.isEmpty()) {
      tokens.add(keys);
    }
    if (!selector.allChannels) {
      tokens.add("resetchannels");
    }
    String channels = channels(selector);
    if (!channels.isEmpty()) {
      tokens.add(channels);
    }
    tokens.add(commands(selector));
    return String.join(" ", tokens);
  }

  static String keys(Selector selector) {
    if (selector.allKeys) {
      return "~*";
    }
    // The rule ~* would discard the patterns before it, and forbid any after it.
    return selector.keys.stream()
        .map(Pattern::keyRule)
        .map(rule -> rule.equals("~*") && selector.keys.size() > 1 ? "%RW~*" : rule)
        .collect(Collectors.joining(" "));
  }

  static String channels(Selector selector) {
    return selector.allChannels
        ? "&*"
        : String.join(" ", selector.channels.stream().map(each -> "&" + each.text()).toList());
  }

  /** Formats a selector's allowed commands as rules. */
  String commands(Selector selector) {
    CommandSet wanted = selector.commands;
    boolean additive = !wanted.allowsFuture();
    StringBuilder text = new StringBuilder(additive ? "-@all" : "+@all");
    if (!commands.version().isRedis70()) {
      wanted.rules().forEach(rule -> text.append(' ').append(rule));
      return text.toString();
    }
    CommandSet emitted = new CommandSet();
    emitted.setAll(!additive, commands.all());
    CommandSet left = new CommandSet(wanted);
    Set<String> applied = new HashSet<>();
    for (String best = closest(left, additive, applied);
        best != null;
        best = closest(left, additive, applied)) {
      applied.add(best);
      text.append(additive ? " +@" : " -@").append(best);
      emitted.setCategory(best, additive, commands.all());
      left.setCategory(best, !additive, commands.all());
    }
    for (Command command : commands.shown()) {
      appendException(command, wanted, emitted, text);
      for (Command child : command.subcommands().values()) {
        appendException(child, wanted, emitted, text);
      }
    }
    return text.toString();
  }

  /**
   * Picks the category for the next rule, such as {@code +@read}. Returns null if none qualifies.
   *
   * <p>The rule is useful for a command that still needs to be allowed (or denied, for a deny
   * rule). Every other command in the category is a mismatch. A category qualifies if fewer than
   * half of its commands are mismatches. The qualifying category with the fewest mismatches wins.
   */
  private @org.jspecify.annotations.Nullable String closest(
      CommandSet left, boolean additive, Set<String> applied) {
    String best = null;
    int fewest = Integer.MAX_VALUE;
    int most = 0;
    for (String category : Categories.ALL) {
      if (applied.contains(category)) {
        continue;
      }
      int on = 0;
      int off = 0;
      for (Command command : commands.all()) {
        if (command.categories().contains(category)) {
          boolean allowed = left.contains(command);
          on += allowed ? 1 : 0;
          off += allowed ? 0 : 1;
        }
        for (Command child : command.subcommands().values()) {
          if (child.categories().contains(category)) {
            boolean allowed = left.contains(child);
            on += allowed ? 1 : 0;
            off += allowed ? 0 : 1;
          }
        }
      }
      int same = additive ? on : off;
      int different = additive ? off : on;
      if (same > different && (different < fewest || (different == fewest && same > most))) {
        best = category;
        fewest = different;
        most = same;
      }
    }
    return best;
  }

  private static void appendException(
      Command command, CommandSet wanted, CommandSet emitted, StringBuilder text) {
    boolean allowed = wanted.contains(command);
    if (allowed != emitted.contains(command)) {
      text.append(allowed ? " +" : " -").append(command.fullName());
      emitted.set(command, allowed);
    }
    if (!allowed) {
      for (String arg : wanted.firstArguments(command)) {
        text.append(" +").append(command.fullName()).append('|');
        text.append(arg.toLowerCase(Locale.ROOT));
      }
    }
  }
}
