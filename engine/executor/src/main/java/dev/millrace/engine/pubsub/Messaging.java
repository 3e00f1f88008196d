package dev.millrace.engine.pubsub;

import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Clients;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.keyspace.Keyspace;
import dev.millrace.engine.memory.SlabAllocator;
import java.util.function.LongSupplier;

/**
 * Wires together the push features: Pub/Sub, keyspace notifications and MONITOR.
 *
 * <p>Owned by: executor thread.
 */
public final class Messaging implements AutoCloseable {
  private final Outbox outbox;
  private final PubSub pubSub;
  private final KeyspaceNotifications keyEvents;
  private final Monitors monitors;

  /** Creates the components, which allocate their off-heap state from {@code memory}. */
  public Messaging(SlabAllocator memory, Clients clients, Config config, LongSupplier clockMicros) {
    outbox = new Outbox(clients, config.network.clientOutputBufferLimit::value);
    pubSub = new PubSub(memory, outbox);
    keyEvents = new KeyspaceNotifications(pubSub, () -> config.server.notifyKeyspaceEvents.value());
    monitors = new Monitors(outbox, clockMicros);
  }

  public Outbox outbox() {
    return outbox;
  }

  public PubSub pubSub() {
    return pubSub;
  }

  public Monitors monitors() {
    return monitors;
  }

  /** Registers for key events from commands and the keyspace. */
  public void listenTo(Call call, Keyspace keyspace) {
    call.onKeyEvent(keyEvents);
    if (!call.repliesAsRedis70()) {
      outbox.deferMessagesTo(call::current);
    }
    keyspace.onAdded((database, key, length) -> {
      if (database != keyspace.scratchDatabase()) {
        keyEvents.onEvent(KeyspaceEvents.NEW, "new", database, key, length);
      }
    });
    keyspace.onMissed((database, key, length) ->
        keyEvents.onEvent(KeyspaceEvents.KEY_MISS, "keymiss", database, key, length));
  }

  /** Removes a client's subscriptions and MONITOR state on disconnect or RESET. */
  public void forget(Client client) {
    pubSub.forget(client);
    monitors.forget(client);
  }

  @Override
  public void close() {
    pubSub.close();
    keyEvents.close();
    monitors.close();
  }
}
