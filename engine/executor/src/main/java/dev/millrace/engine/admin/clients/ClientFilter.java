package dev.millrace.engine.admin.clients;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.MasterPeer;
import dev.millrace.engine.memory.Decimal;
import dev.millrace.engine.net.Connection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The filters of CLIENT LIST and CLIENT KILL. A client must match all of them. */
final class ClientFilter {
  /** The client type, as used by the TYPE filter. */
  enum Kind {
    NORMAL,
    MASTER,
    REPLICA,
    PUBSUB;

    static Kind parse(Call call, int argument) {
      String name = call.text(argument);
      if (name.equalsIgnoreCase("primary") && !call.repliesAsRedis70()) {
        return MASTER;
      }
      return switch (name.toLowerCase(Locale.ROOT)) {
        case "normal" -> NORMAL;
        case "master" -> MASTER;
        case "replica", "slave" -> REPLICA;
        case "pubsub" -> PUBSUB;
        default -> throw new CommandError("ERR Unknown client type '" + name + "'");
      };
    }

    static Kind of(Client client) {
      if (client.master() != null) {
        return MASTER;
      }
      if (client.isReplica()) {
        return REPLICA;
      }
      return client.isSubscriber() ? PUBSUB : NORMAL;
    }
  }

  /** A client and the connection attributes that the filters test. */
  private record Peer(
      Client client,
      @Nullable String user,
      String address,
      String localAddress,
      long ageSeconds,
      long idleSeconds) {}

  private static final CommandError BAD_ID =
      new CommandError("ERR client-id should be greater than 0");
  private static final String NOT = "not-";
  private static final String FLAGS = "ABEIMNOPRSTUbcdeiortux";

  /**
   * The filter conditions, keyed by option name so that a repeated option replaces the earlier one.
   */
  private final Map<String, Predicate<Peer>> conditions = new HashMap<>();

  private final Call call;
  private boolean skipsCaller;

  private ClientFilter(Call call, boolean skipsCaller) {
    this.call = call;
    this.skipsCaller = skipsCaller;
  }

  /**
   * Parses the filters, which start at argument index 2.
   *
   * @param skipsCaller whether to exclude the calling client if the command has no SKIPME option
   */
  static ClientFilter parse(Call call, Predicate<String> isUser, boolean skipsCaller) {
    ClientFilter filter = new ClientFilter(call, skipsCaller);
    for (int at = 2; at < call.argc(); ) {
      at = filter.parseOption(at, isUser);
    }
    return filter;
  }

  /** The filter for the legacy {@code CLIENT KILL ip:port} form, which can match the caller. */
  static ClientFilter byAddress(Call call, String address) {
    ClientFilter filter = new ClientFilter(call, false);
    filter.conditions.put("addr", peer -> peer.address.equals(address));
    return filter;
  }

  /** Parses one filter option, and returns the argument index of the next option. */
  private int parseOption(int at, Predicate<String> isUser) {
    String option = call.text(at).toLowerCase(Locale.ROOT);
    boolean inRedis70 = Set.of("id", "type", "addr", "laddr", "user", "skipme").contains(option);
    if (at + 1 == call.argc() || !(inRedis70 || !call.repliesAsRedis70())) {
      throw CommandError.SYNTAX;
    }
    String value = call.text(at + 1);
    int next = at + 2;
    switch (option) {
      case "skipme" -> {
        if (!value.equalsIgnoreCase("yes") && !value.equalsIgnoreCase("no")) {
          throw CommandError.SYNTAX;
        }
        skipsCaller = value.equalsIgnoreCase("yes");
      }
      case "maxage" -> {
        long seconds = positive(at + 1, option);
        conditions.put(option, peer -> peer.ageSeconds >= seconds);
      }
      case "idle" -> {
        long seconds = positive(at + 1, option);
        conditions.put(option, peer -> peer.idleSeconds >= seconds);
      }
      case "id", "not-id" -> {
        while (next < call.argc()
            && Decimal.isLong(call.address(next), call.length(next))
            && !call.repliesAsRedis70()) {
          next++;
        }
        put(option, hasId(at + 1, next));
      }
      default -> put(option, condition(option, at + 1, isUser));
    }
    return next;
  }

  private void put(String option, Predicate<Peer> condition) {
    conditions.put(option, option.startsWith(NOT) ? condition.negate() : condition);
  }

  private Predicate<Peer> condition(String option, int argument, Predicate<String> isUser) {
    String value = call.text(argument);
    return switch (option.startsWith(NOT) ? option.substring(NOT.length()) : option) {
      case "type" -> {
        Kind kind = Kind.parse(call, argument);
        yield peer -> Kind.of(peer.client) == kind;
      }
      case "addr" -> peer -> peer.address.equals(value);
      case "laddr" -> peer -> peer.localAddress.equals(value);
      case "ip" ->
          peer ->
              peer.address.startsWith(value + ":") || peer.address.startsWith("[" + value + "]:");
      case "name" -> peer -> peer.client.name().equals(value);
      case "lib-name" -> peer -> peer.client.options().libraryName().equals(value);
      case "lib-ver" -> peer -> peer.client.options().libraryVersion().equals(value);
      case "user" -> {
        if (!isUser.test(value)) {
          throw new CommandError("ERR No such user '" + value + "'");
        }
        yield peer -> value.equals(peer.user);
      }
      case "db" -> {
        long database = database(argument, option.toUpperCase(Locale.ROOT));
        yield peer -> peer.client.database() == database;
      }
      case "flags" -> {
        requireLetters(value, FLAGS, "flags", option);
        yield peer -> hasAll(ClientDescription.flags(peer.client), value);
      }
      case "capa" -> {
        requireLetters(value, "r", "capa", option);
        yield peer -> hasAll(peer.client.options().understandsRedirects() ? "r" : "", value);
      }
      default -> throw CommandError.SYNTAX;
    };
  }

  private Predicate<Peer> hasId(int first, int end) {
    Set<Long> ids = new HashSet<>();
    for (int i = first; i < end; i++) {
      long id = call.longArgument(i, BAD_ID);
      if (id < 1) {
        throw BAD_ID;
      }
      ids.add(id);
    }
    return peer -> ids.contains(peer.client.id());
  }

  private long positive(int argument, String name) {
    long value = integer(argument, name);
    if (value < 1) {
      throw new CommandError("ERR " + name + " should be greater than 0");
    }
    return value;
  }

  private long database(int argument, String name) {
    long value = integer(argument, name);
    int databases = call.keyspace().databases();
    if (value < 0 || value >= databases) {
      throw new CommandError("ERR " + name + " number should be between 0 and " + (databases - 1));
    }
    return value;
  }

  private long integer(int argument, String name) {
    return call.longArgument(
        argument, new CommandError("ERR " + name + " is not an integer or out of range"));
  }

  private static void requireLetters(String value, String known, String what, String option) {
    if (!hasAll(known, value)) {
      String filter = option.startsWith(NOT) ? option.toUpperCase(Locale.ROOT) : "provided";
      throw new CommandError(
          "ERR Unknown " + what + " found in the " + filter + " filter: " + value);
    }
  }

  private static boolean hasAll(String letters, String wanted) {
    return wanted.chars().allMatch(letter -> letters.indexOf(letter) >= 0);
  }

  /** Whether a client meets every condition. */
  boolean accepts(Client client) {
    Connection connection = client.connection();
    return connection != null
        && !(skipsCaller && client == call.client())
        && matches(
            new Peer(
                client,
                client.user().name(),
                connection.remoteAddress(),
                connection.localAddress(),
                secondsSince(client.createdMillis()),
                secondsSince(client.lastInteractionMillis())));
  }

  /** Whether the link to the master matches every filter. The link has no ACL user. */
  boolean accepts(MasterPeer master) {
    return matches(
        new Peer(
            master.client(),
            null,
            master.remoteAddress(),
            master.localAddress(),
            secondsSince(master.connectedMillis()),
            master.silentSeconds()));
  }

  private long secondsSince(long millis) {
    return (call.serverMillis() - millis) / 1000;
  }

  private boolean matches(Peer peer) {
    return conditions.values().stream().allMatch(condition -> condition.test(peer));
  }
}
