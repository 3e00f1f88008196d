package dev.millrace.engine.admin.migrate;

import static dev.millrace.engine.command.CommandFlag.MOVABLEKEYS;
import static dev.millrace.engine.command.CommandFlag.WRITE;

import dev.millrace.engine.admin.OffExecutor;
import dev.millrace.engine.admin.clients.Waiting;
import dev.millrace.engine.admin.migrate.MigrateConnections.Target;
import dev.millrace.engine.admin.migrate.MigrateExchange.Outcome;
import dev.millrace.engine.admin.migrate.MigrateExchange.Route;
import dev.millrace.engine.command.Argument;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.CommandError;
import dev.millrace.engine.command.CommandGroup;
import dev.millrace.engine.command.CommandTable;
import dev.millrace.engine.command.KeySpec;
import dev.millrace.engine.command.KeyWaiters;
import dev.millrace.engine.command.MigratingKeys;
import dev.millrace.engine.command.SentKeys;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.Entry;
import dev.millrace.engine.memory.MemoryRefusedError;
import dev.millrace.engine.memory.SlotHashing;
import dev.millrace.engine.snapshot.DumpPayload;
import dev.millrace.engine.snapshot.StoredTypes;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * MIGRATE: moves keys to another server. The executor serializes the keys, and another thread sends
 * them while the client waits (law L6). The keys are deleted once the target has acknowledged them,
 * and stay locked until then ({@link MigratingKeys}).
 *
 * <p>Owned by: executor thread.
 */
public final class MigrateCommand implements CommandGroup {
  /** Deletes keys as DEL does, including replication and keyspace notifications. */
  @FunctionalInterface
  public interface Deletion {
    void delete(int database, List<byte[]> keys);
  }

  /** Lets only committed values leave this server, and only while it is the leader. */
  @FunctionalInterface
  public interface Commit {
    /** Calls {@code then} with whether all writes so far have been committed by this server. */
    void await(Consumer<Boolean> then);
  }

  /**
   * A MIGRATE whose keys are being sent.
   *
   * @param toDelete the keys to delete once the target has acknowledged them, in the order in which
   *     they are sent; empty if the COPY option was given
   * @param tracking null unless the keys' slot is tracked
   */
  private record Running(
      Waiting caller,
      KeyWaiters waiters,
      int database,
      List<byte[]> toDelete,
      long demotions,
      @Nullable Tracking tracking) {}

  private record Tracking(SentKeys keys, int slot) {}

  private static final byte[] COPY = ascii("copy");
  private static final byte[] REPLACE = ascii("replace");
  private static final byte[] AUTH = ascii("auth");
  private static final byte[] AUTH2 = ascii("auth2");
  private static final byte[] KEYS = ascii("keys");
  private static final long DEFAULT_TIMEOUT_MILLIS = 1000;

  /** A stock target drops a key if its clock plus the TTL overflows. */
  private static final long RELATIVE_TTL_MAX = Long.MAX_VALUE / 2;

  private static final CommandError TWO_KEYS =
      new CommandError(
          "ERR When using MIGRATE KEYS option, the key argument must be set to the empty string");
  private static final CommandError CANNOT_BLOCK =
      new CommandError("ERR MIGRATE is not allowed inside a transaction or a script");
  private static final CommandError TOO_LARGE =
      new CommandError("ERR MIGRATE cannot send a value larger than 2 GiB");
  private static final String DEMOTED =
      "ERR this server became a replica during MIGRATE, so the keys were copied but not deleted;"
          + " repeat MIGRATE with REPLACE on the new master";

  private static final String DEPOSED =
      "ERR this server stopped leading before MIGRATE sent a key; repeat it on the new leader";

  private final Clients clients;
  private final Commit commit;
  private final DumpPayload payload;
  private final AtomicLong heldBytes;
  private final BooleanSupplier compresses;
  private final OffExecutor network;
  private final MigrateConnections connections;
  private final Deletion deletion;
  private final @Nullable Supplier<SentKeys> sentKeys;

  // Options of the current command.
  private boolean copies;
  private boolean replaces;
  private List<String> credentials = List.of();
  private int firstKey;
  private int lastKey;

  /**
   * Creates the command.
   *
   * @param heldBytes counts the serialized values that wait for their target
   * @param network runs the blocking network I/O
   * @param sentKeys null outside cluster mode. In it, keys are sent with RESTORE-ASKING, so that
   *     the target accepts them while it is still importing their hash slot
   */
  public MigrateCommand(
      Clients clients,
      DumpPayload payload,
      AtomicLong heldBytes,
      BooleanSupplier compresses,
      OffExecutor network,
      MigrateConnections connections,
      Deletion deletion,
      Commit commit,
      @Nullable Supplier<SentKeys> sentKeys) {
    this.commit = commit;
    this.clients = clients;
    this.payload = payload;
    this.heldBytes = heldBytes;
    this.compresses = compresses;
    this.network = network;
    this.connections = connections;
    this.deletion = deletion;
    this.sentKeys = sentKeys;
  }

  private static byte[] ascii(String text) {
    return text.getBytes(StandardCharsets.US_ASCII);
  }

  @Override
  public void declare(CommandTable table) {
    table.add(
        Command.named("migrate")
            .group("generic")
            .since("2.6.0")
            .arity(-6)
            .flags(WRITE, MOVABLEKEYS)
            .categories("keyspace", "dangerous")
            .tips("nondeterministic_output")
            .keys(3, 3, 1, "RW", "access", "delete")
            .keys(
                new KeySpec(
                    -1,
                    "KEYS",
                    -2,
                    KeySpec.Find.RANGE,
                    -1,
                    1,
                    0,
                    List.of("RW", "access", "delete", "incomplete"),
                    ""))
            .summary("Moves keys to another server.")
            .complexity("O(N) in the size of the values.")
            .arguments(
                Argument.of("host", "string"),
                Argument.of("port", "integer"),
                Argument.oneOf(
                    "key_or_empty_string", Argument.key("key"), Argument.token("empty_string", "")),
                Argument.of("destination-db", "integer"),
                Argument.of("timeout", "integer"),
                Argument.token("copy", "COPY").since("3.0.0").optional(),
                Argument.token("replace", "REPLACE").since("3.0.0").optional(),
                Argument.oneOf(
                        "authentication",
                        Argument.of("password", "string").after("AUTH").since("4.0.7").optional(),
                        Argument.block(
                                "username_password",
                                Argument.of("username", "string"),
                                Argument.of("password", "string"))
                            .after("AUTH2")
                            .since("6.0.0")
                            .optional())
                    .optional(),
                new Argument(
                    "key", "key", "KEYS", 1, "3.0.6", List.of("optional", "multiple"), List.of()))
            .handledBy(this::migrate));
  }

  private void migrate(Call call) {
    readOptions(call);
    long timeout = call.longArgument(5);
    long database = call.longArgument(4);
    if (call.client().mayNotBlock()) {
      throw CANNOT_BLOCK;
    }
    int timeoutMillis =
        (int) Math.min(timeout <= 0 ? DEFAULT_TIMEOUT_MILLIS : timeout, Integer.MAX_VALUE);
    Target target = new Target(call.text(1), call.text(2), timeoutMillis, credentials, database);
    MigrateExchange exchange =
        new MigrateExchange(connections, target, sentKeys != null, heldBytes);
    Tracking tracking = tracking(call);
    List<byte[]> sent = new ArrayList<>();
    try {
      for (int i = firstKey; i <= lastKey; i++) {
        if (!dump(call, i, exchange, sent) && tracking != null) {
          deleteCopy(tracking, bytes(call, i), exchange, sent);
        }
      }
      if (tracking != null && !sent.isEmpty()) {
        boolean isRepeat =
            sent.stream().anyMatch(key -> tracking.keys().contains(tracking.slot(), key));
        exchange.route(isRepeat ? Route.CONFIRMED : Route.CACHED_OR_CONFIRMED);
        tracking.keys().add(tracking.slot(), sent);
      }
    } catch (CommandError | MemoryRefusedError e) {
      exchange.close();
      throw e;
    } finally {
      payload.done();
    }
    if (sent.isEmpty()) {
      call.reply().simple("NOKEY");
      return;
    }
    Running running =
        new Running(
            Waiting.begin(clients, call),
            call.waiters(),
            call.database().index(),
            copies ? List.of() : sent,
            clients.demotions(),
            tracking);
    long[] hashes = IntStream.rangeClosed(firstKey, lastKey).mapToLong(call::keyHash).toArray();
    clients.pauses().migratingKeys().lock(call.keyspace(), hashes);
    sendWhenCommitted(running, exchange);
  }

  private @Nullable Tracking tracking(Call call) {
    if (sentKeys == null || firstKey > lastKey) {
      return null;
    }
    int slot = SlotHashing.slot(call.address(firstKey), call.length(firstKey));
    return sentKeys.get().tracks(slot) ? new Tracking(sentKeys.get(), slot) : null;
  }

  /** Replaces a deleted key's copy by an expired value, which needs no further permission. */
  private void deleteCopy(
      Tracking tracking, byte[] key, MigrateExchange exchange, List<byte[]> sent) {
    if (tracking.keys().contains(tracking.slot(), key)) {
      payload.encodeInteger(0);
      exchange.restore(key, 1, true, payload.address(), payload.length(), true);
      sent.add(key);
    }
  }

  private void sendWhenCommitted(Running running, MigrateExchange exchange) {
    commit.await(isCommitted -> {
      // A leader that cannot commit disconnects its clients, who may then end the move.
      if (isCommitted && clients.demotions() == running.demotions() && !running.caller().isOver()) {
        send(running, exchange);
      } else {
        exchange.close();
        finish(running, new Outcome(DEPOSED, new BitSet()));
      }
    });
  }

  private void send(Running running, MigrateExchange exchange) {
    // finish() deletes the migrated keys. If the server is paused, it must wait until the pause
    // ends, because failover relies on a paused dataset not changing.
    network.<Outcome>run(
        exchange::run,
        (outcome, _) -> {
          if (outcome != null && outcome.isOnlyConnected()) {
            sendWhenCommitted(running, exchange);
          } else {
            clients.pauses().whenUnpaused(() -> finish(running, outcome));
          }
        });
  }

  private void readOptions(Call call) {
    copies = false;
    replaces = false;
    credentials = List.of();
    firstKey = 3;
    lastKey = 3;
    for (int i = 6; i < call.argc(); i++) {
      int left = call.argc() - 1 - i;
      if (call.is(i, COPY)) {
        copies = true;
      } else if (call.is(i, REPLACE)) {
        replaces = true;
      } else if (call.is(i, AUTH) && left >= 1) {
        credentials = List.of(credential(call, ++i));
      } else if (call.is(i, AUTH2) && left >= 2) {
        credentials = List.of(credential(call, i + 1), credential(call, i + 2));
        i += 2;
      } else if (call.is(i, KEYS)) {
        if (call.length(3) != 0) {
          throw TWO_KEYS;
        }
        firstKey = i + 1;
        lastKey = call.argc() - 1;
        return;
      } else {
        throw CommandError.SYNTAX;
      }
    }
  }

  private static String credential(Call call, int argument) {
    return new String(bytes(call, argument), StandardCharsets.ISO_8859_1);
  }

  private static byte[] bytes(Call call, int argument) {
    return call.request().bytes(argument);
  }

  /** Returns false if the key does not exist. */
  private boolean dump(Call call, int argument, MigrateExchange exchange, List<byte[]> sent) {
    Database database = call.database();
    long hash = call.keyHash(argument);
    long address = call.address(argument);
    int length = call.length(argument);
    long entry = database.find(address, length, hash);
    if (entry == 0) {
      return false;
    }
    if (!payload.encode(entry, new StoredTypes(call.keyspace()), compresses.getAsBoolean())) {
      throw TOO_LARGE;
    }
    long ttl = Entry.hasExpiry(entry) ? Math.max(1, Entry.expireAt(entry) - call.nowMillis()) : 0;
    byte[] key = bytes(call, argument);
    boolean isAbsolute = ttl > RELATIVE_TTL_MAX;
    exchange.restore(
        key,
        isAbsolute ? Entry.expireAt(entry) : ttl,
        isAbsolute,
        payload.address(),
        payload.length(),
        replaces);
    sent.add(key);
    return true;
  }

  private void finish(Running running, @Nullable Outcome outcome) {
    String error =
        outcome == null ? MigrateExchange.NOT_CONNECTED : deleteAcknowledged(running, outcome);
    // Unlock the keys before replying. This lets other clients that wait for these keys run before
    // this client can start another MIGRATE.
    clients.pauses().migratingKeys().unlock(clients, running.waiters());
    running
        .caller()
        .end(client -> {
          if (clients.demotions() != running.demotions()) {
            // A follower would replace the reply by a refusal, as if no key had been sent.
            client.unsent().sawData(false);
          } else if (!running.toDelete().isEmpty()) {
            client.unsent().ranWrite();
          }
          if (error == null) {
            client.reply().ok();
          } else {
            client.reply().error(error);
          }
        });
  }

  /**
   * Deletes the keys that the target acknowledged. Returns the error reply for the client, or null
   * on success.
   */
  private @Nullable String deleteAcknowledged(Running running, Outcome outcome) {
    if (running.toDelete().isEmpty() || outcome.acknowledged().isEmpty()) {
      return outcome.error();
    }
    if (clients.demotions() != running.demotions()) {
      return DEMOTED;
    }
    List<byte[]> keys = outcome.acknowledged().stream().mapToObj(running.toDelete()::get).toList();
    Runnable delete = () -> deletion.delete(running.database(), keys);
    Tracking tracking = running.tracking();
    if (tracking == null) {
      delete.run();
    } else {
      tracking.keys().settle(tracking.slot(), keys, delete);
    }
    return outcome.error();
  }
}
