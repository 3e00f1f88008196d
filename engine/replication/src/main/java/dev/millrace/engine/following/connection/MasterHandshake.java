package dev.millrace.engine.following.connection;

import dev.millrace.aof.resync.BasePart;
import dev.millrace.aof.resync.BaseTrailer;
import dev.millrace.engine.core.DataAge;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replica's handshake before PSYNC: authentication, listening address and capabilities. The
 * backup tool shares the public steps.
 *
 * <p>Owned by: the thread that reads the connection.
 */
public final class MasterHandshake {
  private static final Logger LOG = LoggerFactory.getLogger(MasterHandshake.class);

  /** A connection to the master. */
  @FunctionalInterface
  public interface Requests {
    /** Sends a command and returns the first line of its reply, with the type byte. */
    String request(String... args) throws IOException;
  }

  private MasterHandshake() {}

  /**
   * Performs the handshake.
   *
   * @param resumesBases whether this replica can resume an interrupted full sync
   * @return whether the master agreed to skip the dataset (repl-sync-less)
   * @throws IOException on an I/O error, or with the master's reply if it rejects us
   */
  public static boolean perform(
      MasterConnection connection, MasterLinkSettings settings, boolean resumesBases)
      throws IOException {
    String pong = connection.request("PING");
    if (!pong.startsWith("+")
        && !pong.startsWith("-NOAUTH")
        && !pong.startsWith("-NOPERM")
        && !pong.startsWith("-MISCONF")
        && !pong.equals("-" + DataAge.STALE_ERROR)
        && !pong.startsWith("-ERR operation not permitted")) {
      throw new IOException("the master replied to PING with " + pong);
    }
    connection.authenticate(settings.user(), settings.password());
    settings.masterCheck().verify(connection);
    introduce(
        connection, settings.listeningPort(), settings.announcedAddress(), settings.nodeName());
    if (settings.compresses()) {
      connection.offerZstd();
    }
    boolean withoutDataset = settings.syncLess() && requestSyncLess(connection);
    List<String> capabilities = new ArrayList<>(List.of("eof", "psync2"));
    if (settings.isDelayed()) {
      capabilities.add("delayed");
    }
    if (settings.rdbChannel()) {
      // Redis 8 and Millrace call this capability rdb-channel-repl; Valkey calls it dual-channel.
      capabilities.addAll(List.of("rdb-channel-repl", "dual-channel"));
    }
    if (resumesBases) {
      capabilities.addAll(List.of(BasePart.OPTION, BaseTrailer.CAPABILITY));
    }
    offer(connection, capabilities);
    return withoutDataset;
  }

  /**
   * Announces the replica's address and version. An empty address or name is not announced.
   *
   * @param port 0 if the replica accepts no connections
   */
  public static void introduce(Requests connection, int port, String address, String nodeName)
      throws IOException {
    // REPLCONF errors are ignored: old masters lack the command, and the information is optional.
    sendOptional(connection, "REPLCONF", "listening-port", Integer.toString(port));
    if (!address.isEmpty()) {
      sendOptional(connection, "REPLCONF", "ip-address", address);
    }
    if (!nodeName.isEmpty()) {
      sendOptional(connection, "REPLCONF", "node-name", nodeName);
    }
    announceVersion(connection);
  }

  /**
   * Tells the master that this replica is Valkey 9.0. Otherwise a Valkey master would not send
   * hashes with expiring fields.
   *
   * <p>Other masters are unaffected. Redis replies with a harmless error. Millrace sees {@code capa
   * millrace} in the same command, and keeps sending its own format.
   */
  public static void announceVersion(Requests connection) throws IOException {
    String _ = connection.request("REPLCONF", "version", "9.0.0", "capa", "millrace");
  }

  /**
   * Offers zstd compression for the data after PSYNC. A master without support ignores the offer.
   */
  public static void offerZstd(Requests connection) throws IOException {
    String _ = connection.request("REPLCONF", "capa", "zstd", "capa", "millrace");
  }

  /** Announces capabilities. A master ignores those that it does not know. */
  public static void offer(Requests connection, List<String> capabilities) throws IOException {
    List<String> args = new ArrayList<>(List.of("REPLCONF"));
    capabilities.forEach(capability -> args.addAll(List.of("capa", capability)));
    sendOptional(connection, args.toArray(String[]::new));
  }

  private static boolean requestSyncLess(MasterConnection connection) throws IOException {
    String reply = connection.request("REPLCONF", "sync-less", "1");
    if (reply.startsWith("-")) {
      LOG.warn("the master refused repl-sync-less and will send its dataset as usual: {}", reply);
    }
    return reply.startsWith("+");
  }

  public static void sendOptional(Requests connection, String... args) throws IOException {
    String reply = connection.request(args);
    if (reply.startsWith("-NOAUTH")) {
      throw MasterRefusal.of("the master refuses replication: ", reply);
    }
    if (reply.startsWith("-")) {
      LOG.info("the master does not understand {}: {}", String.join(" ", args), reply);
    }
  }
}
