package dev.millrace.engine.consensus;

import dev.millrace.aof.transfer.ReplicationCounters;
import dev.millrace.engine.config.Config;
import dev.millrace.engine.config.ReplicaOf;
import dev.millrace.engine.following.connection.MasterConnection;
import dev.millrace.engine.plugin.PluginContext;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * A connection to a voter or another node. It uses the replication password and TLS settings.
 *
 * <p>Owned by: one thread, which blocks until each reply arrives.
 */
public final class VoterConnection implements AutoCloseable {
  private static final int CONNECT_SECONDS = 1;

  /** The reply timeout. It leaves time for the voters to elect a Raft leader first. */
  private static final int REPLY_SECONDS = 3;

  private final MasterConnection connection;
  private volatile int timeoutSeconds = CONNECT_SECONDS;

  private VoterConnection(ReplicaOf voter, PluginContext server) throws IOException {
    Config config = server.config();
    connection =
        new MasterConnection(
            server.machine(),
            voter,
            config.network.bindSourceAddr.value(),
            () -> timeoutSeconds,
            server.toServers(),
            new ReplicationCounters());
  }

  /** Connects and authenticates. */
  public static VoterConnection to(ReplicaOf voter, PluginContext server) throws IOException {
    VoterConnection created = new VoterConnection(voter, server);
    boolean done = false;
    try {
      Config config = server.config();
      created.connection.authenticate(
          config.replication.masteruser.value(), config.replication.masterauth.bytes());
      created.timeoutSeconds = REPLY_SECONDS;
      done = true;
      return created;
    } finally {
      if (!done) {
        created.close();
      }
    }
  }

  /**
   * Sends a request and returns its array reply. VOTER ADD and VOTER REMOVE reply with a single
   * line instead, {@code +OK} or {@code -ERR …}, which is returned as a one-element list.
   *
   * @throws IOException on an I/O error, or with the reason if the request is refused
   */
  public List<String> ask(List<String> arguments) throws IOException {
    String[] command = arguments.toArray(String[]::new);
    if (!List.of("ADD", "REMOVE").contains(arguments.get(1))) {
      return connection.requestStrings(command);
    }
    String reply = connection.request(command);
    if (!reply.startsWith("+") && !reply.startsWith("-ERR ")) {
      throw new IOException(reply.substring(1));
    }
    return List.of(reply);
  }

  /** Raises the reply timeout to a day, so that in practice only {@link #close} ends a wait. */
  void waitUntilClosed() {
    timeoutSeconds = (int) TimeUnit.DAYS.toSeconds(1);
  }

  /** Sends a command whose reply is one line. */
  public String askForLine(String... arguments) throws IOException {
    return connection.request(arguments);
  }

  /** The local address of the connection, at which other machines can reach this one. */
  String localHost() {
    // Strip the IPv6 zone ID, which is meaningless on other machines.
    return connection.localHost().replaceFirst("%.*", "");
  }

  @Override
  public void close() throws IOException {
    connection.close();
  }
}
