package dev.millrace.engine.admin.clients;

import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.MasterPeer;
import dev.millrace.engine.command.RunState;
import dev.millrace.engine.command.Subscriptions;
import dev.millrace.engine.config.ByteText;
import dev.millrace.engine.config.RedisVersion;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.protocol.ReplyPool;
import dev.millrace.engine.tracking.Tracking;
import dev.millrace.engine.tracking.TrackingState;

/** Formats a client as one line of CLIENT LIST, with the same fields and order as Redis. */
public final class ClientDescription {
  private ClientDescription() {}

  /** Formats a client, without a line terminator. */
  public static String line(Client client, long nowMillis, RedisVersion version) {
    Connection connection = client.connection();
    return line(
        version,
        client,
        address(client),
        connection == null ? "" : connection.localAddress(),
        Math.max(0, nowMillis - client.createdMillis()) / 1000,
        Math.max(0, nowMillis - client.lastInteractionMillis()) / 1000);
  }

  /** Formats the link to this server's master. */
  static String line(MasterPeer master, long nowMillis, RedisVersion version) {
    return line(
        version,
        master.client(),
        master.remoteAddress(),
        master.localAddress(),
        Math.max(0, nowMillis - master.connectedMillis()) / 1000,
        Math.max(0, master.silentSeconds()));
  }

  private static String line(
      RedisVersion version,
      Client client,
      String address,
      String localAddress,
      long ageSeconds,
      long idleSeconds) {
    Connection connection = client.connection();
    long outstanding = connection == null ? 0 : connection.bytesOutstanding();
    long pending = client.reply().bytesPending();
    long replyBuffer = pending == 0 ? 0 : Math.max(pending, ReplyPool.SMALL_BYTES);
    Command last = client.lastCommand();
    TrackingState tracking = Tracking.of(client);
    return "id="
        + client.id()
        + " addr="
        + address
        + " laddr="
        + localAddress
        + " fd="
        + (connection == null ? -1 : connection.descriptor())
        + " name="
        + client.name()
        + " age="
        + ageSeconds
        + " idle="
        + idleSeconds
        + " flags="
        + flags(client)
        + " db="
        + client.database()
        + subscriptions(client)
        + " multi="
        + (client.transaction().isOpen() ? client.transaction().size() : -1)
        + (version.isRedis70() ? "" : " watch=" + client.watcher().keys())
        + " qbuf="
        + ClientMemory.queryBytes(client)
        + " qbuf-free="
        + ClientMemory.queryFreeBytes(client)
        + " argv-mem="
        + ClientMemory.argumentBytes(client)
        + " multi-mem="
        + ClientMemory.transactionBytes(client)
        + " rbs="
        + replyBuffer
        + " rbp="
        + pending
        + " obl="
        + pending
        + " oll="
        + (outstanding + ReplyPool.SMALL_BYTES - 1) / ReplyPool.SMALL_BYTES
        + " omem="
        + outstanding
        + " tot-mem="
        + ClientMemory.totalBytes(client)
        + (outstanding > 0 ? " events=rw cmd=" : " events=r cmd=")
        + (last == null ? "NULL" : last.fullName())
        + " user="
        + (client.master() == null ? ByteText.inOneLine(client.user().name()) : "(superuser)")
        + " redir="
        + (tracking == null ? -1 : tracking.redirect())
        + " resp="
        + client.reply().protocol()
        + " lib-name="
        + client.options().libraryName()
        + " lib-ver="
        + client.options().libraryVersion()
        + (version.isRedis70() ? "" : totals(client));
  }

  /**
   * Formats the {@code tot-*} fields. The traffic counters are omitted for the master link, which
   * has no connection object.
   */
  private static String totals(Client client) {
    Connection connection = client.connection();
    String traffic =
        connection == null
            ? ""
            : " tot-net-in=" + connection.bytesRead() + " tot-net-out=" + connection.replyBytes();
    return traffic + " tot-cmds=" + client.commands();
  }

  /** The client's address as shown in CLIENT LIST. */
  public static String address(Client client) {
    Connection connection = client.connection();
    return connection == null ? "?:0" : connection.remoteAddress();
  }

  private static String subscriptions(Client client) {
    Subscriptions all = client.subscriptions();
    return all == null
        ? " sub=0 psub=0 ssub=0"
        : " sub=" + all.channels() + " psub=" + all.patterns() + " ssub=" + all.shardChannels();
  }

  static String flags(Client client) {
    StringBuilder flags = new StringBuilder();
    if (client.isReplica()) {
      flags.append('S');
    } else if (client.isMonitor()) {
      flags.append('O');
    }
    if (client.master() != null) {
      flags.append('M');
    }
    if (client.isSubscriber()) {
      flags.append('P');
    }
    if (client.transaction().isOpen()) {
      flags.append('x');
    }
    if (client.isBlocked() || client.isSuspended()) {
      flags.append('b');
    }
    TrackingState tracking = Tracking.of(client);
    if (tracking != null) {
      flags.append('t').append(tracking.isBroken() ? "R" : "");
      flags.append(tracking.isBroadcast() ? "B" : "");
    }
    if (client.watcher().hasSeenChange()) {
      flags.append('d');
    }
    if (client.isClosing()) {
      flags.append('c');
    }
    if (client.runState() == RunState.RELEASED || client.runState() == RunState.UNBLOCKED) {
      flags.append('u');
    }
    Connection connection = client.connection();
    if (connection != null) {
      flags.append(connection.isClosing() ? "A" : "").append(connection.isUnix() ? "U" : "");
    }
    if (client.options().readsFromReplica()) {
      flags.append('r');
    }
    if (client.options().isNoEvict()) {
      flags.append('e');
    }
    if (client.isNoTouch()) {
      flags.append('T');
    }
    return flags.isEmpty() ? "N" : flags.toString();
  }
}
