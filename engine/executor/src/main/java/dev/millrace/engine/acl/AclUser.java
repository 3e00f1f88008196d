package dev.millrace.engine.acl;

import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.User;
import dev.millrace.engine.protocol.Request;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * An ACL user. Clients share this object, so a rule change applies to all of them immediately.
 *
 * <p>Owned by: executor thread.
 */
public final class AclUser implements User {
  /**
   * The sanitize-payload flag. It is only stored and displayed, because RESTORE payloads are always
   * validated.
   */
  enum Sanitizing {
    UNSAID,
    SANITIZE,
    SKIP
  }

  private final String name;
  boolean enabled;
  boolean noPassword;
  Sanitizing sanitizing = Sanitizing.UNSAID;

  /** SHA-256 of each password, in lower-case hexadecimal digits. */
  final Set<String> passwords = new LinkedHashSet<>();

  Selector root;
  final List<Selector> selectors = new ArrayList<>();

  private boolean mayDoAll;
  private int deniedArgument;

  AclUser(String name, boolean allChannels) {
    this.name = name;
    this.root = new Selector(allChannels);
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public boolean mayDoAll() {
    return mayDoAll;
  }

  @Override
  public boolean mayReadAllKeys(Command command, Request request) {
    if (mayDoAll || root.allowsReadingAllKeys(command, request, 0)) {
      return true;
    }
    for (Selector selector : selectors) {
      if (selector.allowsReadingAllKeys(command, request, 0)) {
        return true;
      }
    }
    return false;
  }

  @Override
  public boolean mayReadKey(Command command, Request request, long address, int length) {
    return mayDoAll
        || root.allowsReading(command, request, address, length)
        || selectors.stream()
            .anyMatch(each -> each.allowsReading(command, request, address, length));
  }

  @Override
  public boolean mayReadView(Command command, Request request, int view) {
    return mayReadAllKeys(command, request)
        || Stream.concat(Stream.of(root), selectors.stream())
            .anyMatch(selector -> selector.allowsReadingByName(command, request, view));
  }

  /** Whether the user can log in and has a selector with this command. */
  public boolean mayRun(Command command) {
    return enabled && all().stream().anyMatch(selector -> selector.commands.contains(command));
  }

  /** Copies all state except the name from another user. */
  void copyFrom(AclUser other) {
    enabled = other.enabled;
    noPassword = other.noPassword;
    sanitizing = other.sanitizing;
    passwords.clear();
    passwords.addAll(other.passwords);
    root = new Selector(other.root);
    selectors.clear();
    other.selectors.forEach(each -> selectors.add(new Selector(each)));
    mayDoAll = root.allowsEverything();
  }

  AclUser copy() {
    AclUser copy = new AclUser(name, false);
    copy.copyFrom(this);
    return copy;
  }

  /** Index of the argument that the last {@link #check} denied. */
  int deniedArgument() {
    return deniedArgument;
  }

  /**
   * Checks a call against all selectors. If none allows it, returns the most specific denial.
   *
   * @param at index of the command name in the request
   */
  Denial check(Command command, Request request, int at) {
    Denial denial = root.check(command, request, at);
    deniedArgument = denial == Denial.COMMAND ? 0 : root.deniedArgument();
    for (int i = 0; i < selectors.size() && denial != Denial.NONE; i++) {
      Selector selector = selectors.get(i);
      Denial other = selector.check(command, request, at);
      boolean moreSpecific =
          other.compareTo(denial) > 0
              || (other == denial && selector.deniedArgument() > deniedArgument);
      if (other == Denial.NONE || moreSpecific) {
        denial = other;
        deniedArgument = selector.deniedArgument();
      }
    }
    return denial;
  }

  /** Whether a channel, or a pattern of channels, is allowed by any selector. */
  boolean allowsChannel(long address, int length, boolean isPattern) {
    if (root.allowsChannel(address, length, isPattern)) {
      return true;
    }
    for (Selector selector : selectors) {
      if (selector.allowsChannel(address, length, isPattern)) {
        return true;
      }
    }
    return false;
  }

  /** All selectors, starting with the root selector. */
  List<Selector> all() {
    List<Selector> all = new ArrayList<>(List.of(root));
    all.addAll(selectors);
    return all;
  }
}
