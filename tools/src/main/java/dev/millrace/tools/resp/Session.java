package dev.millrace.tools.resp;

import dev.millrace.engine.client.Reply;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * A connection to one server process that outlasts the server's {@code timeout} for idle clients.
 * If the server has closed it between two exchanges, it is opened and configured again.
 *
 * <p>Owned by: one thread.
 */
public final class Session implements AutoCloseable {
  /** Half of the shortest {@code timeout}. */
  static final long IDLE_MILLIS_MAX = 500;

  private final Login login;
  private final Address address;
  private final int replySecondsMax;
  private final InfoText server;
  private final Map<String, List<String>> settings = new LinkedHashMap<>();
  private RespConnection connection;
  private long usedNanos = System.nanoTime();

  /**
   * Connects and logs in.
   *
   * @param replySecondsMax how long a reply may take
   */
  public Session(Login login, Address address, int replySecondsMax) throws IOException {
    this.login = login;
    this.address = address;
    this.replySecondsMax = replySecondsMax;
    connection = login.connect(address, replySecondsMax);
    try {
      server = connection.infoIfAllowed("server");
    } catch (IOException e) {
      connection.close();
      throw e;
    }
  }

  public Login login() {
    return login;
  }

  public Address address() {
    return address;
  }

  /** {@code INFO server} at the time of connecting; empty if it is refused. */
  public InfoText server() {
    return server;
  }

  /** Whether both are known to lead to one process, whatever their addresses are. */
  public boolean isSameServer(Session other) {
    return !runId(server).isEmpty() && runId(server).equals(runId(other.server));
  }

  /** Returns the connection for the next exchange. No reply may be outstanding. */
  public RespConnection connection() throws IOException {
    if (System.nanoTime() - usedNanos > TimeUnit.MILLISECONDS.toNanos(IDLE_MILLIS_MAX)
        && isClosed()) {
      reconnect();
    }
    usedNanos = System.nanoTime();
    return connection;
  }

  /**
   * Runs a command that changes the state of the connection, such as SELECT. A new connection
   * repeats the last accepted command of each name.
   *
   * @throws ErrorReply if the server refuses it
   */
  public void configure(String... command) throws IOException {
    connection().call(command);
    settings.put(command[0], List.of(command));
  }

  private boolean isClosed() throws SocketTimeoutException {
    try {
      Reply _ = connection.request("PING");
      return false;
    } catch (SocketTimeoutException e) {
      throw e;
    } catch (IOException e) {
      return true;
    }
  }

  private void reconnect() throws IOException {
    connection.close();
    connection = login.connect(address, replySecondsMax);
    // What was written or read so far says nothing about another process.
    if (!runId(connection.infoIfAllowed("server")).equals(runId(server))) {
      throw new IOException(address + " has restarted or was replaced meanwhile: run this again");
    }
    for (List<String> setting : settings.values()) {
      connection.call(setting.toArray(String[]::new));
    }
  }

  private static String runId(InfoText server) {
    return server.text("run_id");
  }

  @Override
  public void close() throws IOException {
    connection.close();
  }
}
