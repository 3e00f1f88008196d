package dev.millrace.tools.restore;

import dev.millrace.engine.client.RequestWriter;
import dev.millrace.engine.offline.PastKeys;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.ErrorReply;
import dev.millrace.tools.resp.Login;
import dev.millrace.tools.resp.RespConnection;
import dev.millrace.tools.resp.SlotRange;
import dev.millrace.tools.restore.TargetServers.Redirection;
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
 * a cluster.
 *
 * <p>Owned by: one thread.
 */
final class KeySender implements AutoCloseable {
  private static final int BATCH_KEYS = 256;

  /** A key with its target name and expiry. */
  private record Item(PastKeys.PastKey key, byte[] name, long expireAtMillis) {}

  /** What a batch is sent for. */
  private enum Request {
    RESTORE,
    EXISTS
  }

  private final TargetServers servers;
  private final List<Item> batch = new ArrayList<>();
  private Request request = Request.RESTORE;
  private long restored;
  private long missing;

  KeySender(Login login, Address first) throws IOException {
    servers = new TargetServers(login, first);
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
      deliver(servers.first(), batch, false, 0);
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
  List<TargetServers.Evictions> evictions() throws IOException {
    return servers.evictions();
  }

  /** Fails if the server lacks this database. Call before the first key is sent. */
  void requireDatabase(int number) throws IOException {
    try {
      select(number);
    } catch (ErrorReply e) {
      throw new IOException(
          "nothing was restored: there are keys in database %d, which %s refuses (%s). Choose another with --db"
              .formatted(number, servers.first(), e.text()),
          e);
    }
  }

  private void select(int number) throws IOException {
    if (number != servers.database()) {
      flush();
      servers.select(number);
    }
  }

  /** Loads function libraries on every master, replacing those of the same name. */
  void loadLibraries(List<byte[]> sources) throws IOException {
    Address first = servers.first();
    List<SlotRange> ranges = SlotRange.allOf(servers.connection(first), first);
    for (Address master : ranges.stream().map(SlotRange::master).distinct().toList()) {
      RespConnection server = servers.connection(master);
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
    RespConnection server = servers.connection(address);
    for (Item item : items) {
      if (asking) {
        server.write(ascii("ASKING"));
      }
      try {
        write(item, server.requests());
      } catch (SocketException e) {
        throw new IOException(TargetServers.closedAt(address, item.name), e);
      }
    }
    server.flush();
    Map<Redirection, List<Item>> redirected = new LinkedHashMap<>();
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
        Redirection next = Redirection.of(address, e.text());
        if (next == null || redirections == TargetServers.REDIRECTIONS_MAX) {
          throw new IOException(refusal(address, item, e), e);
        }
        redirected.computeIfAbsent(next, _ -> new ArrayList<>()).add(item);
      }
    }
    if (outOfMemory != null) {
      throw new IOException(
          outOfMemory
              + evictions().stream()
                  .map(each -> "\n" + each.warning())
                  .collect(Collectors.joining()));
    }
    for (Map.Entry<Redirection, List<Item>> next : redirected.entrySet()) {
      deliver(next.getKey().to(), next.getValue(), next.getKey().isAsk(), redirections + 1);
    }
  }

  private static String refusal(Address address, Item item, ErrorReply error) {
    return TargetServers.refusal(address, item.name, error.text());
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

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  @Override
  public void close() throws IOException {
    servers.close();
  }
}
