package dev.millrace.engine.acl;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.config.ServerSettings;
import dev.millrace.engine.config.ServerSettings.AclPubsubDefault;
import dev.millrace.engine.config.TextDirective;
import dev.millrace.engine.memory.SlabAllocator;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.pipeline.AccessCheck;
import dev.millrace.engine.protocol.Request;
import dev.millrace.engine.pubsub.PubSub;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Manages ACL users, authenticates clients and checks permissions. For an unrestricted user, the
 * check costs one comparison per command.
 *
 * <p>New clients start as the user {@code default}, whose password is {@code requirepass}.
 *
 * <p>Owned by: executor thread (the startup thread until the executor runs).
 */
public final class AccessControl implements AccessCheck, AutoCloseable {
  static final String DEFAULT = "default";

  private static final CommandError WRONG_PASSWORD =
      new CommandError("WRONGPASS invalid username-password pair or user is disabled.");
  private static final CommandError NO_PASSWORD =
      new CommandError(
          "ERR AUTH <password> called without any password configured for the default user. Are"
              + " you sure your configuration is correct?");

  private static final String CHANGED =
      "NOPERM ACLs rules changed between the moment the transaction was accumulated and the EXEC"
          + " call. This command is no longer allowed for the following reason: ";

  private final CommandTable commands;
  private final Clients clients;
  private final PubSub pubSub;
  private final PatternStore patterns;
  private final Rules rules;
  private final RuleText text;
  private final AccessLog log;
  private final LongSupplier clockMillis;
  private final Function<Client, String> describe;

  /** Users sorted by name, in byte order. */
  private final TreeMap<String, AclUser> users = new TreeMap<>();

  /** The rules of each user at the start. */
  private final Map<String, String> configuredRules = new HashMap<>();

  private final AclUser defaultUser;
  private final boolean usesAclFile;
  private final TextDirective requirepass;
  private Runnable authListener = () -> {};

  /** What the {@code requirepass} of the start means as a user line; null once it has changed. */
  private @Nullable String impliedLine;

  /**
   * Starts with only the unrestricted {@code default} user, whose password is {@code requirepass}.
   *
   * @param memory allocator for key and channel patterns
   * @param describe formats a client as in CLIENT LIST, for ACL LOG
   */
  public AccessControl(
      ServerSettings settings,
      CommandTable commands,
      SlabAllocator memory,
      Clients clients,
      PubSub pubSub,
      LongSupplier clockMillis,
      Function<Client, String> describe) {
    this.commands = commands;
    this.clients = clients;
    this.pubSub = pubSub;
    this.patterns = new PatternStore(memory);
    this.rules =
        new Rules(
            commands,
            patterns,
            () -> settings.aclPubsubDefault.value() == AclPubsubDefault.ALLCHANNELS);
    this.text = new RuleText(commands);
    this.log = new AccessLog(settings.acllogMaxLen::value);
    this.clockMillis = clockMillis;
    this.describe = describe;
    this.usesAclFile = settings.aclfile.isSet();
    this.requirepass = settings.requirepass;
    this.defaultUser = new AclUser(DEFAULT, false);
    users.put(DEFAULT, defaultUser);
    defaultUser.copyFrom(undeclaredDefault());
    applyRequirepassIfOpen(defaultUser);
  }

  /**
   * Gives {@code requirepass} to a user {@code default} that needs no password. In Redis the line
   * {@code user default on nopass}, which CONFIG REWRITE and ACL SAVE write, would cancel it.
   */
  private void applyRequirepassIfOpen(AclUser user) {
    if (user.noPassword) {
      setPassword(user, requirepass.bytes());
    }
  }

  /** The user {@code default} if no file defines it: all permissions, and no password. */
  private AclUser undeclaredDefault() {
    AclUser user = new AclUser(DEFAULT, true);
    user.enabled = true;
    user.noPassword = true;
    user.sanitizing = rules.sanitizingOfNewUsers();
    user.root.allKeys = true;
    user.root.commands.setAll(true, commands.all());
    return user;
  }

  /** Recomputes the default user's allowed commands once all commands are registered. */
  public void commandsDeclared() {
    defaultUser.root.commands.setAll(true, commands.all());
  }

  /**
   * Sets a listener that runs whenever {@link #isOpen} may have changed. That method tells whether
   * new clients can skip authentication.
   */
  public void onAuthRequirementChange(Runnable listener) {
    this.authListener = listener;
  }

  // Authentication

  @Override
  public boolean isOpen() {
    return defaultUser.noPassword && defaultUser.enabled;
  }

  /** Puts a client in the initial authentication state, as the user {@code default}. */
  public void admit(Client client) {
    client.user(defaultUser);
    client.authenticate(isOpen());
  }

  /** Applies {@code requirepass}, which replaces all passwords of the user {@code default}. */
  public void applyRequirepass() {
    setPassword(defaultUser, requirepass.bytes());
    impliedLine = null;
    authListener.run();
  }

  private static void setPassword(AclUser user, byte[] password) {
    user.passwords.clear();
    user.noPassword = password.length == 0;
    if (password.length > 0) {
      user.passwords.add(Passwords.hash(password));
    }
  }

  /** Whether {@code requirepass} is set, but the user {@code default} has other passwords. */
  public boolean overridesRequirepass() {
    byte[] password = requirepass.bytes();
    return password.length > 0 && !defaultUser.passwords.contains(Passwords.hash(password));
  }

  /** Handles AUTH without a user name. */
  public void authenticate(Client client, byte[] password, String command) {
    if (defaultUser.noPassword) {
      throw NO_PASSWORD;
    }
    authenticate(client, DEFAULT.getBytes(StandardCharsets.US_ASCII), password, command);
  }

  /**
   * Authenticates a client as the named user.
   *
   * @param command the command name as the client sent it, for ACL LOG
   * @throws CommandError if the password is wrong
   */
  public void authenticate(Client client, byte[] name, byte[] password, String command) {
    String userName = new String(name, StandardCharsets.ISO_8859_1);
    AclUser user = users.get(userName);
    boolean valid =
        user != null
            && user.enabled
            && (user.noPassword || Passwords.matches(user.passwords, password));
    if (user == null || !valid) {
      logDenial(client, Denial.AUTH, command, userName);
      throw WRONG_PASSWORD;
    }
    client.user(user);
    client.authenticate(true);
  }

  // Authorization

  @Override
  public @Nullable String refusal(Client client, Request request, Command command) {
    if (!(client.user() instanceof AclUser user)) {
      return null;
    }
    Denial denial = user.check(command, request, 0);
    if (denial == Denial.NONE) {
      return null;
    }
    logDenial(client, denial, object(denial, user, command, request), user.name());
    if (!commands.version().isRedis70()) {
      return "NOPERM " + denial.text(user.name(), command);
    }
    return "NOPERM "
        + switch (denial) {
          case KEY -> "this user has no permissions to access one of the keys used as arguments";
          case CHANNEL ->
              "this user has no permissions to access one of the channels used as arguments";
          default -> "this user has no permissions to run the '" + command.fullName() + "' command";
        };
  }

  @Override
  public @Nullable String refusalInExec(Client client, Request request, Command command) {
    if (!(client.user() instanceof AclUser user)) {
      return null;
    }
    Denial denial = user.check(command, request, 0);
    if (denial == Denial.NONE) {
      return null;
    }
    logDenial(client, denial, object(denial, user, command, request), user.name());
    return CHANGED
        + switch (denial) {
          case KEY -> "no permission to touch the specified keys";
          case CHANNEL -> "no permission to access one of the channels used as arguments";
          default -> "no permission to execute the command or subcommand";
        };
  }

  @Override
  public @Nullable String refusalInScript(Client client, Request request, Command command) {
    if (!(client.user() instanceof AclUser user)) {
      return null;
    }
    Denial denial = user.check(command, request, 0);
    if (denial == Denial.NONE) {
      return null;
    }
    add(client, denial, "lua", object(denial, user, command, request), user.name());
    if (!commands.version().isRedis70()) {
      return "ERR ACL failure in script: " + denial.text(user.name(), command);
    }
    return "ERR The user executing the script can't "
        + switch (denial) {
          case KEY -> "access at least one of the keys mentioned in the command arguments";
          case CHANNEL -> "publish to the channel mentioned in the command";
          default -> "run this command or subcommand";
        };
  }

  @Override
  public boolean allows(Client client, Request request, Command command) {
    return !(client.user() instanceof AclUser user)
        || user.check(command, request, 0) == Denial.NONE;
  }

  private static String object(Denial denial, AclUser user, Command command, Request request) {
    return denial == Denial.COMMAND ? command.fullName() : request.text(user.deniedArgument());
  }

  private void logDenial(Client client, Denial denial, String object, String userName) {
    boolean inMulti = client.transaction().isOpen();
    add(client, denial, inMulti ? "multi" : "toplevel", object, userName);
  }

  private void add(Client client, Denial denial, String context, String object, String userName) {
    log.add(
        new AccessLog.Entry(
            denial, context, object, userName, clockMillis.getAsLong(), describe.apply(client)));
  }

  /** The number of denials for each reason, keyed by INFO field name. */
  public Map<String, Long> denials() {
    return log.totals();
  }

  /** Resets the denial counters, for CONFIG RESETSTAT. */
  public void resetStatistics() {
    log.resetTotals();
  }

  AccessLog log() {
    return log;
  }

  long nowMillis() {
    return clockMillis.getAsLong();
  }

  // Users

  /** The user of that name, or null. */
  public @Nullable AclUser find(String name) {
    return users.get(name);
  }

  Collection<AclUser> all() {
    return Collections.unmodifiableCollection(users.values());
  }

  RuleText text() {
    return text;
  }

  CommandTable commands() {
    return commands;
  }

  /** Formats each user as one line of an ACL file. */
  public List<String> lines() {
    return users.values().stream().map(this::line).toList();
  }

  /**
   * The lines for CONFIG REWRITE. One that only repeats {@code requirepass} is left out, because it
   * would override a later edit of that directive. After CONFIG SET it is needed: the server's
   * arguments may still have the former password.
   */
  public List<String> configurationLines() {
    return lines().stream().filter(line -> !line.equals(impliedLine)).toList();
  }

  private String line(AclUser user) {
    return "user " + user.name() + " " + text.of(user);
  }

  /**
   * Refuses CONFIG REWRITE if a user would not read back the same.
   *
   * @param included the users of included files, which are never rewritten
   */
  public void requireRewritable(Set<String> included) {
    for (String name : included) {
      AclUser user = users.get(name);
      if (user == null || !text.of(user).equals(configuredRules.get(name))) {
        throw new CommandError(
            "ERR Rewriting config file: user '"
                + name
                + "' has changed, but is defined in an included file. Edit that file and restart, or use aclfile");
      }
    }
    users.values().stream()
        .filter(user -> !included.contains(user.name()))
        .forEach(this::requireStorable);
  }

  /** Refuses a user that the next start would misread, because an ACL file has no quotes. */
  private void requireStorable(AclUser user) {
    if (usesAclFile && user.name().isEmpty()) {
      throw new CommandError("ERR Usernames in an ACL file can't be empty");
    }
    if (user.all().stream()
        .flatMap(selector -> selector.commands.rules().stream())
        .anyMatch(Rules::hasBlanks)) {
      throw new CommandError(
          "ERR A first argument in an ACL rule can't contain spaces or null characters");
    }
    if (user.selectors.stream().anyMatch(selector -> text.of(selector).contains(") "))) {
      throw new CommandError("ERR A pattern in a selector can't end with ')'. Write '[)]' instead");
    }
  }

  /**
   * Implements ACL SETUSER. If any rule is invalid, no rule is applied.
   *
   * @param caller the client that sent the command; if the new rules disconnect this client, it
   *     still gets its reply first
   * @throws CommandError with Redis's text for the first rule that cannot be applied
   */
  void set(String name, List<String> args, Client caller) {
    if (Rules.hasBlanks(name)) {
      throw new CommandError("ERR Usernames can't contain spaces or null characters");
    }
    List<String> joined;
    try {
      joined = Rules.join(args);
    } catch (Rules.UnmatchedException unmatched) {
      throw new CommandError(
          "ERR Unmatched parenthesis in acl selector starting at '"
              + unmatched.getMessage()
              + "'.");
    }
    AclUser existing = users.get(name);
    AclUser changed = existing == null ? rules.newUser(name) : existing.copy();
    try {
      for (String rule : joined) {
        try {
          rules.apply(changed, rule);
        } catch (RuleException refused) {
          throw new CommandError(
              "ERR Error in ACL SETUSER modifier '" + rule + "': " + refused.reason());
        }
      }
      requireStorable(changed);
      if (existing == null) {
        changed.copyFrom(changed.copy());
        users.put(name, changed);
      } else {
        replace(existing, changed, caller);
      }
    } finally {
      freeUnusedPatterns();
    }
    authListener.run();
  }

  /**
   * Updates a user in place. Disconnects any of the user's clients that are subscribed to a channel
   * that is now forbidden.
   */
  private void replace(AclUser existing, AclUser changed, @Nullable Client caller) {
    for (Client client : List.copyOf(clients.all())) {
      if (client.user() == existing
          && client.isSubscriber()
          && !pubSub.allSubscriptionsMatch(client, changed::allowsChannel)) {
        disconnect(client, caller);
      }
    }
    existing.copyFrom(changed);
  }

  /**
   * ACL DELUSER: deletes users and disconnects their clients.
   *
   * @param caller the client that sent the command; it gets its reply even if its user is deleted
   */
  int delete(List<String> names, Client caller) {
    if (names.contains(DEFAULT)) {
      throw new CommandError("ERR The 'default' user cannot be removed");
    }
    int deleted = 0;
    for (String name : names) {
      AclUser user = users.remove(name);
      if (user != null) {
        deleted++;
        disconnectClientsOf(user, caller);
      }
    }
    freeUnusedPatterns();
    return deleted;
  }

  private void disconnectClientsOf(AclUser user, @Nullable Client caller) {
    for (Client client : List.copyOf(clients.all())) {
      if (client.user() == user) {
        client.user(defaultUser);
        client.authenticate(false);
        disconnect(client, caller);
      }
    }
  }

  private static void disconnect(Client client, @Nullable Client caller) {
    Connection connection = client.connection();
    client.closeAfterReply();
    if (client != caller && connection != null) {
      connection.close();
    }
  }

  private void freeUnusedPatterns() {
    Set<String> used = new HashSet<>();
    for (AclUser user : users.values()) {
      for (Selector selector : user.all()) {
        selector.keys.forEach(each -> used.add(each.text()));
        selector.channels.forEach(each -> used.add(each.text()));
      }
    }
    patterns.retainOnly(used);
  }

  // Users from files

  /**
   * Applies the {@code user} lines of the configuration file.
   *
   * @param lines the tokenized lines, each starting with {@code user}
   */
  public void configure(List<List<String>> lines) throws AclException {
    impliedLine = defaultUser.noPassword ? null : line(defaultUser);
    new UserLines(rules, commands.version()).parseConfiguration(lines).forEach(this::put);
    applyRequirepassIfOpen(defaultUser);
    users.forEach((name, user) -> configuredRules.put(name, text.of(user)));
    authListener.run();
  }

  private void put(AclUser user) {
    AclUser existing = users.get(user.name());
    if (existing == null) {
      user.copyFrom(user.copy());
      users.put(user.name(), user);
    } else {
      existing.copyFrom(user);
    }
  }

  /**
   * Atomically replaces all users with those of the ACL file. If the file does not define the user
   * {@code default}, that user gets all permissions and, unlike in Redis, keeps {@code
   * requirepass}.
   *
   * @param file the file name, for error messages
   * @param caller the client that sent ACL LOAD, or null at startup; if the new rules disconnect
   *     this client, it still gets its reply first
   */
  public void load(String content, String file, @Nullable Client caller) throws AclException {
    try {
      Map<String, AclUser> loaded =
          new UserLines(rules, commands.version()).parseFile(content, file);
      applyRequirepassIfOpen(loaded.computeIfAbsent(DEFAULT, _ -> undeclaredDefault()));
      replaceUsers(loaded, caller);
    } finally {
      freeUnusedPatterns();
    }
    authListener.run();
  }

  private void replaceUsers(Map<String, AclUser> loaded, @Nullable Client caller) {
    for (AclUser existing : List.copyOf(users.values())) {
      AclUser changed = loaded.get(existing.name());
      // Update the user in place, so that its clients can stay connected. With redis-version 7.0,
      // do this only for the default user: Redis 7.0 disconnects the clients of all other users,
      // even if their rules are unchanged.
      if (changed != null && (existing == defaultUser || !commands.version().isRedis70())) {
        replace(existing, changed, caller);
      } else {
        users.remove(existing.name());
        disconnectClientsOf(existing, caller);
      }
    }
    loaded.forEach((name, user) -> {
      if (!users.containsKey(name)) {
        put(user);
      }
    });
  }

  @Override
  public void close() {
    patterns.close();
  }
}
