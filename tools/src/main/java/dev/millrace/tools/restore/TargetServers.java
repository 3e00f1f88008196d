package dev.millrace.tools.restore;

import dev.millrace.tools.aof.KeyText;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.Login;
import dev.millrace.tools.resp.RespConnection;
import dev.millrace.tools.resp.Session;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The connections to the server of {@code --into}, and to the other nodes of its cluster. A server
 * with an eviction policy accepts keys that it has no room for, so this class also tells what was
 * evicted.
 *
 * <p>Owned by: one thread.
 */
public final class TargetServers implements AutoCloseable {
  /** How often a key may be redirected. */
  public static final int REDIRECTIONS_MAX = 16;

  private static final int REPLY_SECONDS_MAX = 60;

  /**
   * One server.
   *
   * @param evictedBefore its evictions before it got the first key; negative if unknown
   */
  private record Target(Session session, long evictedBefore) {}

  /** A cluster node's MOVED or ASK. */
  public record Redirection(boolean isAsk, Address to) {
    /** Parses an error of this server; null if it is another error. */
    public static @Nullable Redirection of(Address server, String error) throws IOException {
      return error.matches("(MOVED|ASK) \\d+ \\S+")
          ? new Redirection(error.startsWith("ASK"), server.peer(error.split(" ", -1)[2]))
          : null;
    }
  }

  /**
   * The evictions of one server since it was first reached.
   *
   * @param keys negative if the server does not tell
   */
  public record Evictions(Address server, long keys) {
    public String warning() {
      return keys < 0
          ? "warning: %s does not show evicted_keys in INFO, so any eviction went unnoticed"
              .formatted(server)
          : "warning: %s has evicted %d keys meanwhile, because it has reached its maxmemory"
              .formatted(server, keys);
    }
  }

  private final Login login;
  private final Address first;
  private final Map<Address, Target> targets = new LinkedHashMap<>();
  private int database;

  /** Connects to the first server. */
  public TargetServers(Login login, Address first) throws IOException {
    this.login = login;
    this.first = first;
    connection(first);
  }

  public Address first() {
    return first;
  }

  int database() {
    return database;
  }

  /** Selects a database on all connections, also on later ones. */
  public void select(int number) throws IOException {
    if (number != database) {
      database = number;
      for (Target target : targets.values()) {
        target.session.configure("SELECT", Integer.toString(database));
      }
    }
  }

  /** Returns the connection for the next exchange. It may be a new one, which watches no keys. */
  public RespConnection connection(Address address) throws IOException {
    Target target = targets.get(address);
    if (target == null) {
      Session session = new Session(login, address, REPLY_SECONDS_MAX);
      target = new Target(session, evictedKeys(session));
      targets.put(address, target);
      if (database != 0) {
        session.configure("SELECT", Integer.toString(database));
      }
    }
    return target.session.connection();
  }

  /** The servers that have evicted keys since they were first reached, or may have. */
  public List<Evictions> evictions() throws IOException {
    List<Evictions> all = new ArrayList<>();
    for (Target target : targets.values()) {
      long now = evictedKeys(target.session);
      // After CONFIG RESETSTAT the counter may be lower than before.
      long keys = now < target.evictedBefore ? now : now - target.evictedBefore;
      if (now < 0 || keys > 0) {
        all.add(new Evictions(target.session.address(), now < 0 ? now : keys));
      }
    }
    return all;
  }

  private static long evictedKeys(Session server) throws IOException {
    String count = server.connection().infoIfAllowed("stats").text("evicted_keys");
    return count.matches("\\d{1,18}") ? Long.parseLong(count) : -1;
  }

  /** Describes a server's error reply to a command on a key. */
  public static String refusal(Address address, byte[] key, String error) {
    return address + " refused the key '" + KeyText.of(key) + "': " + error + adviceOn(error);
  }

  private static String adviceOn(String error) {
    if (error.matches("ERR (DUMP payload version|Bad data format).*")) {
      return ". The target must be Millrace, Valkey or Redis 7.0 or later, and know the key's type. Valkey takes expiring hash fields only from `restore --for-redis`";
    }
    if (error.startsWith("ERR unknown command")) {
      return ". Give --into the address of a master, not of a Sentinel or a voter";
    }
    return error.startsWith("READONLY") ? " Give --into the address of its master" : "";
  }

  /** Describes a connection that broke while a key was being sent. */
  public static String closedAt(Address address, byte[] key) {
    return "%s closed the connection at the key '%s'. If the value is large, raise proto-max-bulk-len and client-query-buffer-limit there"
        .formatted(address, KeyText.of(key));
  }

  @Override
  public void close() throws IOException {
    for (Target target : targets.values()) {
      target.session.close();
    }
  }
}
