package dev.millrace.tools.aof;

import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.offline.PastKeys;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.ErrorReply;
import dev.millrace.tools.resp.Login;
import dev.millrace.tools.resp.RespConnection;
import dev.millrace.tools.resp.SlotRange;
import java.io.IOException;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Sends keys to a running server by RESTORE, in pipelined batches, and follows the redirections of
 * a cluster.
 *
 * <p>Owned by: one thread.
 */
final class KeySender implements AutoCloseable {
  private static final int REPLY_SECONDS_MAX = 60;
  private static final int BATCH_KEYS = 256;
  private static final int REDIRECTIONS_MAX = 16;

  /** A key with its target name and expiry. */
  private record Item(PastKeys.PastKey key, byte[] name, long expireAtMillis) {}

  private final Login login;
  private final Address first;
  private final Map<Address, RespConnection> connections = new HashMap<>();
  private final List<Item> batch = new ArrayList<>();
  private int database;
  private long restored;

  KeySender(Login login, Address first) throws IOException {
    this.login = login;
    this.first = first;
    connection(first);
  }

  /** Queues a key for sending. Its source dataset must stay loaded until {@link #flush}. */
  void send(PastKeys.PastKey key, byte[] name, long expireAtMillis) throws IOException {
    select(key.database());
    batch.add(new Item(key, name, expireAtMillis));
    if (batch.size() == BATCH_KEYS) {
      flush();
    }
  }

  /** Returns when every key added so far was acknowledged. */
  void flush() throws IOException {
    try {
      deliver(first, batch, false, 0);
    } catch (IOException e) {
      throw new IOException(
          "the restore is incomplete after " + restored + " keys: " + e.getMessage(), e);
    }
    batch.clear();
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
      for (RespConnection open : connections.values()) {
        open.call("SELECT", Integer.toString(database));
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
    for (Item item : items) {
      try {
        if (asking) {
          server.expectOk();
        }
        server.expectOk();
        restored++;
      } catch (ErrorReply e) {
        if (!e.text().matches("(MOVED|ASK) \\d+ \\S+") || redirections == REDIRECTIONS_MAX) {
          throw new IOException(
              address + " refused the key '" + KeyText.of(item.name) + "': " + e.text(), e);
        }
        String[] words = e.text().split(" ", -1);
        redirected.computeIfAbsent(List.of(words[0], words[2]), _ -> new ArrayList<>()).add(item);
      }
    }
    for (Map.Entry<List<String>, List<Item>> next : redirected.entrySet()) {
      deliver(
          address.peer(next.getKey().getLast()),
          next.getValue(),
          next.getKey().getFirst().equals("ASK"),
          redirections + 1);
    }
  }

  private static void write(Item item, RequestWriter out) throws IOException {
    out.beginCommand(6);
    out.argument(ascii("RESTORE"));
    out.argument(item.name);
    out.argument(ascii(Long.toString(item.expireAtMillis)));
    item.key.writePayload(out);
    out.argument(ascii("REPLACE"));
    out.argument(ascii("ABSTTL"));
  }

  private RespConnection connection(Address address) throws IOException {
    RespConnection open = connections.get(address);
    if (open == null) {
      open = login.connect(address, REPLY_SECONDS_MAX);
      connections.put(address, open);
      if (database != 0) {
        open.call("SELECT", Integer.toString(database));
      }
    }
    return open;
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  @Override
  public void close() throws IOException {
    for (RespConnection open : connections.values()) {
      open.close();
    }
  }
}
