package dev.millrace.engine.acl;

import dev.millrace.engine.config.OtherVersions;
import dev.millrace.engine.config.RedisVersion;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Parses the {@code user} lines of the configuration file and the ACL file. The resulting users are
 * returned but not activated.
 *
 * <p>Owned by: executor thread (the startup thread until the executor runs).
 */
final class UserLines {
  private final Rules rules;
  private final RedisVersion version;

  UserLines(Rules rules, RedisVersion version) {
    this.rules = rules;
    this.version = version;
  }

  /**
   * Parses the users of the configuration file.
   *
   * @param lines the tokenized lines, each starting with {@code user}
   * @throws AclException on the first error
   */
  Collection<AclUser> parseConfiguration(List<List<String>> lines) throws AclException {
    Map<String, AclUser> users = new LinkedHashMap<>();
    List<String> errors = new ArrayList<>();
    for (List<String> tokens : lines) {
      try {
        declare(tokens, users);
      } catch (AclException refused) {
        errors.add(refused.text());
      }
    }
    if (!errors.isEmpty()) {
      throw new AclException(String.join("; ", errors));
    }
    return users.values();
  }

  private void declare(List<String> tokens, Map<String, AclUser> users) throws AclException {
    String name = tokens.get(1);
    if (Rules.hasBlanks(name)) {
      throw new AclException(
          "Spaces not allowed in ACL usernames. Pass the name, here '"
              + name.strip().split("\\s")[0]
              + "', and each rule as separate arguments, not as one quoted string");
    }
    if (users.containsKey(name)) {
      throw declarationError(
          name, "Duplicate user found. A user can only be defined once in config files");
    }
    users.put(name, parseUser(name, tokens.subList(2, tokens.size())));
  }

  private AclUser parseUser(String name, List<String> tokens) throws AclException {
    AclUser user = rules.newUser(name);
    try {
      for (String rule : Rules.join(tokens)) {
        try {
          rules.apply(user, rule);
        } catch (RuleException refused) {
          throw declarationError(name, refused.messageFor(rule));
        }
      }
    } catch (Rules.UnmatchedException unmatched) {
      throw declarationError(name, RuleException.SYNTAX);
    }
    return user;
  }

  private static AclException declarationError(String name, String reason) {
    return new AclException("Error in user declaration '" + name + "': " + reason);
  }

  /**
   * Parses the users of an ACL file, keyed by name.
   *
   * @param file the file name, for error messages
   * @throws AclException listing all errors in the file
   */
  Map<String, AclUser> parseFile(String content, String file) throws AclException {
    Map<String, AclUser> users = new TreeMap<>();
    StringBuilder errors = new StringBuilder();
    String[] lines = content.split("\n", -1);
    for (int i = 0; i < lines.length; i++) {
      // Not trim(), which would also remove control characters from the last rule.
      String line = lines[i].replaceAll("^[\\x00- ]+|[\\s\\x00]+\\z", "");
      boolean isComment = line.startsWith("#") && !version.isRedis70();
      if (!line.isEmpty() && !isComment) {
        loadLine(line, i + 1, file, users, errors);
      }
    }
    if (!errors.isEmpty()) {
      throw new AclException(
          errors
              + "WARNING: ACL errors detected, no change to the previously active ACL rules was"
              + " performed"
              + (version.isRedis70() ? "\n" : ""));
    }
    return users;
  }

  private void loadLine(
      String line, int number, String file, Map<String, AclUser> into, StringBuilder errors) {
    List<String> tokens = List.of(line.split("[ \t]+"));
    String where = file + ":" + number;
    if (tokens.get(0).equals("role")) {
      errors.append(where).append(": ").append(OtherVersions.NO_ROLES).append(". ");
      return;
    }
    if (!tokens.get(0).equals("user") || tokens.size() < 2) {
      errors.append(where).append(" should start with user keyword followed by the username. ");
      return;
    }
    String name = tokens.get(1);
    if (Rules.hasBlanks(name)) {
      errors.append("'" + where + ": username '" + name + "' contains invalid characters. ");
      return;
    }
    if (into.containsKey(name)) {
      errors.append("WARNING: Duplicate user '" + name + "' found on line " + number + ". ");
      return;
    }
    AclUser user = rules.newUser(name);
    try {
      for (String rule : Rules.join(tokens.subList(2, tokens.size()))) {
        applyLoaded(user, rule, where, errors);
      }
    } catch (Rules.UnmatchedException unmatched) {
      errors.append(where).append(": Unmatched parenthesis in selector definition.");
    }
    into.put(name, user);
  }

  private void applyLoaded(AclUser user, String rule, String where, StringBuilder errors) {
    try {
      rules.apply(user, rule);
    } catch (RuleException refused) {
      boolean namesRule = !version.isRedis70() || refused.reason().equals(RuleException.UNKNOWN);
      errors
          .append(where)
          .append(": ")
          .append(namesRule ? refused.messageFor(rule) : refused.reason())
          .append(". ");
    }
  }
}
