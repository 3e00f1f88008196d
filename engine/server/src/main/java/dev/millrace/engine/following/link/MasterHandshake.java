package dev.millrace.engine.following.link;

import dev.millrace.aof.resync.BasePart;
import dev.millrace.aof.resync.BaseTrailer;
import dev.millrace.engine.core.DataAge;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The replica's handshake before PSYNC: authentication, listening address and capabilities.
 *
 * <p>Owned by: the master link thread.
 */
final class MasterHandshake {
  private static final Logger LOG = LoggerFactory.getLogger(MasterHandshake.class);

  private MasterHandshake() {}

  /**
   * Performs the handshake.
   *
   * @param resumesBases whether this replica can resume an interrupted full sync
   * @return whether the master agreed to skip the dataset (repl-sync-less)
   * @throws IOException on an I/O error, or with the master's reply if it rejects us
   */
  static boolean perform(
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
    // REPLCONF errors are ignored: old masters lack the command, and the information is optional.
    sendOptional(
        connection, "REPLCONF", "listening-port", Integer.toString(settings.listeningPort()));
    if (!settings.announcedAddress().isEmpty()) {
      sendOptional(connection, "REPLCONF", "ip-address", settings.announcedAddress());
    }
    if (!settings.nodeName().isEmpty()) {
      sendOptional(connection, "REPLCONF", "node-name", settings.nodeName());
    }
    announceVersion(connection);
    if (settings.compresses()) {
      connection.offerZstd();
    }
    boolean withoutDataset = settings.syncLess() && requestSyncLess(connection);
    List<String> args = new ArrayList<>(List.of("REPLCONF", "capa", "eof", "capa", "psync2"));
    if (settings.isDelayed()) {
      args.addAll(List.of("capa", "delayed"));
    }
    if (settings.rdbChannel()) {
      // Redis 8 and Millrace call this capability rdb-channel-repl; Valkey calls it dual-channel.
      args.addAll(List.of("capa", "rdb-channel-repl", "capa", "dual-channel"));
    }
    if (resumesBases) {
      args.addAll(List.of("capa", BasePart.OPTION, "capa", BaseTrailer.CAPABILITY));
    }
    sendOptional(connection, args.toArray(String[]::new));
    return withoutDataset;
  }

  /**
   * Tells the master that this replica is Valkey 9.0. Otherwise a Valkey master would not send
   * hashes with expiring fields.
   *
   * <p>Other masters are unaffected. Redis replies with a harmless error. Millrace sees {@code capa
   * millrace} in the same command, and keeps sending its own format.
   */
  static void announceVersion(MasterConnection connection) throws IOException {
    String _ = connection.request("REPLCONF", "version", "9.0.0", "capa", "millrace");
  }

  private static boolean requestSyncLess(MasterConnection connection) throws IOException {
    String reply = connection.request("REPLCONF", "sync-less", "1");
    if (reply.startsWith("-")) {
      LOG.warn("the master refused repl-sync-less and will send its dataset as usual: {}", reply);
    }
    return reply.startsWith("+");
  }

  static void sendOptional(MasterConnection connection, String... args) throws IOException {
    String reply = connection.request(args);
    if (reply.startsWith("-NOAUTH")) {
      throw MasterRefusal.of("the master refuses replication: ", reply);
    }
    if (reply.startsWith("-")) {
      LOG.info("the master does not understand {}: {}", String.join(" ", args), reply);
    }
  }
}
