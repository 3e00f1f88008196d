package dev.millrace.tools.undo;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import dev.millrace.engine.client.Reply;
import dev.millrace.engine.offline.PayloadComparison;
import dev.millrace.tools.resp.Address;
import dev.millrace.tools.resp.RespConnection;
import dev.millrace.tools.restore.TargetServers;
import java.io.IOException;
import java.net.SocketException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The commands for one batch: WATCH and read the keys, then write them in one transaction. All use
 * one connection, because a new one would not watch the keys.
 *
 * <p>Owned by: one thread.
 */
final class Exchange {
  private static final long NO_KEY = -2;

  /** The first error of a round trip. It is thrown when all replies have been read. */
  static final class Refusal extends IOException {
    private static final long serialVersionUID = 1;

    private final Address server;
    private final String reply;

    Refusal(Address server, ChangedKey key, String reply) {
      super(
          TargetServers.refusal(server, key.name, reply)
              + (reply.startsWith("OOM") ? " Raise its maxmemory" : ""));
      this.server = server;
      this.reply = reply;
    }

    TargetServers.@Nullable Redirection redirection() throws IOException {
      return TargetServers.Redirection.of(server, reply);
    }

    boolean isTemporary() {
      return reply.startsWith("TRYAGAIN");
    }
  }

  private final Address address;
  private final RespConnection server;
  private final boolean isAsking;
  private @Nullable Refusal refusal;

  Exchange(Address address, RespConnection server, boolean isAsking) {
    this.address = address;
    this.server = server;
    this.isAsking = isAsking;
  }

  /** Reads the keys, gives each its outcome, and returns those that are to be written. */
  List<ChangedKey> compare(
      List<ChangedKey> batch, boolean watches, Undo undo, PayloadComparison values)
      throws IOException {
    List<ChangedKey> watched =
        batch.stream().filter(key -> watches && undo.needsWatch(key)).toList();
    if (watches) {
      // An earlier batch may have had nothing to write.
      server.write(bytes("UNWATCH"));
    }
    for (ChangedKey key : watched) {
      send(bytes("WATCH"), key.name);
    }
    for (ChangedKey key : batch) {
      send(bytes("DUMP"), key.name);
      send(bytes("PEXPIRETIME"), key.name);
    }
    // The server's clock decides what has expired.
    server.write(bytes("TIME"));
    server.flush();

    if (watches) {
      next(batch.getFirst());
    }
    for (ChangedKey key : watched) {
      replyTo(key);
    }
    List<Sighting> sightings = new ArrayList<>();
    for (ChangedKey key : batch) {
      sightings.add(sightingOf(key, replyTo(key), replyTo(key), values));
    }
    Reply time = next(batch.getFirst());
    requireNoRefusal();
    long nowMillis = millisOf(time);
    for (int i = 0; i < batch.size(); i++) {
      batch.get(i).outcome = undo.judge(batch.get(i), sightings.get(i), nowMillis);
    }
    return batch.stream().filter(key -> key.outcome.isWrite()).toList();
  }

  private static Sighting sightingOf(
      ChangedKey key, Reply dump, Reply expiry, PayloadComparison values) throws IOException {
    if (dump instanceof Reply.Text(String payload)
        && expiry instanceof Reply.Number(long millis)
        && millis != NO_KEY) {
      KeyValue live =
          new KeyValue(bytes(payload), Math.max(0, millis), millis < 0 ? Long.MAX_VALUE : millis);
      return Sighting.of(key, live, values);
    }
    return Sighting.ABSENT;
  }

  private long millisOf(Reply time) throws IOException {
    if (time instanceof Reply.Items(List<Reply> parts)
        && parts.size() == 2
        && parts.getFirst() instanceof Reply.Text(String seconds)
        && parts.getLast() instanceof Reply.Text(String micros)) {
      return Long.parseLong(seconds) * 1000 + Long.parseLong(micros) / 1000;
    }
    throw new IOException(address + " sent an unexpected reply to TIME");
  }

  /**
   * Writes the keys. One whose value the server refuses becomes a conflict. Returns false, and
   * writes none, if a watched key has changed.
   */
  boolean write(List<ChangedKey> keys) throws IOException {
    // ASKING holds for the whole transaction.
    send(bytes("MULTI"));
    server.flush();
    // If MULTI were refused, the writes behind it would run unguarded.
    replyTo(keys.getFirst());
    requireNoRefusal();
    ChangedKey current = keys.getFirst();
    try {
      for (ChangedKey key : keys) {
        current = key;
        queue(key);
      }
      server.write(bytes("EXEC"));
      server.flush();
    } catch (SocketException e) {
      throw new IOException(TargetServers.closedAt(address, current.name), e);
    }
    for (ChangedKey key : keys) {
      next(key);
    }
    Reply result = next(keys.getFirst());
    if (result instanceof Reply.Items(List<Reply> replies)) {
      for (int i = 0; i < replies.size(); i++) {
        if (replies.get(i) instanceof Reply.Failure(String error)) {
          ChangedKey key = keys.get(i);
          String reason = TargetServers.refusal(address, key.name, error);
          key.add(new Conflict(Conflict.Kind.REFUSED, reason));
          key.outcome = Outcome.CONFLICT;
        }
      }
    }
    requireNoRefusal();
    return result instanceof Reply.Items;
  }

  private void queue(ChangedKey key) throws IOException {
    if (key.outcome == Outcome.DELETE) {
      server.write(bytes("UNLINK"), key.name);
      return;
    }
    KeyValue before = Objects.requireNonNull(key.before);
    server.write(
        bytes("RESTORE"),
        key.name,
        bytes(Long.toString(before.expireAtMillis())),
        before.payload(),
        bytes("REPLACE"),
        bytes("ABSTTL"));
  }

  private void send(byte[]... command) throws IOException {
    if (isAsking) {
      server.write(bytes("ASKING"));
    }
    server.write(command);
  }

  /** Reads the reply to a command of {@link #send}. */
  private Reply replyTo(ChangedKey key) throws IOException {
    if (isAsking) {
      next(key);
    }
    return next(key);
  }

  private Reply next(ChangedKey key) throws IOException {
    Reply reply = server.next();
    if (refusal == null && reply instanceof Reply.Failure(String text)) {
      refusal = new Refusal(address, key, text);
    }
    return reply;
  }

  private void requireNoRefusal() throws Refusal {
    if (refusal != null) {
      throw refusal;
    }
  }

  private static byte[] bytes(String text) {
    return text.getBytes(ISO_8859_1);
  }
}
