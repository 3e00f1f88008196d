package dev.millrace.engine.acl;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.config.OtherVersions;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.BooleanSupplier;

/**
 * Applies individual rules from ACL SETUSER, {@code user} lines and the ACL file, with Redis's
 * semantics and error messages.
 *
 * <p>Owned by: executor thread (the startup thread until the executor runs).
 */
final class Rules {
  private static final String AFTER_ALL_KEYS =
      "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have"
          + " any effect. Try 'resetkeys' to start with an empty list of patterns";
  private static final String AFTER_ALL_CHANNELS =
      "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not"
          + " have any effect. Try 'resetchannels' to start with an empty list of channels";
  private static final String NO_DATABASE_RULES =
      "Millrace cannot restrict a user to some databases; use key patterns, or deny SELECT";
  private static final String BAD_HASH =
      "The password hash must be exactly 64 characters and contain only lowercase hexadecimal"
          + " characters";
  private static final String NO_SUCH_PASSWORD =
      "The password you are trying to remove from the user does not exist";
  private static final String NESTED_FIRST_ARGUMENT =
      "Allowing first-arg of a subcommand is not supported";

  private final CommandTable commands;
  private final PatternStore patterns;
  private final BooleanSupplier newUsersHaveAllChannels;

  Rules(CommandTable commands, PatternStore patterns, BooleanSupplier newUsersHaveAllChannels) {
    this.commands = commands;
    this.patterns = patterns;
    this.newUsersHaveAllChannels = newUsersHaveAllChannels;
  }

  /**
   * Creates a user in ACL SETUSER's initial state: disabled, with no passwords and no permissions.
   */
  AclUser newUser(String name) {
    AclUser user = new AclUser(name, newUsersHaveAllChannels.getAsBoolean());
    user.sanitizing = sanitizingOfNewUsers();
    return user;
  }

  AclUser.Sanitizing sanitizingOfNewUsers() {
    return commands.version().isRedis70() ? AclUser.Sanitizing.UNSAID : AclUser.Sanitizing.SANITIZE;
  }

  /**
   * Merges the tokens of each parenthesized selector into one rule.
   *
   * @throws UnmatchedException if a parenthesis is not closed
   */
  static List<String> join(List<String> tokens) throws UnmatchedException {
    List<String> rules = new ArrayList<>();
    StringBuilder open = null;
    String first = "";
    for (String token : tokens) {
      if (open != null) {
        open.append(' ').append(token);
        if (token.endsWith(")")) {
          rules.add(open.toString());
          open = null;
        }
      } else if (token.startsWith("(") && !token.endsWith(")")) {
        open = new StringBuilder(token);
        first = token;
      } else {
        rules.add(token);
      }
    }
    if (open != null) {
      throw new UnmatchedException(first);
    }
    return rules;
  }

  /** Thrown for an unclosed selector; the message is the token that opened it. */
  static final class UnmatchedException extends Exception {
    private static final long serialVersionUID = 1L;

    UnmatchedException(String token) {
      super(token, null, false, false);
    }
  }

  /** Applies one rule to a user. */
  void apply(AclUser user, String rule) throws RuleException {
    if (rule.isEmpty()) {
      return;
    }
    switch (rule.toLowerCase(Locale.ROOT)) {
      case "on" -> user.enabled = true;
      case "off" -> user.enabled = false;
      case "nopass" -> {
        user.noPassword = true;
        user.passwords.clear();
      }
      case "resetpass" -> {
        user.noPassword = false;
        user.passwords.clear();
      }
      case "sanitize-payload" -> user.sanitizing = AclUser.Sanitizing.SANITIZE;
      case "skip-sanitize-payload" -> user.sanitizing = AclUser.Sanitizing.SKIP;
      case "clearselectors" -> user.selectors.clear();
      case "reset" -> reset(user);
      default -> applyOther(user, rule);
    }
  }

  private void reset(AclUser user) {
    user.enabled = false;
    user.noPassword = false;
    user.passwords.clear();
    user.sanitizing = AclUser.Sanitizing.SANITIZE;
    user.selectors.clear();
    user.root = new Selector(newUsersHaveAllChannels.getAsBoolean());
  }

  private void applyOther(AclUser user, String rule) throws RuleException {
    switch (rule.charAt(0)) {
      case '>' -> addPassword(user, Passwords.hash(rule.substring(1)));
      case '#' -> addPassword(user, hash(rule));
      case '<' -> removePassword(user, Passwords.hash(rule.substring(1)));
      case '!' -> removePassword(user, hash(rule));
      case '(' -> {
        if (!rule.endsWith(")")) {
          throw new RuleException(RuleException.SYNTAX);
        }
        Selector selector = new Selector(newUsersHaveAllChannels.getAsBoolean());
        for (String part : rule.substring(1, rule.length() - 1).split("\\s+")) {
          apply(selector, part);
        }
        user.selectors.add(selector);
      }
      default -> apply(user.root, rule);
    }
  }

  private static String hash(String rule) throws RuleException {
    String hash = rule.substring(1);
    if (!Passwords.isHash(hash)) {
      throw new RuleException(BAD_HASH);
    }
    return hash;
  }

  private static void addPassword(AclUser user, String hash) {
    user.passwords.add(hash);
    user.noPassword = false;
  }

  private static void removePassword(AclUser user, String hash) throws RuleException {
    if (!user.passwords.remove(hash)) {
      throw new RuleException(NO_SUCH_PASSWORD);
    }
  }

  /** Applies a rule about commands, keys or channels. */
  private void apply(Selector selector, String rule) throws RuleException {
    if (rule.isEmpty()) {
      return;
    }
    switch (rule.toLowerCase(Locale.ROOT)) {
      case "allkeys", "~*" -> {
        selector.allKeys = true;
        selector.keys.clear();
      }
      case "resetkeys" -> {
        selector.allKeys = false;
        selector.keys.clear();
      }
      case "allchannels", "&*" -> {
        selector.allChannels = true;
        selector.channels.clear();
      }
      case "resetchannels" -> {
        selector.allChannels = false;
        selector.channels.clear();
      }
      case "alldbs" -> {
        // Every user may already use all databases.
      }
      // Millrace has no array commands, but a server that reads the saved rules may have.
      case "+@array", "-@array" -> selector.commands.record(rule);
      case "allcommands", "+@all" -> selector.commands.setAll(true, commands.all());
      case "nocommands", "-@all" -> selector.commands.setAll(false, commands.all());
      case "resetdbs" -> throw new RuleException(NO_DATABASE_RULES);
      default -> applyPattern(selector, rule);
    }
  }

  private void applyPattern(Selector selector, String rule) throws RuleException {
    switch (rule.charAt(0)) {
      case '~', '%' -> addKeys(selector, rule);
      case '&' -> {
        if (selector.allChannels) {
          throw new RuleException(AFTER_ALL_CHANNELS);
        }
        String text = requireNoBlanks(rule.substring(1));
        if (selector.channels.stream().noneMatch(each -> each.text().equals(text))) {
          selector.channels.add(patterns.pattern(text, Pattern.ALL));
        }
      }
      case '+', '-' -> {
        if (!isUnsupportedCommand(rule.substring(1))) {
          applyCommand(selector, rule.charAt(0) == '+', rule.substring(1));
        }
        selector.commands.record(rule);
      }
      default -> throw new RuleException(whyUnknown(rule.toLowerCase(Locale.ROOT)));
    }
  }

  private static String whyUnknown(String rule) {
    if (rule.startsWith("role=")) {
      return OtherVersions.NO_ROLES;
    }
    return rule.startsWith("db=") ? NO_DATABASE_RULES : RuleException.SYNTAX;
  }

  private void addKeys(Selector selector, String rule) throws RuleException {
    if (selector.allKeys) {
      throw new RuleException(AFTER_ALL_KEYS);
    }
    int permissions = Pattern.ALL;
    int from = 1;
    if (rule.charAt(0) == '%') {
      // The rule has the form %RW~pattern. If the tilde is missing, the pattern is empty and
      // matches only the empty key.
      int tilde = rule.indexOf('~');
      int end = tilde < 0 ? rule.length() : tilde;
      permissions = permissions(rule.substring(1, end));
      from = Math.min(end + 1, rule.length());
    }
    if (permissions == 0) {
      throw new RuleException(RuleException.SYNTAX);
    }
    String text = requireNoBlanks(rule.substring(from));
    for (int i = 0; i < selector.keys.size(); i++) {
      Pattern known = selector.keys.get(i);
      if (known.text().equals(text)) {
        selector.keys.set(i, patterns.pattern(text, known.permissions() | permissions));
        return;
      }
    }
    selector.keys.add(patterns.pattern(text, permissions));
  }

  /** Parses the key permission letters R and W, each allowed once. Returns 0 for invalid input. */
  private static int permissions(String letters) {
    return switch (letters.toUpperCase(Locale.ROOT)) {
      case "R" -> Pattern.READ;
      case "W" -> Pattern.WRITE;
      case "RW", "WR" -> Pattern.ALL;
      default -> 0;
    };
  }

  /**
   * Whether a name or pattern contains whitespace or NUL, and so cannot be written to an ACL file.
   */
  static boolean hasBlanks(String token) {
    return token.chars().anyMatch(c -> c == ' ' || (c >= '\t' && c <= '\r') || c == 0);
  }

  private static String requireNoBlanks(String pattern) throws RuleException {
    if (hasBlanks(pattern)) {
      throw new RuleException(RuleException.SYNTAX);
    }
    return pattern;
  }

  private void applyCommand(Selector selector, boolean allowed, String name) throws RuleException {
    if (name.startsWith("@")) {
      String category = name.substring(1).toLowerCase(Locale.ROOT);
      if (!Categories.exists(category, commands.version())) {
        throw new RuleException(RuleException.UNKNOWN);
      }
      selector.commands.setCategory(category, allowed, commands.all());
      return;
    }
    int bar = name.lastIndexOf('|');
    if (!allowed || bar < 0) {
      selector.commands.set(lookUp(name), allowed);
      return;
    }
    String before = name.substring(0, bar);
    String token = name.substring(bar + 1);
    Command command = lookUp(before);
    if (before.indexOf('|') >= 0) {
      throw new RuleException(NESTED_FIRST_ARGUMENT);
    }
    if (token.isEmpty()) {
      throw new RuleException(RuleException.SYNTAX);
    }
    if (command.isContainer()) {
      selector.commands.set(lookUp(name), true);
    } else {
      selector.commands.allowFirstArgument(command, token);
    }
  }

  /**
   * Whether a rule names a Redis 8 or Valkey 9 command that Millrace does not implement. Such rules
   * are only recorded, so that ACL files from those servers load here, and still hold there after
   * ACL SAVE.
   */
  private boolean isUnsupportedCommand(String name) {
    return AbsentCommands.contains(name, commands);
  }

  private Command lookUp(String name) throws RuleException {
    Command command = commands.find(name);
    if (command == null) {
      throw new RuleException(RuleException.UNKNOWN);
    }
    return command;
  }
}
