package dev.millrace.tools.restore;

import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.offline.PastKeys;
import dev.millrace.tools.aof.KeyText;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.ErrorReply;
import dev.millrace.tools.resp.Login;
import dev.millrace.tools.resp.RespConnection;
import dev.millrace.tools.resp.Session;
import dev.millrace.tools.resp.SlotRange;
import java.io.IOException;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Sends keys to a running server by RESTORE, in pipelined batches, and follows the redirections of
 * a cluster. A server with an eviction policy accepts keys that it has no room for, so this class
 * also tells what was evicted.
 *
 * <p>Owned by: one thread.
 */
final class KeySender implements AutoCloseable {
  private static final int REPLY_SECONDS_MAX = 60;
  private static final int BATCH_KEYS = 256;
  private static final int REDIRECTIONS_MAX = 16;

  /** A key with its target name and expiry. */
  private record Item(PastKeys.PastKey key, byte[] name, long expireAtMillis) {}

  /** What a batch is sent for. */
  private enum Request {
    RESTORE,
    EXISTS
  }

  /**
   * One server.
   *
   * @param evictedBefore its evictions before it got the first key; negative if unknown
   */
  private record Target(Session session, long evictedBefore) {}

  /**
   * The evictions of one server during the restore.
   *
   * @param keys negative if the server does not tell
   */
  record Evictions(Address server, long keys) {
    String warning() {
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
  private final List<Item> batch = new ArrayList<>();
  private Request request = Request.RESTORE;
  private int database;
  private long restored;
  private long missing;

  KeySender(Login login, Address first) throws IOException {
    this.login = login;
    this.first = first;
    connection(first);
  }

  /** Queues a key for sending. Its source dataset must stay loaded until {@link #flush}. */
  void send(PastKeys.PastKey key, byte[] name, long expireAtMillis) throws IOException {
    queue(Request.RESTORE, new Item(key, name, expireAtMillis));
  }

  /** Like {@link #send}, but only counts the key as {@link #missing} if the server lacks it. */
  void lookFor(PastKeys.PastKey key, byte[] name) throws IOException {
    queue(Request.EXISTS, new Item(key, name, key.expireAtMillis()));
  }

  private void queue(Request wanted, Item item) throws IOException {
    if (wanted != request) {
      flush();
      request = wanted;
    }
    select(item.key.database());
    batch.add(item);
    if (batch.size() == BATCH_KEYS) {
      flush();
    }
  }

  /** Returns when every key added so far was acknowledged. */
  void flush() throws IOException {
    if (batch.isEmpty()) {
      // The session would count an empty exchange as a sign of life.
      return;
    }
    try {
      deliver(first, batch, false, 0);
    } catch (IOException e) {
      throw new IOException(
          (request == Request.RESTORE
                  ? "the restore is incomplete after "
                      + restored
                      + " keys, and more of the same batch may be written: "
                  : "cannot tell whether restored keys were evicted: ")
              + e.getMessage(),
          e);
    }
    batch.clear();
  }

  /** The keys given to {@link #lookFor} that are gone although they have not expired. */
  long missing() {
    return missing;
  }

  /** The servers that have evicted keys since this sender first reached them, or may have. */
  List<Evictions> evictions() throws IOException {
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

  /** Fails if the server lacks this database. Call before the first key is sent. */
  void requireDatabase(int number) throws IOException {
    try {
      select(number);
    } catch (ErrorReply e) {
      throw new IOException(
          "nothing was restored: there are keys in database %d, which %s refuses (%s). Choose another with --db"
              .formatted(number, first, e.text()),
          e);
    }
  }

  private void select(int number) throws IOException {
    if (number != database) {
      flush();
      database = number;
      for (Target target : targets.values()) {
        target.session.configure("SELECT", Integer.toString(database));
      }
    }
  }

  /** Loads function libraries on every master, replacing those of the same name. */
  void loadLibraries(List<byte[]> sources) throws IOException {
    List<SlotRange> ranges = SlotRange.allOf(connection(first), first);
    for (Address master : ranges.stream().map(SlotRange::master).distinct().toList()) {
      RespConnection server = connection(master);
      for (byte[] source : sources) {
        server.write(ascii("FUNCTION"), ascii("LOAD"), ascii("REPLACE"), source);
        server.flush();
        try {
          server.reply();
        } catch (ErrorReply e) {
          throw new IOException(master + " refused a function library: " + e.text(), e);
        }
      }
    }
  }

  private void deliver(Address address, List<Item> items, boolean asking, int redirections)
      throws IOException {
    RespConnection server = connection(address);
    for (Item item : items) {
      if (asking) {
        server.write(ascii("ASKING"));
      }
      try {
        write(item, server.requests());
      } catch (SocketException e) {
        throw new IOException(
            "%s closed the connection at the key '%s'. If the value is large, raise proto-max-bulk-len and client-query-buffer-limit there"
                .formatted(address, KeyText.of(item.name)),
            e);
      }
    }
    server.flush();
    Map<List<String>, List<Item>> redirected = new LinkedHashMap<>();
    String outOfMemory = null;
    for (Item item : items) {
      try {
        if (asking) {
          server.expectOk();
        }
        readReply(item, server);
      } catch (ErrorReply e) {
        if (e.text().startsWith("OOM")) {
          // Read the remaining replies, so that the server can be asked what it has evicted.
          outOfMemory = outOfMemory == null ? refusal(address, item, e) : outOfMemory;
          continue;
        }
        if (!e.text().matches("(MOVED|ASK) \\d+ \\S+") || redirections == REDIRECTIONS_MAX) {
          throw new IOException(refusal(address, item, e), e);
        }
        String[] words = e.text().split(" ", -1);
        redirected.computeIfAbsent(List.of(words[0], words[2]), _ -> new ArrayList<>()).add(item);
      }
    }
    if (outOfMemory != null) {
      throw new IOException(
          outOfMemory
              + evictions().stream()
                  .map(each -> "\n" + each.warning())
                  .collect(Collectors.joining()));
    }
    for (Map.Entry<List<String>, List<Item>> next : redirected.entrySet()) {
      deliver(
          address.peer(next.getKey().getLast()),
          next.getValue(),
          next.getKey().getFirst().equals("ASK"),
          redirections + 1);
    }
  }

  private static String refusal(Address address, Item item, ErrorReply error) {
    return address
        + " refused the key '"
        + KeyText.of(item.name)
        + "': "
        + error.text()
        + (error.text().matches("ERR (DUMP payload version|Bad data format).*")
            ? ". The target must be Millrace, Valkey or Redis 7.0 or later, and know the key's type. Valkey takes expiring hash fields only from `restore --for-redis`"
            : "");
  }

  private void write(Item item, RequestWriter out) throws IOException {
    if (request == Request.EXISTS) {
      out.command(List.of(ascii("EXISTS"), item.name));
      return;
    }
    out.beginCommand(6);
    out.argument(ascii("RESTORE"));
    out.argument(item.name);
    out.argument(ascii(Long.toString(item.expireAtMillis)));
    item.key.writePayload(out);
    out.argument(ascii("REPLACE"));
    out.argument(ascii("ABSTTL"));
  }

  private void readReply(Item item, RespConnection server) throws IOException {
    if (request == Request.RESTORE) {
      server.expectOk();
      restored++;
    } else if (server.reply().equals("0") && !item.key.isGoneAt(System.currentTimeMillis())) {
      missing++;
    }
  }

  private RespConnection connection(Address address) throws IOException {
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

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  @Override
  public void close() throws IOException {
    for (Target target : targets.values()) {
      target.session.close();
    }
  }
}
