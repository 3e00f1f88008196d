package dev.millrace.engine.replication.resync;

import static java.nio.charset.StandardCharsets.US_ASCII;

import dev.millrace.engine.admin.info.InfoText;
import dev.millrace.engine.command.Call;
import dev.millrace.engine.command.Client;
import dev.millrace.engine.command.Command;
import dev.millrace.engine.command.Subscriptions;
import dev.millrace.engine.command.Trait;
import dev.millrace.engine.command.Transaction;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.config.ReplicationSettings;
import dev.millrace.engine.net.Connection;
import dev.millrace.engine.protocol.Request;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes what a Sentinel of Millrace, Redis or Valkey sends to a server.
 *
 * <p>Runs on: executor thread.
 */
public final class SentinelRequests {
  private static final String HELLO_CHANNEL = "__sentinel__:hello";

  /** An ID may have any characters. Only our own Sentinels have the word after it. */
  private static final Pattern NAME = Pattern.compile("sentinel-.{8}(-millrace)?-(?:cmd|pubsub)");

  private static final byte[] HELLO = HELLO_CHANNEL.getBytes(US_ASCII);
  private static final byte[] ONE = "one".getBytes(US_ASCII);
  private static final int HELLO_FIELDS = 8;
  private static final int HELLO_BYTES_MAX = 4096;
  private static final int ADDRESS_BYTES_MAX = 255;

  private SentinelRequests() {}

  public static boolean hasSentinelName(Client client) {
    return sentinelNameOf(client) != null;
  }

  /** Whether this is a connection of a Sentinel of Redis or Valkey. */
  static boolean isStockSentinel(Client client) {
    if (!client.name().isEmpty()) {
      Matcher name = sentinelNameOf(client);
      return name != null && name.group(1) == null;
    }
    // An ACL rule or rename-command may deny a Sentinel its name.
    Subscriptions subscriptions = client.subscriptions();
    return subscriptions != null && subscriptions.isOnlyTo(HELLO_CHANNEL);
  }

  private static @Nullable Matcher sentinelNameOf(Client client) {
    // Other clients cost no allocation.
    Matcher name = client.name().startsWith("sentinel-") ? NAME.matcher(client.name()) : null;
    return name != null && name.matches() ? name : null;
  }

  /** The master that {@code REPLICAOF host port} names, as printable text. */
  public static String masterIn(Request replicaOf) {
    return InfoText.printable(
        replicaOf.text(1, ADDRESS_BYTES_MAX) + ":" + replicaOf.text(2, ADDRESS_BYTES_MAX));
  }

  /**
   * The master that a Sentinel's open transaction would make this server follow; null for any other
   * transaction. An ACL rule may deny a Sentinel its name, but it always closes the other clients.
   */
  public static @Nullable String masterInTransaction(Client client) {
    Transaction transaction = client.transaction();
    if (transaction.isAborted() || !changesRole(transaction.kinds())) {
      return null;
    }
    boolean isSentinel = hasSentinelName(client);
    String master = null;
    Request queued = new Request();
    for (int i = 0; i < transaction.size(); i++) {
      transaction.select(i, queued);
      Command command = Objects.requireNonNull((Command) queued.command());
      if (command.has(Trait.CHANGES_ROLE) && !queued.is(2, ONE)) {
        master = masterIn(queued);
      }
      isSentinel |= command.resolveSubcommand(queued).fullName().equals("client|kill");
    }
    return isSentinel ? master : null;
  }

  private static boolean changesRole(List<Command> kinds) {
    for (int i = 0; i < kinds.size(); i++) {
      if (kinds.get(i).has(Trait.CHANGES_ROLE)) {
        return true;
      }
    }
    return false;
  }

  /** The master that a PUBLISH announces, or null if it is not a Sentinel's hello. */
  public static @Nullable ReplicaOf masterInHello(Call publish) {
    if (!publish.is(1, HELLO)) {
      return null;
    }
    // It ends with the master's name, host, port and config epoch.
    String[] fields = publish.request().text(2, HELLO_BYTES_MAX).split(",", -1);
    return fields.length < HELLO_FIELDS
        ? null
        : ReplicaOf.parse("[" + fields[fields.length - 3] + "]:" + fields[fields.length - 2]);
  }

  /**
   * Whether this server is at an address: the one that the Sentinel reached, or an announced one.
   */
  public static boolean isOwn(
      ReplicaOf address, Connection sentinel, ReplicationSettings settings) {
    ReplicaOf local = ReplicaOf.parse(sentinel.localAddress());
    return local != null
        && (isSameHost(address.host(), local.host())
            || isSameHost(address.host(), settings.replicaAnnounceIp.value()))
        && (address.port() == local.port()
            || address.port() == settings.replicaAnnouncePort.intValue());
  }

  private static boolean isSameHost(String one, String other) {
    try {
      return InetAddress.ofLiteral(one).equals(InetAddress.ofLiteral(other));
    } catch (IllegalArgumentException hostName) {
      return one.equalsIgnoreCase(other);
    }
  }
}
