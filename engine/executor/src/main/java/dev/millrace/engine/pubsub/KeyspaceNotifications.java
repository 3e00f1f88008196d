package dev.millrace.engine.pubsub;

import dev.millrace.engine.command.FieldEvent;
import dev.millrace.engine.command.KeyEventListener;
import dev.millrace.engine.config.KeyspaceEvents;
import dev.millrace.engine.keyspace.Database;
import dev.millrace.engine.keyspace.RecentChanges;
import dev.millrace.engine.memory.Memory;
import java.util.function.IntSupplier;

/**
 * Publishes the notifications enabled by {@code notify-keyspace-events}: the event name on the
 * keyspace channel, the key on the keyevent channel, and hash fields on the subkey channels. Does
 * not allocate.
 *
 * <p>Owned by: executor thread.
 */
public final class KeyspaceNotifications implements KeyEventListener, AutoCloseable {
  private final PubSub pubSub;
  private final IntSupplier enabledFlags;
  private final Frame channel = new Frame();
  private final Frame message = new Frame();

  /**
   * Publishes through {@code pubSub}.
   *
   * @param enabledFlags the enabled {@link KeyspaceEvents} flags
   */
  public KeyspaceNotifications(PubSub pubSub, IntSupplier enabledFlags) {
    this.pubSub = pubSub;
    this.enabledFlags = enabledFlags;
  }

  @Override
  public void onEvent(
      int eventClass, String event, Database database, long keyAddress, int keyLength) {
    int flags = enabledFlags.getAsInt();
    if ((flags & eventClass) == 0 || !pubSub.hasSubscribers()) {
      return;
    }
    if ((flags & KeyspaceEvents.KEYSPACE) != 0) {
      channel("__keyspace@", database).raw(keyAddress, keyLength);
      message.beginPart().raw(event);
      publish();
    }
    if ((flags & KeyspaceEvents.KEYEVENT) != 0) {
      channel("__keyevent@", database).raw(event);
      publish(keyAddress, keyLength);
    }
    channel.done();
    message.done();
  }

  @Override
  public void onFieldEvent(
      FieldEvent fields, String event, Database database, long keyAddress, int keyLength) {
    int flags = enabledFlags.getAsInt();
    if ((flags & KeyspaceEvents.HASH) == 0) {
      return;
    }
    if ((flags & KeyspaceEvents.SUBKEYSPACE) != 0) {
      channel("__subkeyspace@", database).raw(keyAddress, keyLength);
      message.beginPart().raw(event).raw("|");
      publishWith(fields);
    }
    if ((flags & KeyspaceEvents.SUBKEYEVENT) != 0) {
      channel("__subkeyevent@", database).raw(event);
      message.beginPart().digits(keyLength).raw(":").raw(keyAddress, keyLength).raw("|");
      publishWith(fields);
    }
    // The channel name ends in "key\nfield", which is ambiguous if the key contains a newline. Skip
    // such keys, as Redis does.
    if ((flags & KeyspaceEvents.SUBKEYSPACE_ITEM) != 0 && !hasLineBreak(keyAddress, keyLength)) {
      message.beginPart().raw(event);
      for (int i = 0; i < fields.count(); i++) {
        channel("__subkeyspaceitem@", database).raw(keyAddress, keyLength).raw("\n");
        channel.raw(fields.address(i), fields.length(i));
        publish();
      }
    }
    if ((flags & KeyspaceEvents.SUBKEYSPACE_EVENT) != 0) {
      channel("__subkeyspaceevent@", database).raw(event).raw("|").raw(keyAddress, keyLength);
      message.beginPart();
      publishWith(fields);
    }
    channel.done();
    message.done();
  }

  private static boolean hasLineBreak(long address, int length) {
    for (int i = 0; i < length; i++) {
      if (Memory.getByte(address + i) == '\n') {
        return true;
      }
    }
    return false;
  }

  private Frame channel(String kind, Database database) {
    return channel.beginPart().raw(kind).digits(database.index()).raw("__:");
  }

  /**
   * Appends the hash field names to the message, as {@code length:field,length:field…}, and
   * publishes the message.
   */
  private void publishWith(FieldEvent fields) {
    for (int i = 0; i < fields.count(); i++) {
      message.raw(i == 0 ? "" : ",").digits(fields.length(i)).raw(":");
      message.raw(fields.address(i), fields.length(i));
    }
    publish();
  }

  private void publish() {
    publish(message.address(), message.bytes());
  }

  /** An event can precede its change, so it counts as showing all writes of this round. */
  private void publish(long address, long bytes) {
    pubSub.publish(
        channel.address(),
        (int) channel.bytes(),
        address,
        bytes,
        Delivery.TO_ALL,
        RecentChanges.UNSETTLED);
  }

  @Override
  public boolean wants(int eventClasses) {
    return pubSub.hasSubscribers() && (enabledFlags.getAsInt() & eventClasses) != 0;
  }

  @Override
  public void close() {
    channel.close();
    message.close();
  }
}
